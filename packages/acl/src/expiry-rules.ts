/**
 * Normalises the expiry rules `expire-at <unix seconds>` and `expire-in <seconds>`, given as two arguments or with "=". Only
 * `expire-at=<unix seconds>` is replicated, because a change is applied later than it is made. A value of 0 clears the expiry.
 */
import { modifierError, NOT_A_NUMBER } from "./rule-errors.ts";

export type ExpandedRules =
  | { readonly ok: true; readonly rules: readonly string[] }
  | { readonly ok: false; readonly errorText: string };

const MS_PER_SECOND = 1_000;
const EXPIRY_RULE = /^(?<keyword>expire-at|expire-in)(?:=(?<value>.*))?$/is;

export function expandExpiry(rules: readonly string[], nowMs: number): ExpandedRules {
  const expanded: string[] = [];
  for (let index = 0; index < rules.length; index++) {
    const parts = EXPIRY_RULE.exec(rules[index]);
    if (parts === null) {
      expanded.push(rules[index]);
      continue;
    }
    const keyword = parts.groups?.["keyword"] ?? "";
    const value = parts.groups?.["value"] ?? rules[++index] ?? "";
    if (!/^[0-9]{1,10}$/.test(value)) {
      return { ok: false, errorText: modifierError(keyword, NOT_A_NUMBER) };
    }
    expanded.push(`expire-at=${secondsOf(keyword, Number(value), nowMs)}`);
  }
  return { ok: true, rules: expanded };
}

/** Rounds up, so that a user never expires earlier than requested. */
function secondsOf(keyword: string, value: number, nowMs: number): number {
  const isRelative = keyword.toLowerCase() === "expire-in" && value > 0;
  return isRelative ? Math.ceil(nowMs / MS_PER_SECOND) + value : value;
}
