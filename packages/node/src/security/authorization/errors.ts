import { CodedError } from "../../platform/os/coded-error.ts";

/** Access control failures outside request handling. The message names the file, the line and the fix. */
export type AccessErrorCode =
  /** The ACL file is unreadable, untrusted or contains an invalid line. */
  | "ACL_FILE_REFUSED"
  /** A `user` line in the settings is invalid or contradicts another setting. */
  | "SETTINGS_REFUSED"
  /** A request of `ferrite user recover` cannot be made or is invalid. */
  | "RECOVERY_REFUSED"
  /** The cluster did not accept the initial users. */
  | "USERS_NOT_SEEDED";

export class AccessError extends CodedError<AccessErrorCode> {
  override readonly name: string = "AccessError";
}
