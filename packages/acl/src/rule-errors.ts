/** The error replies for refused changes. They use Redis' wording and code, fit on one line, and contain no secrets. */
import { splitSelectorWords } from "./tokens.ts";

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
