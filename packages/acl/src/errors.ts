/** What can go wrong with rules and credentials. */
export type AclErrorCode =
  /** A stored password hash is corrupt or in an unknown format. */
  | "MALFORMED_PASSWORD_HASH"
  /** A rule is invalid. The message is the reason in Redis' wording, and does not include the rule. */
  | "INVALID_RULE"
  /** The stored users are corrupt, in an unknown format, or from a release with other commands. */
  | "MALFORMED_USERS";

export class AclError extends Error {
  readonly code: AclErrorCode;

  constructor(code: AclErrorCode, message: string) {
    super(message);
    this.name = "AclError";
    this.code = code;
  }
}
