/**
 * Who holds a lock: the process id and, where the system tells (Linux), when that process started and in which boot, so
 * that a process id that was used again is not taken for the owner.
 */
import { readdirSync, readFileSync } from "node:fs";
import { systemErrorCode } from "../errors.ts";

const LOOK_INTERVAL_MS = 10;
/** Linux's flag of a thread that has begun to exit. */
const PF_EXITING = 0x4;
const SIGKILL_BIT = 1 << 8;

/** `<pid> <start time in ticks> <boot id>`; without /proc only the process id. */
export function describeProcess(pid: number): string {
  const stat = readIfThere(`/proc/${pid}/stat`);
  const bootId = readIfThere("/proc/sys/kernel/random/boot_id");
  if (stat === null || bootId === null) {
    return String(pid);
  }
  // The start time is the 22nd field.
  return `${pid} ${fieldsBehindName(stat)[19]} ${bootId.trim()}`;
}

/** `ending`: it was killed or has left, and the system has not let go of all of its threads. They can still write. */
export type OwnerState = "running" | "ending" | "gone";

/** What became of the process that `owner` describes. One that is ending is waited for, on this thread, up to `waitMsMax`. */
export function settledState(owner: string, waitMsMax: number): OwnerState {
  const deadlineMs = performance.now() + waitMsMax;
  const sleeper = new Int32Array(new SharedArrayBuffer(4));
  let state = stateOf(owner);
  while (state === "ending" && performance.now() < deadlineMs) {
    Atomics.wait(sleeper, 0, 0, LOOK_INTERVAL_MS);
    state = stateOf(owner);
  }
  return state;
}

function stateOf(owner: string): OwnerState {
  const pid = Number(owner.split(" ")[0]);
  if (!Number.isSafeInteger(pid) || pid <= 0) {
    return "gone";
  }
  // First: a process that goes while its threads are looked at is then found missing.
  const state = stateOfThreads(pid);
  return isInUse(pid) && describeProcess(pid) === owner ? state : "gone";
}

function isInUse(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    const code = systemErrorCode(error);
    if (code !== "ESRCH" && code !== "EPERM") {
      throw error;
    }
    return code === "EPERM";
  }
}

/**
 * A process that has ended keeps its id until its parent asks for its exit code, which in a container may be never. It is
 * over only when all of its threads are: one that a disk holds up in the middle of a write lives longer than the process.
 */
function stateOfThreads(pid: number): OwnerState {
  const tasks = `/proc/${pid}/task`;
  const ids = ifThere(() => readdirSync(tasks));
  if (ids === null) {
    // Without /proc nothing more is known than that the id is in use.
    return "running";
  }
  const threads = ids.map((id) => readIfThere(`${tasks}/${id}/stat`));
  if (threads.every((stat) => stat === null || /^[ZX]$/.test(fieldsBehindName(stat)[0]))) {
    return "gone";
  }
  return isLeaving(pid) ? "ending" : "running";
}

/** Whether the first thread is on its way out, or SIGKILL was sent: that stays pending for the process until it is gone. */
function isLeaving(pid: number): boolean {
  const stat = readIfThere(`/proc/${pid}/stat`);
  const status = readIfThere(`/proc/${pid}/status`);
  if (stat === null || status === null) {
    return true;
  }
  // The flags are the 9th field.
  const flags = Number(fieldsBehindName(stat)[6]);
  const pendingSignals = /^ShdPnd:\s*[0-9a-f]*([0-9a-f]{4})$/m.exec(status)?.[1] ?? "0";
  return (flags & PF_EXITING) !== 0 || (Number.parseInt(pendingSignals, 16) & SIGKILL_BIT) !== 0;
}

/** The program's name, in brackets, may hold anything: fields are counted from behind it, the state first. */
function fieldsBehindName(stat: string): string[] {
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
}

function readIfThere(path: string): string | null {
  return ifThere(() => readFileSync(path, "utf8"));
}

/** Null for what is not there, or whose process has gone while it was read. */
function ifThere<Value>(read: () => Value): Value | null {
  try {
    return read();
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes(systemErrorCode(error))) {
      return null;
    }
    throw error;
  }
}
