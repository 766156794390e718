/** A selector before compilation. Rules are applied to it from left to right. */
import type { CatalogueIndex, CommandEntry } from "./catalogue.ts";
import type { CommandRules } from "./command-rules.ts";
import { KeyAccess, ALL_DATABASES, DATABASE_COUNT } from "./access-request.ts";
import type { AclLimits } from "./limits.ts";
import * as errors from "./errors.ts";
import { hasSpaceOrNul, quoteWord } from "./tokens.ts";

const ONE_ACCESS: Readonly<Record<string, KeyAccess>> = { R: KeyAccess.Read, W: KeyAccess.Write };

export interface KeyRule {
  readonly pattern: string;
  /** KeyAccess.Read, Write or ReadWrite. */
  readonly access: KeyAccess;
}

/** One selector as ACL GETUSER prints it. */
export interface SelectorDescription {
  readonly commands: string;
  readonly keys: string;
  readonly channels: string;
  /** Absent when all databases are allowed. */
  readonly databases?: string;
}

export class SelectorDefinition {
  readonly index: CatalogueIndex;
  readonly #limits: AclLimits;
  readonly commands: CommandRules;
  allowsAllKeys = false;
  keys: readonly KeyRule[] = [];
  allowsAllChannels = false;
  channels: readonly string[] = [];
  databases: number = ALL_DATABASES;

  constructor(index: CatalogueIndex, limits: AclLimits, commands: CommandRules) {
    this.index = index;
    this.#limits = limits;
    this.commands = commands;
  }

  clone(): SelectorDefinition {
    const commands = this.commands.clone();
    return Object.assign(new SelectorDefinition(this.index, this.#limits, commands), this, {
      commands,
    });
  }

  get ruleCount(): number {
    return this.commands.rules.length + this.keys.length + this.channels.length;
  }

  /** @throws AclError INVALID_RULE */
  apply(rule: string): void {
    if (this.#applyKeyword(rule.toLowerCase())) return;
    const sign = rule[0];
    if (sign === "~" || sign === "%") this.#addKeyPattern(rule);
    else if (sign === "&") this.#addChannelPattern(rule.slice(1));
    else if (/^db=/i.test(rule)) this.databases = readDatabases(rule.slice(3));
    else if (sign !== "+" && sign !== "-") throw errors.refuse(errors.SYNTAX_ERROR);
    else if (rule[1] === "@") this.#setCategory(rule.slice(2), sign === "+");
    else if (sign === "+") this.#allow(rule.slice(1));
    else this.commands.setCommand(this.#find(rule.slice(1)), false);
    // Check after every rule, not just the last, because adding a rule takes time proportional to their number.
    if (this.ruleCount > this.#limits.rulesPerUserMax) {
      throw errors.refuse(errors.tooManyRules(this.#limits.rulesPerUserMax));
    }
  }

  describe(): SelectorDescription {
    const channels = this.allowsAllChannels ? ["*"] : this.channels;
    return {
      commands: this.commands.tokens().join(" "),
      keys: this.keyWords().join(" "),
      channels: channels.map((pattern) => `&${pattern}`).join(" "),
      ...(this.databases === ALL_DATABASES ? {} : { databases: this.databaseRule() }),
    };
  }

  /**
   * Callers print this rule only if some database is denied, so that the lines of all other users stay readable by
   * Redis and earlier releases.
   */
  databaseRule(): string {
    const allowed = [...Array.from({ length: DATABASE_COUNT }).keys()].filter(
      (database) => (this.databases & (1 << database)) !== 0,
    );
    return allowed.length === 0 ? "resetdbs" : `db=${allowed.join(",")}`;
  }

  /** The words that ACL LIST prints for these rules. */
  words(): readonly string[] {
    const channels = this.channels.map((pattern) => `&${pattern}`);
    return [
      ...this.keyWords(),
      ...(this.allowsAllChannels ? ["&*"] : ["resetchannels", ...channels]),
      ...(this.databases === ALL_DATABASES ? [] : [this.databaseRule()]),
      ...this.commands.tokens(),
    ];
  }

  /** The selector as one rule in parentheses. Unlike Redis, it quotes words that would not parse back unchanged. */
  selectorRule(): string {
    const isPlain = (word: string): boolean => !/["']|\)$/.test(word);
    return `(${this.words()
      .map((word) => (isPlain(word) ? word : quoteWord(word)))
      .join(" ")})`;
  }

  /** Key rules as they are printed; `~*` alone when all keys are allowed. */
  keyWords(): readonly string[] {
    if (this.allowsAllKeys) return ["~*"];
    return this.keys.map(({ pattern, access }) => {
      // Print `%RW~*` as given, because `~*` would parse as `allkeys` and replace the other patterns.
      if (access === KeyAccess.ReadWrite) return pattern === "*" ? "%RW~*" : `~${pattern}`;
      return `${access === KeyAccess.Read ? "%R" : "%W"}~${pattern}`;
    });
  }

  #applyKeyword(keyword: string): boolean {
    switch (keyword) {
      case "allkeys":
      case "~*":
      case "resetkeys":
        this.allowsAllKeys = keyword !== "resetkeys";
        this.keys = [];
        return true;
      case "allchannels":
      case "&*":
      case "resetchannels":
        this.allowsAllChannels = keyword !== "resetchannels";
        this.channels = [];
        return true;
      case "alldbs":
      case "resetdbs":
        this.databases = keyword === "alldbs" ? ALL_DATABASES : 0;
        return true;
      case "allcommands":
      case "+@all":
        this.commands.setAll(true);
        return true;
      case "nocommands":
      case "-@all":
        this.commands.setAll(false);
        return true;
      default:
        return false;
    }
  }

  #addKeyPattern(rule: string): void {
    if (this.allowsAllKeys) throw errors.refuse(errors.PATTERN_AFTER_ALL_KEYS);
    // Redis accepts "%R" without "~" as a pattern, and once crashed on it. Require the full syntax.
    const parts = /^(?:%(?<access>[RW]|RW|WR))?~/i.exec(rule);
    if (parts === null) throw errors.refuse(errors.SYNTAX_ERROR);
    const pattern = this.#checkPattern(rule.slice(parts[0].length));
    const access = ONE_ACCESS[parts.groups?.["access"]?.toUpperCase() ?? ""] ?? KeyAccess.ReadWrite;
    if (!this.keys.some((key) => key.pattern === pattern)) {
      this.keys = [...this.keys, { pattern, access }];
      return;
    }
    this.keys = this.keys.map((key) =>
      key.pattern === pattern ? { pattern, access: (key.access | access) as KeyAccess } : key,
    );
  }

  #addChannelPattern(text: string): void {
    if (this.allowsAllChannels) throw errors.refuse(errors.PATTERN_AFTER_ALL_CHANNELS);
    const pattern = this.#checkPattern(text);
    if (!this.channels.includes(pattern)) this.channels = [...this.channels, pattern];
  }

  #checkPattern(pattern: string): string {
    if (hasSpaceOrNul(pattern)) throw errors.refuse(errors.SYNTAX_ERROR);
    if (pattern.length > this.#limits.patternBytesMax) {
      throw errors.refuse(`The pattern is longer than ${this.#limits.patternBytesMax} bytes`);
    }
    return pattern;
  }

  #setCategory(name: string, isAllowed: boolean): void {
    const category = name.toLowerCase();
    if (!this.index.hasCategory(category)) throw errors.refuse(errors.UNKNOWN_COMMAND);
    this.commands.setCategory(category, isAllowed);
  }

  #find(name: string): CommandEntry {
    const entry = this.index.catalogue.find(name);
    if (entry === undefined) throw errors.refuse(errors.UNKNOWN_COMMAND);
    return entry;
  }

  /** `+command`, `+command|sub`, or `+command|argument` where the command has no sub-commands. */
  #allow(name: string): void {
    const bar = name.lastIndexOf("|");
    if (bar < 0) {
      this.commands.setCommand(this.#find(name), true);
      return;
    }
    const command = this.#find(name.slice(0, bar));
    const argument = name.slice(bar + 1);
    if (this.index.parentOf(command) !== undefined)
      throw errors.refuse(errors.FIRST_ARGUMENT_OF_SUBCOMMAND);
    if (argument === "") throw errors.refuse(errors.SYNTAX_ERROR);
    if (command.subcommands.length > 0) this.commands.setCommand(this.#find(name), true);
    else this.commands.addFirstArgument(command, this.#checkPattern(argument));
  }
}

function readDatabases(list: string): number {
  let mask = 0;
  for (const text of list.split(",")) {
    if (!/^-?\d+$/.test(text)) throw errors.refuse(errors.SYNTAX_ERROR);
    const database = Number(text);
    if (database < 0 || database >= DATABASE_COUNT)
      throw errors.refuse("The provided database ID is out of range");
    mask |= 1 << database;
  }
  return mask;
}
