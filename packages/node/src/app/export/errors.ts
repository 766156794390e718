/** Why a backup can not be used, or a data directory not be made or recovered. The message says what to do. */
export type BackupErrorCode =
  /** The file is no backup. */
  | "FOREIGN"
  /** A later version wrote it. */
  | "NEWER"
  /** It ends before its end. */
  | "CUT"
  /** Bytes in it have changed. */
  | "DAMAGED"
  /** It is encrypted, and no key was given. */
  | "KEY_NEEDED"
  /** It is encrypted with another key. */
  | "WRONG_KEY"
  /** This release of Node.js has no zstd. */
  | "NO_ZSTD"
  /** The data directory is not what the command is for. */
  | "DIRECTORY"
  /** The archive does not reach from the backup to what was asked for. */
  | "NOT_REACHED"
  /** The log has no command where one was named. */
  | "NO_PLACE";

export class BackupError extends Error {
  readonly code: BackupErrorCode;

  constructor(code: BackupErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = "BackupError";
    this.code = code;
  }
}
