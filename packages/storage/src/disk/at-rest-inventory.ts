/**
 * Lists which files of a data directory are encrypted, and with which node keys (the keys that wrap each file's data
 * key). This shows the progress of enabling encryption, and which node keys can be dropped. It reads only the first
 * sector of each file, needs no keys, and may run at any time.
 */
import { namesIn } from "./files/directory-names.ts";
import { isBadBlock } from "./errors.ts";
import { keySlotsOf } from "./encryption/file-envelope.ts";
import type { FileSystem } from "./files/file-system.ts";
import { encryptedIdentity, isUnused, openIfThere, readFirstSector } from "./files/first-sector.ts";
import { parseColdFileName } from "./formats/cold-file-format.ts";
import { segmentNumberOf } from "./formats/segment-format.ts";
import { isSnapshotName } from "./formats/snapshot-format.ts";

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

export interface AtRestTotal {
  readonly files: number;
  readonly bytes: number;
}

export interface AtRestInventory {
  /**
   * Log segments, then snapshots (including unfinished ones), then sealed files: small ones that are encrypted in one
   * piece. Preallocated, unused segments are omitted.
   */
  readonly files: readonly AtRestFile[];
  readonly plain: AtRestTotal;
  readonly encrypted: AtRestTotal;
  /** Node keys that are needed to read these files, sorted. */
  readonly nodeKeyIds: readonly number[];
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
  const ids = new Set(files.flatMap((file) => file.nodeKeyIds));
  return {
    files,
    plain: totalOf(files.filter((file) => !file.encrypted)),
    encrypted: totalOf(files.filter((file) => file.encrypted)),
    nodeKeyIds: [...ids].toSorted((a, b) => a - b),
  };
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
  const handle = openIfThere(fileSystem, path, "read");
  if (handle === null) {
    return null;
  }
  try {
    const sector = readFirstSector(handle);
    if (isUnused(sector)) {
      return null;
    }
    return { path, kind, sizeBytes: handle.sizeBytes(), ...encryptionOf(sector, path) };
  } finally {
    handle.close();
  }
}

function totalOf(files: readonly AtRestFile[]): AtRestTotal {
  return {
    files: files.length,
    bytes: files.reduce((sum, file) => sum + file.sizeBytes, 0),
  };
}
