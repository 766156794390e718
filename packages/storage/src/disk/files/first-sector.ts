/** Reads the encryption status of any file in the data directory from its first sector. */
import { encryptedColdIdentity } from "../formats/cold-file-format.ts";
import { encryptedSealIdentity } from "../formats/sealed-bytes.ts";
import { encryptedSegmentIdentity, sectorBytes } from "../formats/segment-format.ts";
import { encryptedSnapshotIdentity } from "../formats/snapshot-format.ts";
import { systemErrorCode } from "../errors.ts";
import type { FileIdentity } from "../file-identity.ts";
import type { FileHandle, FileSystem } from "./file-system.ts";

/** Reads the first sector, or less if the file is shorter. */
export function readFirstSector(handle: FileHandle): Uint8Array {
  const bytes = new Uint8Array(sectorBytes);
  return bytes.subarray(0, handle.read(bytes, 0));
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

/** Opens a file that may be removed at any time. Returns null if it is missing. */
export function openIfThere(
  fileSystem: FileSystem,
  path: string,
  mode: "read" | "readWrite",
): FileHandle | null {
  try {
    return fileSystem.open(path, mode);
  } catch (error) {
    if (systemErrorCode(error) === "ENOENT") {
      return null;
    }
    throw error;
  }
}
