/**
 * Ensures one process per data directory, with a lock file that names its owner (lock-owner.ts). A stale lock is taken over. If the
 * owner is still exiting, as just after `kill -9`, the new process waits for it.
 *
 * The lock prevents starting a node twice on one machine. It cannot detect a process in another container or on another machine that
 * mounts the same directory.
 */
import { linkSync, readFileSync, renameSync, rmSync, unlinkSync, writeFileSync } from "node:fs";
import { makeDirectoryDurably } from "./durable-directory.ts";
import { StorageError, systemErrorCode } from "../errors.ts";
import { describeProcess, settledState } from "./lock-owner.ts";
import { NodeFileSystem } from "./node-file-system.ts";
import { withSpareSpace } from "./spare-space.ts";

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
      writeFileSync(temporaryPath, mine, { mode: 0o600 });
    });
    takeLock(path, temporaryPath, waitMsMax);
  } finally {
    rmSync(temporaryPath, { force: true });
  }
  return {
    release: () => {
      // If another process took the lock over by mistake, the file is now that process's.
      if (readLock(path) === mine) {
        unlinkSync(path);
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
      linkSync(temporaryPath, path);
      return;
    } catch (error) {
      if (systemErrorCode(error) !== "EEXIST") {
        throw error;
      }
    }
    const owner = readLock(path);
    if (owner !== null) {
      refuseLiving(path, owner, waitMsMax);
      moveStaleLock(path, { owner, aside: `${path}.${process.pid}.stale` });
    }
  }
  throw new StorageError("directoryLocked", `The lock file ${path} keeps changing its owner`);
}

/** Two processes may find the same stale lock. The moved file is therefore checked again, and restored if it is a new lock. */
function moveStaleLock(
  path: string,
  stale: { readonly owner: string; readonly aside: string },
): void {
  try {
    renameSync(path, stale.aside);
  } catch (error) {
    if (systemErrorCode(error) === "ENOENT") {
      return;
    }
    throw error;
  }
  if (readLock(stale.aside) !== stale.owner) {
    linkSync(stale.aside, path);
  }
  unlinkSync(stale.aside);
}

/** The owner's line, or null when there is no lock. */
function readLock(path: string): string | null {
  try {
    return readFileSync(path, "utf8").slice(0, lockBytesMax);
  } catch (error) {
    if (systemErrorCode(error) === "ENOENT") {
      return null;
    }
    throw error;
  }
}
