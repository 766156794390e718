/**
 * Identifies a lock's owner by process ID and, on Linux, by start time and boot ID, so that a reused process ID is not mistaken for the
 * owner.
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

/** `ending` means that the process was killed or is exiting, but some of its threads still exist and can still write. */
export type OwnerState = "running" | "ending" | "gone";

/** The state of the process that `owner` describes. Blocks this thread for up to `waitMsMax` while that process is exiting. */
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
  // Inspect the threads first, so that the check below catches a process that exits meanwhile.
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
 * A zombie keeps its ID until its parent reaps it, which in a container may be never. A process counts as gone only when all its
 * threads are, because a thread that is blocked in a disk write can outlive the main thread.
 */
function stateOfThreads(pid: number): OwnerState {
  const tasks = `/proc/${pid}/task`;
  const ids = ifThere(() => readdirSync(tasks));
  if (ids === null) {
    // Without /proc, the only available fact is that the ID is in use.
    return "running";
  }
  const threads = ids.map((id) => readIfThere(`${tasks}/${id}/stat`));
  if (threads.every((stat) => stat === null || /^[ZX]$/.test(fieldsBehindName(stat)[0]))) {
    return "gone";
  }
  return isLeaving(pid) ? "ending" : "running";
}

/** Whether the main thread is exiting or SIGKILL was sent. That signal stays pending until the process is gone. */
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

/** The command name, in parentheses, may contain any character, so fields are counted from its end. The first is the state. */
function fieldsBehindName(stat: string): string[] {
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
}

function readIfThere(path: string): string | null {
  return ifThere(() => readFileSync(path, "utf8"));
}

/** Returns null if the file is missing or its process exited during the read. */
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
