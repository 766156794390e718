import { CodedError } from "../../platform/os/coded-error.ts";

/** Errors of backup, restore and recovery. Each message says what to do. */
export type BackupErrorCode =
  /** The file is not a backup of the expected kind. */
  | "FOREIGN"
  /** A later version wrote the file. */
  | "NEWER"
  /** The file is truncated. */
  | "CUT"
  /** The file is corrupt. */
  | "DAMAGED"
  /** The file is encrypted, and no key was given. */
  | "KEY_NEEDED"
  /** The file is encrypted with another key. */
  | "WRONG_KEY"
  /** The data directory is in the wrong state for the command. */
  | "DIRECTORY"
  /** The archive has a gap between the backup and the restore point. */
  | "NOT_REACHED"
  /** A value cannot be converted within the free memory. */
  | "MEMORY"
  /** The log has no command at the given position. */
  | "NO_PLACE";

export class BackupError extends CodedError<BackupErrorCode> {
  override readonly name: string = "BackupError";
}
