/** A user before compilation. Rules are applied to it from left to right, and the first invalid one throws. */
import type { CatalogueIndex } from "./catalogue.ts";
import { CommandRules } from "./command-rules.ts";
import * as errors from "./errors.ts";
import type { AclLimits } from "./limits.ts";
import { SelectorDefinition } from "./selector-definition.ts";
import {
  isSelectorRule,
  splitSelectorWords,
  mergeSelectorArguments,
  hasSpaceOrNul,
} from "./tokens.ts";
import { storedFormOfRule } from "./password.ts";

export const DEFAULT_USER_NAME = "default";

/**
 * The password forms that rules may use. "stored" allows only slow hashes, as in the Raft log. "file" also allows `#` with 64 digits,
 * which is hashed later. "client" also allows plaintext, which is checked for its form but not kept.
 */
export type PasswordForms = "stored" | "file" | "client";

export interface DefinitionOptions {
  readonly index: CatalogueIndex;
  readonly limits: AclLimits;
  readonly passwordForms: PasswordForms;
  /** Set when restoring state, to keep even the rules that this release would drop as redundant. */
  readonly isVerbatim: boolean;
}

const SHA256_RULE = /^[#!][0-9a-f]{64}$/;
const STORED_RULE = /^[#!]pbkdf2-/;
/** The rules that take a number, with their fields, in the order of a user's line. 0 turns a rule off. */
export const NUMBER_RULES = {
  "expire-at": "expiresAtSeconds",
  "max-clients": "clientsMax",
  "ops-per-sec": "operationsPerSecondMax",
  "work-limit": "workMsMax",
  "work-per-sec": "workMsPerSecondMax",
} as const;
const NUMBER_RULE = new RegExp(`^(${Object.keys(NUMBER_RULES).join("|")})=(.*)$`);

export class UserDefinition {
  readonly name: string;
  readonly #options: DefinitionOptions;
  isEnabled = false;
  hasNoPassword = false;
  /** Redis shows neither `sanitize-payload` nor `skip-sanitize-payload` until a rule has set one of them. */
  payload: "unset" | "sanitize" | "skip" = "unset";
  /** In the order they were added. */
  passwords: readonly string[] = [];
  expiresAtSeconds = 0;
  clientsMax = 0;
  operationsPerSecondMax = 0;
  workMsMax = 0;
  workMsPerSecondMax = 0;
  root: SelectorDefinition;
  selectors: readonly SelectorDefinition[] = [];

  /** Creates a user with Redis 7's defaults: disabled, without a password, and with no permissions. */
  constructor(name: string, options: DefinitionOptions) {
    this.name = name;
    this.#options = options;
    this.root = this.#newSelector();
  }

  /** A copy to which rules can be applied. */
  clone(options: DefinitionOptions): UserDefinition {
    return Object.assign(new UserDefinition(this.name, options), this, { root: this.root.clone() });
  }

  /** @throws AclError INVALID_RULE with the reason */
  apply(rule: string): void {
    if (rule === "") return;
    const sign = rule[0];
    if (this.#applyKeyword(rule.toLowerCase())) return;
    if (sign === "#" || sign === "!" || sign === ">" || sign === "<") this.#applyPassword(rule);
    else if (isSelectorRule(rule)) this.#addSelector(rule.slice(1, -1));
    else if (!this.#applyNumber(rule.toLowerCase())) this.root.apply(rule);
    this.#checkLimits();
  }

  /** Must be called after the last rule. */
  settle(): void {
    this.root.commands.settle();
    for (const selector of this.selectors) selector.commands.settle();
  }

  /** As ACL GETUSER lists them. */
  flags(): readonly string[] {
    const flags = [this.isEnabled ? "on" : "off"];
    if (this.hasNoPassword) flags.push("nopass");
    if (this.payload === "skip") flags.push("skip-sanitize-payload");
    if (this.payload === "sanitize") flags.push("sanitize-payload");
    return flags;
  }

  /** The line that ACL LIST prints. Ferrite's own rules follow the passwords, and appear only if they are set. */
  line(): string {
    const limits = Object.entries(NUMBER_RULES).flatMap(([keyword, field]) =>
      this[field] > 0 ? [`${keyword}=${this[field]}`] : [],
    );
    return [
      "user",
      this.name,
      ...this.flags(),
      ...this.passwords.map((password) => `#${password}`),
      ...limits,
      ...this.root.words(),
      ...this.selectors.map((selector) => selector.selectorRule()),
    ].join(" ");
  }

  #applyKeyword(keyword: string): boolean {
    switch (keyword) {
      case "on":
      case "off":
        this.isEnabled = keyword === "on";
        return true;
      case "nopass":
      case "resetpass":
        this.hasNoPassword = keyword === "nopass";
        this.passwords = [];
        return true;
      case "sanitize-payload":
      case "skip-sanitize-payload":
        this.payload = keyword === "sanitize-payload" ? "sanitize" : "skip";
        return true;
      case "clearselectors":
        this.selectors = [];
        return true;
      case "reset":
        Object.assign(this, new UserDefinition(this.name, this.#options), { payload: "sanitize" });
        return true;
      default:
        return false;
    }
  }

  #newSelector(): SelectorDefinition {
    const { index, limits, isVerbatim } = this.#options;
    return new SelectorDefinition(index, limits, new CommandRules(index, isVerbatim));
  }

  #addSelector(text: string): void {
    const words = splitSelectorWords(text);
    // Redis treats unbalanced quotes as an empty selector, which is never the intent.
    if (words === undefined) throw errors.refuse(errors.SYNTAX_ERROR);
    const selector = this.#newSelector();
    for (const word of words) selector.apply(word);
    this.selectors = [...this.selectors, selector];
  }

  #applyPassword(rule: string): void {
    const isAdded = rule[0] === ">" || rule[0] === "#";
    const stored = this.#storedForm(rule);
    if (isAdded) {
      this.hasNoPassword = false;
      if (stored !== null && !this.passwords.includes(stored)) {
        this.passwords = [...this.passwords, stored];
      }
    } else if (stored !== null) {
      if (!this.passwords.includes(stored)) throw errors.refuse(errors.NO_SUCH_PASSWORD);
      this.passwords = this.passwords.filter((password) => password !== stored);
    }
  }

  /** The value to store for a password rule, or null if the password is not hashed yet and must not be kept. */
  #storedForm(rule: string): string | null {
    const forms = this.#options.passwordForms;
    if (STORED_RULE.test(rule)) return storedFormOfRule(rule);
    const isPlain = rule[0] === ">" || rule[0] === "<";
    if (!isPlain && !SHA256_RULE.test(rule)) throw errors.refuse(errors.MALFORMED_HASH);
    if (forms === "stored" || (forms === "file" && (isPlain || rule[0] === "!"))) {
      throw errors.refuse(errors.NOT_HASHED);
    }
    return forms === "file" ? rule.slice(1) : null;
  }

  #applyNumber(rule: string): boolean {
    const parts = NUMBER_RULE.exec(rule);
    if (parts === null) return false;
    const [, keyword, digits] = parts;
    if (!/^[0-9]{1,10}$/.test(digits)) throw errors.refuse(errors.NOT_A_NUMBER);
    const value = Number(digits);
    if (keyword === "expire-at" && this.name === DEFAULT_USER_NAME && value > 0)
      throw errors.refuse(errors.DEFAULT_USER_EXPIRES);
    this[NUMBER_RULES[keyword as keyof typeof NUMBER_RULES]] = value;
    return true;
  }

  #checkLimits(): void {
    const { rulesPerUserMax, selectorsPerUserMax, passwordsPerUserMax } = this.#options.limits;
    const rules = this.selectors.reduce(
      (count, selector) => count + selector.ruleCount,
      this.root.ruleCount,
    );
    if (rules > rulesPerUserMax) throw errors.refuse(errors.tooManyRules(rulesPerUserMax));
    if (this.selectors.length > selectorsPerUserMax) {
      throw errors.refuse(`A user has at most ${selectorsPerUserMax} selectors`);
    }
    if (this.passwords.length > passwordsPerUserMax) {
      throw errors.refuse(`A user has at most ${passwordsPerUserMax} passwords`);
    }
  }
}

/* A user as one line: "user", the name and the rules, separated by single spaces. ACL LIST and the stored state use this form. */

/** The line of a user with these rules, for `UserTable.replaceAll` and `seed`. */
export function formatUserLine(name: string, rules: readonly string[]): string {
  return ["user", name, ...rules].join(" ");
}

/** @throws AclError INVALID_RULE */
export function parseUserLine(line: string, options: DefinitionOptions): UserDefinition {
  const [keyword, name, ...words] = line.split(" ");
  if (keyword !== "user" || name === undefined)
    throw errors.refuse("A line begins with 'user <name>'");
  if (hasSpaceOrNul(name)) throw errors.refuse("Usernames can't contain spaces or null characters");
  if (name.length > options.limits.nameBytesMax) {
    throw errors.refuse(`A user's name has at most ${options.limits.nameBytesMax} bytes`);
  }
  const merged = mergeSelectorArguments(words);
  if (!merged.ok) throw errors.refuse(`Unmatched parenthesis in a selector`);
  const definition = new UserDefinition(name, options);
  applyRules(definition, merged.rules);
  return definition;
}

/** A rule that was refused, and why. */
export class RefusedRule extends errors.AclError {
  readonly rule: string;

  constructor(rule: string, reason: string) {
    super("INVALID_RULE", reason);
    this.rule = rule;
  }
}

/**
 * Applies rules in which each selector is one string (`mergeSelectorArguments`).
 * @throws RefusedRule at the first invalid rule
 */
export function applyRules(definition: UserDefinition, rules: readonly string[]): void {
  for (const rule of rules) {
    try {
      definition.apply(rule);
    } catch (error) {
      if (error instanceof errors.AclError) throw new RefusedRule(rule, error.message);
      throw error;
    }
  }
  definition.settle();
}
