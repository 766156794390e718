/**
 * The encryption of files on disk, for key rotation and for enabling encryption.
 *
 * The inventory lists which files of a data directory are encrypted, and with which node keys (the keys that wrap each file's data
 * key). This shows the progress of enabling encryption, and which node keys can be dropped. It reads only the first
 * sector of each file, needs no keys, and may run at any time.
 */
import { isBadBlock, systemErrorCode } from "./errors.ts";
import {
  keySlotsOf,
  checkAtRestKeys,
  keySlotAt,
  keySlotBytes,
  openKeySlot,
  wrapFileKey,
  randomBytesOfThisMachine,
  type FileIdentity,
  type AtRestKeys,
  type RandomBytes,
} from "./encryption/file-envelope.ts";
import {
  ifThere,
  readAt,
  withFile,
  namesIn,
  type FileSystem,
  type FileHandle,
} from "./files/file-system.ts";
import {
  parseColdFileName,
  encryptedColdIdentity,
  coldFileBytes,
} from "./formats/cold-file-format.ts";
import { segmentNumberOf, encryptedSegmentIdentity } from "./formats/segment-format.ts";
import { isSnapshotName, encryptedSnapshotIdentity } from "./formats/snapshot-format.ts";
import { encryptedSealIdentity } from "./formats/sealed-bytes.ts";
import type { ColdSegment } from "../keyspace/cold/cold-segments.ts";
import type { CallbackFileSystem } from "./files/callback-file-system.ts";
import { sectorBytes } from "./formats/file-header.ts";
import { isZero } from "./log/record-scan.ts";

export interface AtRestFile {
  readonly path: string;
  readonly kind: "log" | "snapshot" | "sealed" | "cold";
  /** A log segment is preallocated, so this is its full size. */
  readonly sizeBytes: number;
  readonly encrypted: boolean;
  /**
   * The node keys that can decrypt the file: usually one, two during key rotation, and none if it is unencrypted or
   * corrupt.
   */
  readonly nodeKeyIds: readonly number[];
}

export interface AtRestInventory {
  /**
   * Log segments, then snapshots (including unfinished ones), then sealed files: small ones that are encrypted in one
   * piece. Preallocated, unused segments are omitted.
   */
  readonly files: readonly AtRestFile[];
}

/** The locations to scan. Missing directories and files count as empty. */
export interface AtRestPaths {
  readonly logDirectory: string;
  readonly snapshotDirectory: string;
  /** Paths of files that are sealed with `sealBytes` when encryption is on. */
  readonly sealedFiles?: readonly string[];
}

/** Omits the files of cold values, which are too many for a blocking scan (see `ColdFiles.inventory`). Throws system errors. */
export function atRestInventory(fileSystem: FileSystem, places: AtRestPaths): AtRestInventory {
  const { logDirectory, snapshotDirectory } = places;
  const logs = namesIn(fileSystem, logDirectory).filter((name) => segmentNumberOf(name) !== null);
  const snapshots = namesIn(fileSystem, snapshotDirectory).filter((name) => isSnapshotName(name));
  const files = [
    ...logs.map((name) => look(fileSystem, `${logDirectory}/${name}`, "log")),
    ...snapshots.map((name) => look(fileSystem, `${snapshotDirectory}/${name}`, "snapshot")),
    ...(places.sealedFiles ?? []).map((path) => look(fileSystem, path, "sealed")),
  ].filter((file) => file !== null);
  return { files };
}

/** The names of the finished files of cold values, oldest first. Throws system errors. */
export function coldFileNames(fileSystem: FileSystem, directory: string): string[] {
  const names = namesIn(fileSystem, directory);
  return names.filter((name) => parseColdFileName(name)?.isTemporary === false);
}

/** A file on a bad block counts as unencrypted, so that it does not prevent a start. Throws other system errors. */
export function isEncryptedColdFile(fileSystem: FileSystem, path: string): boolean {
  try {
    return look(fileSystem, path, "cold")?.encrypted ?? false;
  } catch (error) {
    if (isBadBlock(error)) return false;
    throw error;
  }
}

export function encryptionOf(
  sector: Uint8Array,
  path: string,
): Pick<AtRestFile, "encrypted" | "nodeKeyIds"> {
  const encrypted = encryptedIdentity(sector, path) !== null;
  const nodeKeyIds = encrypted ? keySlotsOf(sector).map((slot) => slot.nodeKeyId) : [];
  return { encrypted, nodeKeyIds };
}

/** Returns null if the file is missing or still empty. */
function look(fileSystem: FileSystem, path: string, kind: AtRestFile["kind"]): AtRestFile | null {
  const inspect = (handle: FileHandle): AtRestFile | null => {
    const sector = readAt(handle, 0, sectorBytes);
    if (isUnused(sector)) return null;
    return { path, kind, sizeBytes: handle.sizeBytes(), ...encryptionOf(sector, path) };
  };
  return ifThere(() => withFile(fileSystem, path, "read", inspect));
}

/** Whether the file is only preallocated or was just created. */
export function isUnused(sector: Uint8Array): boolean {
  return sector.every((byte) => byte === 0);
}

/** Returns the kind, name, node and cluster that the encryption of the file at `path` authenticates, or null for a plain file. */
export function encryptedIdentity(sector: Uint8Array, path: string): FileIdentity | null {
  if (sector.length < sectorBytes) {
    return null;
  }
  return (
    encryptedSegmentIdentity(sector) ??
    encryptedSnapshotIdentity(sector, path) ??
    encryptedColdIdentity(sector, path) ??
    encryptedSealIdentity(sector)
  );
}

// Reads the encryption status of a file of cold values without blocking. It needs no keys.

export interface ColdFile extends AtRestFile {
  readonly segment: ColdSegment;
}

/** Resolves with null if the file is missing. A file without a recognizable header counts as unencrypted. */
export function inspectColdFile(
  files: Pick<CallbackFileSystem, "open">,
  path: string,
  segment: ColdSegment,
): Promise<ColdFile | null> {
  return new Promise((resolve, reject) => {
    files.open(path, "read", (openError, file) => {
      if (file === null) {
        return systemErrorCode(openError) === "ENOENT" ? resolve(null) : reject(openError);
      }
      const sector = new Uint8Array(sectorBytes);
      file.read(sector, 0, (readError, count) => {
        file.close((closeError) => {
          const error = readError ?? closeError;
          if (error !== null) return reject(error);
          const found = encryptionOf(sector.subarray(0, count), path);
          const sizeBytes = coldFileBytes(segment.sizeBytes, found.encrypted);
          resolve({ path, kind: "cold", sizeBytes, segment, ...found });
        });
      });
    });
  });
}

/*
 * Rewraps a file's data key with the current node key, so that an older node key can be dropped. Nothing else in the file changes. The
 * file may be in use, even as the active segment, because the writer never touches the key slots after the header is written.
 *
 *    before           slot 0: key 1      slot 1: zeros
 *    written, synced  slot 0: key 1      slot 1: key 2        a crash may leave slot 1 half written: slot 0 is in force
 *    written, synced  slot 0: zeros      slot 1: key 2        a crash may leave slot 0 half cleared: slot 1 is in force
 */

export type RewrapOutcome =
  /** The data key is now wrapped with the current node key only. */
  | "rewrapped"
  /** The data key was already wrapped with the current node key only. */
  | "current"
  /** The file is not encrypted. */
  | "plain"
  /** The file is still empty. Check it again once it is in use. */
  | "unused"
  /** The file no longer exists. */
  | "gone";

/**
 * Throws system errors, or `missingKey`, `wrongKey` or `damaged` with the file unchanged. Calling it again completes an interrupted
 * rewrap. Calls for one file must not overlap.
 */
export function rewrapFile(
  fileSystem: FileSystem,
  path: string,
  keys: AtRestKeys,
  randomBytes: RandomBytes = randomBytesOfThisMachine,
): RewrapOutcome {
  checkAtRestKeys(keys);
  const use = (handle: FileHandle): RewrapOutcome => rewrap(handle, path, keys, randomBytes);
  return ifThere(() => withFile(fileSystem, path, "readWrite", use)) ?? "gone";
}

function rewrap(
  handle: FileHandle,
  path: string,
  keys: AtRestKeys,
  randomBytes: RandomBytes,
): RewrapOutcome {
  const sector = readAt(handle, 0, sectorBytes);
  const identity = encryptedIdentity(sector, path);
  if (identity === null) {
    return isUnused(sector) ? "unused" : "plain";
  }
  const opened = openKeySlot(sector, identity, { keys, file: path });
  const isCurrent = opened.nodeKeyId === keys.current.id;
  const other = 1 - opened.place;
  if (!isCurrent) {
    put(handle, other, wrapFileKey(opened.key, keys.current, randomBytes));
    put(handle, opened.place, new Uint8Array(keySlotBytes));
    return "rewrapped";
  }
  const otherAt = keySlotAt(other);
  if (isZero(sector, otherAt, otherAt + keySlotBytes)) {
    return "current";
  }
  put(handle, other, new Uint8Array(keySlotBytes));
  return "rewrapped";
}

/** Syncs the slot, because the next step relies on it being durable. */
function put(handle: FileHandle, place: number, slot: Uint8Array): void {
  handle.write(slot, keySlotAt(place));
  handle.sync();
}
