/**
 * Rewraps a file's data key with the current node key, so that an older node key can be dropped. Nothing else in the file changes. The
 * file may be in use, even as the active segment, because the writer never touches the key slots after the header is written.
 *
 *    before           slot 0: key 1      slot 1: zeros
 *    written, synced  slot 0: key 1      slot 1: key 2        a crash may leave slot 1 half written: slot 0 is in force
 *    written, synced  slot 0: zeros      slot 1: key 2        a crash may leave slot 0 half cleared: slot 1 is in force
 */
import {
  checkAtRestKeys,
  keySlotAt,
  keySlotBytes,
  openKeySlot,
  wrapFileKey,
  randomBytesOfThisMachine,
  type AtRestKeys,
  type RandomBytes,
} from "./encryption/file-envelope.ts";
import {
  readAt,
  ifThere,
  withFile,
  type FileHandle,
  type FileSystem,
} from "./files/file-system.ts";
import { encryptedIdentity, isUnused } from "./at-rest-inventory.ts";
import { isZero } from "./log/record-scan.ts";
import { sectorBytes } from "./formats/file-header.ts";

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
