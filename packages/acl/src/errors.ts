import { splitSelectorWords } from "./tokens.ts";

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

/* The error replies for refused changes. They use Redis' wording and code, fit on one line, and contain no secrets. */

/* The reasons for refusing a rule. The first group uses Redis 7.0's wording, which clients may depend on. */

export const SYNTAX_ERROR: string = "Syntax error";
export const UNKNOWN_COMMAND: string = "Unknown command or category name in ACL";
export const FIRST_ARGUMENT_OF_SUBCOMMAND: string =
  "Allowing first-arg of a subcommand is not supported";
export const PATTERN_AFTER_ALL_KEYS: string =
  "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. " +
  "Try 'resetkeys' to start with an empty list of patterns";
export const PATTERN_AFTER_ALL_CHANNELS: string =
  "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any effect. " +
  "Try 'resetchannels' to start with an empty list of channels";
export const NO_SUCH_PASSWORD: string =
  "The password you are trying to remove from the user does not exist";
export const MALFORMED_HASH: string =
  "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters";

export const NOT_HASHED: string = "Passwords have to be hashed before they come here";
export const DEFAULT_USER_EXPIRES: string = "The 'default' user cannot expire";
export const EXPIRED_ALREADY: string = "The time of expiry has already passed";
export const NOT_A_NUMBER: string = "A whole number is required, 0 for none";
export const PLAINTEXT_IN_FILE: string =
  "plaintext passwords (> and <) are not allowed in ACL files, use #<hash>";

export function tooManyRules(rulesPerUserMax: number): string {
  return `A user has at most ${rulesPerUserMax} rules`;
}

export function refuse(reason: string): AclError {
  return new AclError("INVALID_RULE", reason);
}

const MODIFIER_BYTES_MAX = 1_024;

/** `ERR Error in ACL SETUSER modifier '...': reason` */
export function modifierError(rule: string, reason: string): string {
  return `ERR Error in ACL SETUSER modifier '${printableRule(rule)}': ${reason}`;
}

export function unmatchedParenthesis(rule: string): string {
  return `ERR Unmatched parenthesis in acl selector starting at '${printableRule(rule)}'.`;
}

export const INVALID_USER_NAME = "ERR Usernames can't contain spaces or null characters";
export const DEFAULT_USER_REMOVED = "ERR The 'default' user cannot be removed";

/**
 * Formats a rule for an error message. Unlike Redis, it redacts anything that may be a password or a hash, because errors also go to
 * places other than the client.
 */
export function printableRule(rule: string): string {
  if (isSecret(rule)) return `${rule[0]}(redacted)`;
  const isSelector = rule.startsWith("(");
  const inner = isSelector ? rule.slice(1) : rule;
  // Also find secrets inside unbalanced quotes or parentheses, and in several rules that were sent as one argument.
  const words = [...(splitSelectorWords(inner) ?? []), ...inner.split(/[\s"'()]+/)];
  if (words.some(isSecret)) return isSelector ? "((redacted))" : "(redacted)";
  // Redis prints the rule only up to a zero byte.
  const oneLine = rule.split("\0", 1)[0].replaceAll(/[\r\n]/g, " ");
  if (oneLine.length <= MODIFIER_BYTES_MAX) return oneLine;
  return `${oneLine.slice(0, MODIFIER_BYTES_MAX)}...`;
}

function isSecret(word: string): boolean {
  return /^[><#!]/.test(word);
}
