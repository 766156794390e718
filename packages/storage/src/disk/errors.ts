/** Disk storage errors. Codes are stable, so programs and alerts may rely on them. Messages are not meant to be parsed. */

export type StorageErrorCode =
  /** Durable data is corrupt. The message names the file and offset, and nothing was modified. */
  | "damaged"
  /** A required log segment is missing. */
  | "segmentMissing"
  /** The log does not continue where the snapshot (or the record before) ends. */
  | "logGap"
  /** The file belongs to another cluster. */
  | "foreignCluster"
  /** The file belongs to another group of this cluster. */
  | "foreignGroup"
  /** The file was written by a newer version, or uses a feature this version does not know. */
  | "unknownVersion"
  /** The file is encrypted, and this node was started without encryption at rest. */
  | "encrypted"
  /** The file is not encrypted, and this node accepts only encrypted files. */
  | "notEncrypted"
  /** The file is encrypted with a node key that this node does not have. */
  | "missingKey"
  /** The node key with that ID is not the one that the file was encrypted with. */
  | "wrongKey"
  /** The disk is full. Nothing is lost, and writing resumes when space is freed. */
  | "noSpace"
  /** The process or the machine is out of file descriptors. Nothing is lost, and writing resumes when one is closed. */
  | "noOpenFiles"
  /** A value is beyond a named limit. */
  | "limitExceeded"
  /** Another process uses the data directory. */
  | "directoryLocked"
  /** The device or the operating system failed; the node must stop. */
  | "deviceFailed"
  /** Used after close, or after a failure. */
  | "closed";

export interface StorageErrorPlace {
  readonly file: string;
  readonly offsetBytes: number;
}

/** A corrupt location on disk. */
export interface Damage extends StorageErrorPlace {
  readonly reason: string;
}

export class StorageError extends Error {
  readonly code: StorageErrorCode;
  readonly file: string | null;
  readonly offsetBytes: number | null;

  constructor(
    code: StorageErrorCode,
    message: string,
    details: { readonly place?: StorageErrorPlace; readonly cause?: unknown } = {},
  ) {
    const { place, cause } = details;
    const where = place ? ` (file ${place.file}, byte offset ${place.offsetBytes})` : "";
    super(`${message}${where}`, cause === undefined ? {} : { cause });
    this.name = "StorageError";
    this.code = code;
    this.file = place?.file ?? null;
    this.offsetBytes = place?.offsetBytes ?? null;
  }
}

const repairAdvice =
  "Nothing was changed. Do not edit or delete the file: restore this node's data directory from a copy, or remove " +
  "the node from the cluster and let it join again with an empty directory";

/** Creates the error for corrupt durable data, with its location and advice for the operator. */
export function damaged(what: string, place: StorageErrorPlace): StorageError {
  return new StorageError("damaged", `${what}. ${repairAdvice}`, { place });
}

/**
 * Creates the error for an unencrypted file where encryption is required: an attacker put it there, or encryption
 * became mandatory before all files were rewritten.
 */
export function notEncrypted(place: StorageErrorPlace): StorageError {
  return new StorageError(
    "notEncrypted",
    "This file is not encrypted, and this node takes encrypted files only. Put back the file it " +
      "wrote itself; a data directory from before encryption at rest needs it to be switched on " +
      "again. Nothing was changed",
    { place },
  );
}

/**
 * Creates the error for data whose checksum matches but whose authentication tag does not. This indicates tampering, because a disk
 * fault would have broken the checksum.
 */
export function notAuthentic(what: string, place: StorageErrorPlace): StorageError {
  return damaged(
    `${what} does not open with the key of its file, though its checksum fits: it was tampered ` +
      "with or replaced",
    place,
  );
}

/** The `code` of a Node.js system error, or an empty string. */
export function systemErrorCode(error: unknown): string {
  if (typeof error === "object" && error !== null && "code" in error) {
    return String(error.code);
  }
  return "";
}

/**
 * Linux error numbers for an unreadable or corrupt block: EIO, ENODATA (medium error), EBADMSG (ext4 checksum) and EUCLEAN (xfs,
 * btrfs). They are numeric because Node.js has names for only two of them.
 */
const badBlockNumbers = new Set([5, 61, 74, 117]);

/** Whether the error means that a file or its directory entry exists but lies on a bad block. */
export function isBadBlock(error: unknown): boolean {
  const number = error instanceof Error && "errno" in error ? Number(error.errno) : 0;
  return systemErrorCode(error) === "EIO" || badBlockNumbers.has(-number);
}

/** A resource that is temporarily exhausted: disk space ("room") or file descriptors. Writes wait for it, and nothing is lost. */
export type Shortage = "room" | "openFiles";

/**
 * The shortage that an error reports, or null. A sync can report one too: file systems with delayed allocation or copy-on-write run out
 * of space only then, even for overwrites.
 */
export function shortageOf(error: unknown): Shortage | null {
  switch (systemErrorCode(error)) {
    case "noSpace":
    case "ENOSPC":
    case "EDQUOT":
      return "room";
    case "noOpenFiles":
    case "EMFILE":
    case "ENFILE":
      return "openFiles";
    default:
      return null;
  }
}

/** Wraps a system error after which the operation can be retried once the resource is freed. */
export function shortError(shortage: Shortage, where: string, cause: unknown): StorageError {
  return shortage === "room"
    ? new StorageError(
        "noSpace",
        `There is no disk space for ${where}. Writes wait until space is freed`,
        { cause },
      )
    : new StorageError(
        "noOpenFiles",
        `No open file is left for ${where}. Writes wait until one is closed; allow the node more open files (ulimit -n)`,
        { cause },
      );
}

/** Wraps a fatal system error, after which the state of earlier writes is unknown. */
export function finalError(what: string, cause: unknown): StorageError {
  const reason = cause instanceof Error ? cause.message : String(cause);
  return new StorageError(
    "deviceFailed",
    `${what} cannot be written any more (${reason}). The node must stop; check the disk, then ` +
      "start it again",
    { cause },
  );
}
