/**
 * Ensures one process per data directory, with a lock file that names its owner. A stale lock is taken over. If the
 * owner is still exiting, as just after `kill -9`, the new process waits for it.
 *
 * The lock prevents starting a node twice on one machine. It cannot detect a process in another container or on another machine that
 * mounts the same directory.
 */
import * as fs from "node:fs";
import { makeDirectoryDurably, NodeFileSystem } from "./node-file-system.ts";
import { StorageError, systemErrorCode } from "../errors.ts";
import { withSpareSpace } from "./durable-file.ts";
import { ifThere } from "./file-system.ts";

const lockFileName = "lock";
/** A lock file has one short line. */
const lockBytesMax = 1024;
/** How many times to try for a lock whose owner keeps changing. */
const attemptsMax = 10;
/** How long to wait for an owner that is exiting. */
const endingWaitMsMax = 10_000;

export interface DataDirectoryLock {
  release(): void;
}

/**
 * Creates the directory (mode 0700) if it is missing, and locks it. An existing directory keeps its mode, because it may be shared and
 * the files in it are 0600.
 *
 * Throws `directoryLocked`, naming the owner, if the owner is running or has not finished exiting after `waitMsMax`.
 */
export function lockDataDirectory(
  directory: string,
  waitMsMax: number = endingWaitMsMax,
): DataDirectoryLock {
  makeDirectoryDurably(directory);
  const path = `${directory}/${lockFileName}`;
  // Check before writing anything, because the reserved disk space belongs to the current owner.
  refuseLiving(path, readLock(path), waitMsMax);
  const mine = describeProcess(process.pid);
  const temporaryPath = `${path}.${process.pid}.tmp`;
  try {
    withSpareSpace(new NodeFileSystem(), directory, () => {
      fs.writeFileSync(temporaryPath, mine, { mode: 0o600 });
    });
    takeLock(path, temporaryPath, waitMsMax);
  } finally {
    fs.rmSync(temporaryPath, { force: true });
  }
  return {
    release: () => {
      // If another process took the lock over by mistake, the file is now that process's.
      if (readLock(path) === mine) {
        fs.unlinkSync(path);
      }
    },
  };
}

/** The ID of the live process that has locked the directory, or null. Modifies nothing. @throws system errors other than ENOENT */
export function dataDirectoryOwner(directory: string): number | null {
  const owner = readLock(`${directory}/${lockFileName}`);
  if (owner === null || settledState(owner, endingWaitMsMax) === "gone") {
    return null;
  }
  return Number(owner.split(" ")[0]);
}

function refuseLiving(path: string, owner: string | null, waitMsMax: number): void {
  if (owner === null) {
    return;
  }
  const state = settledState(owner, waitMsMax);
  if (state === "gone") {
    return;
  }
  const advice =
    state === "running"
      ? "Stop that process or use another data directory"
      : `It is ending, but after ${waitMsMax} ms the system still holds one of its threads, as ` +
        "it does when a disk is stalled. Start again when it is gone";
  throw new StorageError(
    "directoryLocked",
    `The data directory is used by process ${owner.split(" ")[0]} (lock file ${path}). ${advice}`,
  );
}

/** Uses a hard link, which appears atomically with its contents and fails if the name exists. */
function takeLock(path: string, temporaryPath: string, waitMsMax: number): void {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    try {
      fs.linkSync(temporaryPath, path);
      return;
    } catch (error) {
      if (systemErrorCode(error) !== "EEXIST") {
        throw error;
      }
    }
    const owner = readLock(path);
    if (owner !== null) {
      refuseLiving(path, owner, waitMsMax);
      moveStaleLock(path, owner);
    }
  }
  throw new StorageError("directoryLocked", `The lock file ${path} keeps changing its owner`);
}

/** Two processes may find the same stale lock. The moved file is therefore checked again, and restored if it is a new lock. */
function moveStaleLock(path: string, owner: string): void {
  const aside = `${path}.${process.pid}.stale`;
  if (ifThere(() => fs.renameSync(path, aside)) === null) return;
  if (readLock(aside) !== owner) fs.linkSync(aside, path);
  fs.unlinkSync(aside);
}

/** The owner's line, or null when there is no lock. */
function readLock(path: string): string | null {
  return ifThere(() => fs.readFileSync(path, "utf8").slice(0, lockBytesMax));
}

/*
 * Identifies a lock's owner by process ID and, on Linux, by start time and boot ID, so that a reused process ID is not mistaken for the
 * owner.
 */

const LOOK_INTERVAL_MS = 10;
/** Linux's flag of a thread that has begun to exit. */
const PF_EXITING = 0x4;
const SIGKILL_BIT = 1 << 8;
/** A file in /proc is missing, or its process exited during the read. */
const GONE_CODES = ["ENOENT", "ESRCH"];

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
  const ids = ifThere(() => fs.readdirSync(tasks), GONE_CODES);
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
  return ifThere(() => fs.readFileSync(path, "utf8"), GONE_CODES);
}
