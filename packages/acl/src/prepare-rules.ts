/**
 * Converts the arguments of ACL SETUSER into rules that can be replicated, with slow password hashes and absolute times. It works from
 * left to right, because order matters: `>a <a` adds and then removes a password, and `resetpass >a` replaces all.
 */
import * as errors from "./errors.ts";
import { DEFAULT_ACL_LIMITS } from "./limits.ts";
import { fastDigest, storedFormOfRule } from "./password.ts";
import { isSelectorRule, mergeSelectorArguments, splitSelectorWords } from "./tokens.ts";
import type { User } from "./compiled-user.ts";
import { NUMBER_RULES } from "./user-definition.ts";

/** The slow or non-deterministic operations of `prepareRules`, which propagates their rejections. */
export interface PasswordWork {
  /**
   * Returns a freshly salted slow hash (the "stored form" of password.ts) of the password with this SHA-256. It may
   * wipe the digest.
   */
  hash(sha256Digest: Buffer): Promise<string>;
  /** Whether the stored form matches the password with this SHA-256. It may wipe the digest. */
  verify(sha256Digest: Buffer, stored: string): Promise<boolean>;
  /** The current time in Unix ms, from which `expire-in` counts. */
  nowMs(): number;
}

export type PreparedRules =
  | { readonly ok: true; readonly rules: readonly string[] }
  /** The error reply, with the same code and wording as from `UserTable.setUser`. */
  | { readonly ok: false; readonly errorText: string };

/** The longest password, which equals the limit for any argument before authentication. */
export const PASSWORD_BYTES_MAX: number = 64 * 1024;
/** The most password rules in one change. They are limited because each may cost several slow hashes. */
export const PASSWORD_RULES_MAX = 64;

/** The syntax of the rules that both users and selectors accept. Command names are not checked here. */
const ACCESS_RULE =
  /^(?:(?:all|no)commands|(?:all|reset)(?:keys|channels|dbs)|db=[\d,-]*|(?:~|&|%[rw]{1,2}~)[^\0\t-\r ]*|[+-]@?[\w.-]+(?:\|[^\0\t-\r ]*)?)$/i;
const USER_RULE = new RegExp(
  `^(?:on|off|reset|(?:skip-)?sanitize-payload|clearselectors|(?:${Object.keys(NUMBER_RULES).join("|")})=[\\w.+-]*)$`,
  "i",
);
const PASSWORD_RULE = /^[><#!]/;
const FORGETS_PASSWORDS = /^(?:nopass|resetpass|reset)$/i;

/**
 * @param rules the client's arguments, unmodified
 * @param currentUser the user to change, or undefined for a new user or the lines of a file
 */
export async function prepareRules(
  rules: readonly string[],
  currentUser: User | undefined,
  work: PasswordWork,
): Promise<PreparedRules> {
  const merged = mergeSelectorArguments(rules);
  if (!merged.ok) return { ok: false, errorText: errors.unmatchedParenthesis(merged.unmatched) };
  const expanded = expandExpiry(merged.rules, work.nowMs());
  if (!expanded.ok) return expanded;
  if (expanded.rules.filter((rule) => PASSWORD_RULE.test(rule)).length > PASSWORD_RULES_MAX) {
    return { ok: false, errorText: `ERR At most ${PASSWORD_RULES_MAX} password rules at once` };
  }
  const preparation = new Preparation(currentUser?.passwords ?? [], work);
  const prepared: string[] = [];
  for (const rule of expanded.rules) {
    try {
      prepared.push(await preparation.prepare(rule));
    } catch (error) {
      if (!(error instanceof errors.AclError) || error.code !== "INVALID_RULE") throw error;
      return { ok: false, errorText: errors.modifierError(rule, error.message) };
    }
  }
  return { ok: true, rules: prepared };
}

class Preparation {
  readonly #work: PasswordWork;
  /** The stored forms that the user would have after the rules so far. */
  #stored: readonly string[];

  constructor(stored: readonly string[], work: PasswordWork) {
    this.#stored = stored;
    this.#work = work;
  }

  /** @throws AclError INVALID_RULE */
  async prepare(rule: string): Promise<string> {
    if (FORGETS_PASSWORDS.test(rule)) this.#stored = [];
    else if (PASSWORD_RULE.test(rule)) return this.#preparePassword(rule);
    else if (isSelectorRule(rule)) refuseSecretsInside(rule);
    // Reject anything unrecognised before it is replicated. It could be a password without its `>`, or have one after a space.
    else if (rule !== "" && !USER_RULE.test(rule) && !ACCESS_RULE.test(rule)) {
      throw errors.refuse(errors.SYNTAX_ERROR);
    }
    return rule;
  }

  async #preparePassword(rule: string): Promise<string> {
    const isAdded = rule[0] === ">" || rule[0] === "#";
    const found = rule.slice(1).startsWith("pbkdf2-")
      ? this.#storedForm(rule, isAdded)
      : await this.#find(digestOf(rule));
    if (!isAdded) {
      if (found === undefined) throw errors.refuse(errors.NO_SUCH_PASSWORD);
      this.#stored = this.#stored.filter((stored) => stored !== found);
      return `!${found}`;
    }
    if (found === undefined && this.#stored.length >= DEFAULT_ACL_LIMITS.passwordsPerUserMax) {
      throw errors.refuse(`A user has at most ${DEFAULT_ACL_LIMITS.passwordsPerUserMax} passwords`);
    }
    const stored = found ?? (await this.#work.hash(digestOf(rule)));
    if (!this.#stored.includes(stored)) this.#stored = [...this.#stored, stored];
    return `#${stored}`;
  }

  /** The normalised stored form in the rule, or undefined if the rule removes one that the user does not have. */
  #storedForm(rule: string, isAdded: boolean): string | undefined {
    const stored = storedFormOfRule(rule);
    return isAdded || this.#stored.includes(stored) ? stored : undefined;
  }

  async #find(digest: Buffer): Promise<string | undefined> {
    for (const stored of this.#stored) {
      if (await this.#work.verify(Buffer.from(digest), stored)) return stored;
    }
    return undefined;
  }
}

/** The SHA-256 of the password in a `>` or `<` rule, or the digest in a `#` or `!` rule. */
function digestOf(rule: string): Buffer {
  const text = rule.slice(1);
  if (rule[0] === "#" || rule[0] === "!") {
    if (!/^[0-9a-f]{64}$/.test(text)) throw errors.refuse(errors.MALFORMED_HASH);
    return Buffer.from(text, "hex");
  }
  if (text.length > PASSWORD_BYTES_MAX) {
    throw errors.refuse(`A password has at most ${PASSWORD_BYTES_MAX} bytes`);
  }
  return fastDigest(Buffer.from(text, "latin1"));
}

/** Rejects anything but access rules in a selector, so that a misplaced password never reaches the Raft log. */
function refuseSecretsInside(rule: string): void {
  const words = splitSelectorWords(rule.slice(1, -1));
  if (words === undefined || !words.every((word) => ACCESS_RULE.test(word))) {
    throw errors.refuse(errors.SYNTAX_ERROR);
  }
}

const MS_PER_SECOND = 1_000;
const EXPIRY_RULE = /^(?<keyword>expire-at|expire-in)(?:=(?<value>.*))?$/is;

/**
 * Normalises the expiry rules `expire-at <unix seconds>` and `expire-in <seconds>`, given as two arguments or with "=". Only
 * `expire-at=<unix seconds>` is replicated, because a change is applied later than it is made. A value of 0 clears the expiry.
 */
export function expandExpiry(rules: readonly string[], nowMs: number): PreparedRules {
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
      return { ok: false, errorText: errors.modifierError(keyword, errors.NOT_A_NUMBER) };
    }
    // Round up, so that a user never expires earlier than requested.
    const isRelative = keyword.toLowerCase() === "expire-in" && Number(value) > 0;
    expanded.push(
      `expire-at=${Number(value) + (isRelative ? Math.ceil(nowMs / MS_PER_SECOND) : 0)}`,
    );
  }
  return { ok: true, rules: expanded };
}
