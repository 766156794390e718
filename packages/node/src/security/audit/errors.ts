import { CodedError } from "../../platform/os/coded-error.ts";

/** Failures to write or read the audit log. The message names the file or the setting. */
export type AuditErrorCode =
  /** The audit directory or one of its files is a link, has another owner, or has the wrong file type. */
  | "unsafePath"
  /** `audit-key-file` is unreadable or too short. */
  | "keyFile"
  /** A sink's setting is invalid. */
  | "badSink"
  /** A sink's receiver did not accept the records. */
  | "delivery"
  /** The files to verify are missing or are not an audit log. */
  | "notATrail";

export class AuditError extends CodedError<AuditErrorCode> {
  override readonly name: string = "AuditError";
}
