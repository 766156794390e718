/**
 * One process per data directory. The lock is a file that names its owner (lock-owner.ts). A lock whose owner is gone is
 * taken over; one that is just ending, as right after `kill -9`, is waited for.
 *
 * It guards against starting a node twice on one machine. It can not see processes in another container or machine
 * that mount the same directory.
 */
import { linkSync, readFileSync, renameSync, rmSync, unlinkSync, writeFileSync } from "node:fs";
import { makeDirectoryDurably } from "./durable-directory.ts";
import { StorageError, systemErrorCode } from "../errors.ts";
import { describeProcess, settledState } from "./lock-owner.ts";
import { NodeFileSystem } from "./node-file-system.ts";
import { inSpareRoom } from "./spare-room.ts";

const lockFileName = "lock";
/** A lock file has one short line. */
const lockBytesMax = 1024;
/** How often a lock that changes hands is looked at again. */
const attemptsMax = 10;
/** How long an owner that is ending is waited for. */
const endingWaitMsMax = 10_000;

export interface DataDirectoryLock {
  release(): void;
}

/**
 * Makes the directory (mode 0700) when it is not there, and takes its lock. The mode of one that is there is left alone:
 * it may be shared, and the files in it are 0600.
 *
 * Throws `directoryLocked`, naming the owner, when a living process holds it, or an ending one after `waitMsMax`.
 */
export function lockDataDirectory(
  directory: string,
  waitMsMax: number = endingWaitMsMax,
): DataDirectoryLock {
  makeDirectoryDurably(directory);
  const path = `${directory}/${lockFileName}`;
  // Before anything is written: the spare room is that of the process that is there.
  refuseLiving(path, readLock(path), waitMsMax);
  const mine = describeProcess(process.pid);
  const temporaryPath = `${path}.${process.pid}.tmp`;
  try {
    inSpareRoom(new NodeFileSystem(), directory, () => {
      writeFileSync(temporaryPath, mine, { mode: 0o600 });
    });
    takeLock(path, temporaryPath, waitMsMax);
  } finally {
    rmSync(temporaryPath, { force: true });
  }
  return {
    release: () => {
      // After a take-over by mistake the file may be another's.
      if (readLock(path) === mine) {
        unlinkSync(path);
      }
    },
  };
}

/** The id of the living process that uses the directory, or null. It reads only. @throws a system error but for "not there" */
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

/** A hard link appears with its contents or not at all, and fails when the name is taken. */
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

/** Two processes may find the same stale lock: what was moved away is looked at again, and put back if it is new. */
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
