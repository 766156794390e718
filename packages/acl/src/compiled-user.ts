/** Users and their selectors, compiled for checking. */
import { KeyAccess, Verdict, ALL_DATABASES, type AccessRequest } from "./access-request.ts";
import type { CatalogueIndex, CommandMask } from "./catalogue.ts";
import type { UserDefinition } from "./user-definition.ts";
import { Glob } from "./glob.ts";
import type { SelectorDefinition, SelectorDescription } from "./selector-definition.ts";

const MS_PER_SECOND = 1_000;

/** Tests keys that no argument names. */
export interface KeyFilter {
  /** The number of patterns that one test may try. */
  readonly patternCount: number;
  allows(bytes: Uint8Array, start: number, end: number): boolean;
}

/** An immutable user at one revision, with its selectors compiled for checking. A change creates a new object. */
export class User {
  /** Never reused, even for a later user of the same name. The default user has ID 0. */
  readonly id: number;
  readonly name: string;
  readonly isEnabled: boolean;
  readonly hasNoPassword: boolean;
  /** The salted password hashes (password.ts), in the order they were added. */
  readonly passwords: readonly string[];
  /** `sanitize-payload` or not; Redis shows it among the flags. */
  readonly sanitizesPayload: boolean;
  /** Unix ms at which the cluster removes the user; 0 = never. */
  readonly expiresAtMs: number;
  /** The most concurrent connections per node; 0 = no limit. */
  readonly clientsMax: number;
  /** Commands per second on one node, 0 = no limit. */
  readonly operationsPerSecondMax: number;
  /** The estimated work of one request in ms, if that is below the cluster's limit; 0 = no limit of its own. */
  readonly workMsMax: number;
  /** The ms per second that its requests may take of a node's time, 0 = no limit. */
  readonly workMsPerSecondMax: number;
  /** Whether everything is allowed, so that the check can be skipped. */
  readonly isUnrestricted: boolean;
  /** The definition that the user was compiled from. It must not be modified. */
  readonly definition: UserDefinition;
  /** The user's own rules first, then the selectors. */
  readonly compiled: readonly CompiledSelector[];
  readonly #line: string;
  /** The index of the key or channel that the last denying `check` rejected, for ACL LOG. */
  deniedIndex = 0;

  constructor(id: number, definition: UserDefinition, index: CatalogueIndex) {
    this.id = id;
    this.name = definition.name;
    this.isEnabled = definition.isEnabled;
    this.hasNoPassword = definition.hasNoPassword;
    this.passwords = definition.passwords;
    this.sanitizesPayload = definition.payload !== "skip";
    this.expiresAtMs = definition.expiresAtSeconds * MS_PER_SECOND;
    this.clientsMax = definition.clientsMax;
    this.operationsPerSecondMax = definition.operationsPerSecondMax;
    this.workMsMax = definition.workMsMax;
    this.workMsPerSecondMax = definition.workMsPerSecondMax;
    this.definition = definition;
    this.compiled = [definition.root, ...definition.selectors].map(
      (selector, position) => new CompiledSelector(selector, index, position === 0),
    );
    this.isUnrestricted = this.compiled.some((selector) => selector.isUnrestricted);
    this.#line = definition.line();
  }

  /** As ACL GETUSER lists them, in Redis' order: "on" or "off", "nopass", "skip-sanitize-payload" or "sanitize-payload". */
  flags(): readonly string[] {
    return this.definition.flags();
  }

  /** As ACL GETUSER prints them: first the user's own rules, then each selector in its order. */
  selectors(): readonly SelectorDescription[] {
    const { root, selectors } = this.definition;
    return [root, ...selectors].map((selector) => selector.describe());
  }

  /** The user's line in ACL LIST and in the file, starting with "user" and without a line ending. */
  describe(): string {
    return this.#line;
  }

  /**
   * Runs for every request, so it must not allocate. One selector must allow the whole request. Otherwise the numerically highest
   * verdict is reported, and among equal verdicts the one for the last key or channel.
   */
  check(request: AccessRequest): Verdict {
    if (this.isUnrestricted) return Verdict.Allowed;
    let verdict: Verdict = Verdict.Command;
    let deniedIndex = 0;
    for (let index = 0; index < this.compiled.length; index++) {
      const selector = this.compiled[index];
      const found = selector.check(request);
      if (found === Verdict.Allowed) return found;
      if (found > verdict || (found === verdict && selector.deniedIndex > deniedIndex)) {
        verdict = found;
        deniedIndex = selector.deniedIndex;
      }
    }
    this.deniedIndex = deniedIndex;
    return verdict;
  }

  /** Whether any selector allows the command, at least with some arguments. */
  mayRun(commandId: number): boolean {
    return this.compiled.some((selector) => selector.mayRun(commandId));
  }

  /** Whether one selector allows the command and this access to every possible key of database 0 with one of these prefixes. */
  mayUsePrefixes(commandId: number, prefixes: readonly string[], access: KeyAccess): boolean {
    return this.compiled.some(
      (selector) =>
        selector.mayRun(commandId) &&
        prefixes.every((prefix) => selector.coversPrefix(prefix, access)),
    );
  }

  /**
   * For a request that names no key: returns null if it may read every key with one of these prefixes. Otherwise returns the prefixes,
   * as narrow as the patterns allow, under which it may read some.
   */
  readablePrefixes(request: AccessRequest, prefixes: readonly string[]): readonly string[] | null {
    const selectors = this.compiled.filter(
      (selector) => selector.check(request) === Verdict.Allowed,
    );
    const isCovered = (prefix: string): boolean =>
      selectors.some((selector) => selector.coversPrefix(prefix, KeyAccess.Read));
    if (prefixes.every(isCovered)) return null;
    return prefixes.flatMap((prefix) =>
      selectors.flatMap((selector) => selector.readablePrefixes(prefix)),
    );
  }

  /**
   * The keys to which the user has this access, or null if that is every key. `database` and `commandId` restrict the result to the
   * selectors that allow them.
   */
  keyFilter(database: number | null, access: KeyAccess, commandId?: number): KeyFilter | null {
    if (this.isUnrestricted) return null;
    const patterns = this.compiled
      .filter((selector) => commandId === undefined || selector.mayRun(commandId))
      .flatMap((selector) => selector.keyPatterns(database, access));
    if (patterns.some(({ matchesAll }) => matchesAll)) return null;
    return {
      patternCount: patterns.length,
      allows: (bytes, start, end) => patterns.some((glob) => glob.matches(bytes, start, end)),
    };
  }

  /** Whether a subscription to this channel (or, literally, pattern) is allowed. */
  maySubscribe(channel: Uint8Array, isPattern: boolean): boolean {
    return this.compiled.some((selector) => selector.maySubscribe(channel, isPattern));
  }
}

/** A selector compiled for checking: a bit for each command, and prepared glob patterns. `check` does not allocate. */
export class CompiledSelector {
  /** Bit `id & 31` of word `id >>> 5`: the command is allowed whatever its arguments are. */
  readonly #commands: CommandMask;
  /** By command id: first arguments, in lower case, with which the command is allowed; null when there are none. */
  readonly #firstArguments: readonly (readonly Uint8Array[] | undefined)[] | null;
  readonly #deniedDatabases: number;
  readonly #allowsAllKeys: boolean;
  readonly #keys: readonly Glob[];
  readonly #keyAccess: Uint8Array;
  /** Whether each key pattern ends in a wildcard, so that it also matches every extension of a key that it matches. */
  readonly #isOpenEnded: readonly boolean[];
  /** The index of the first pattern that allows reading every key, or -1. */
  readonly #readAllRule: number;
  readonly #allowsAllChannels: boolean;
  readonly #channels: readonly Glob[];
  readonly #channelTexts: readonly Uint8Array[];
  /** Every command, database, key and channel is allowed. */
  readonly isUnrestricted: boolean;
  /** Index of the key or channel that the last denial was about. */
  deniedIndex = 0;

  /** @param isRoot the user's own rules: AUTH, HELLO, QUIT and RESET are allowed there unless denied by name */
  constructor(definition: SelectorDefinition, index: CatalogueIndex, isRoot: boolean) {
    this.#commands = definition.commands.mask();
    if (isRoot) {
      for (const { id, isNoAuth } of index.entries) {
        if (!isNoAuth || definition.commands.deniesByName(id)) continue;
        this.#commands[id >>> 5] |= 1 << (id & 31);
      }
    }
    this.#firstArguments = firstArgumentsOf(definition);
    this.#allowsAllKeys = definition.allowsAllKeys;
    this.#keys = definition.keys.map(({ pattern }) => ruleGlob(pattern));
    this.#keyAccess = Uint8Array.from(definition.keys, ({ access }) => access);
    this.#isOpenEnded = definition.keys.map(({ pattern }) => endsInWildcard(pattern));
    this.#readAllRule = definition.keys.findIndex(({ pattern, access }) => {
      return pattern === "*" && (access & KeyAccess.Read) !== 0;
    });
    this.#allowsAllChannels = definition.allowsAllChannels;
    this.#channels = definition.channels.map((pattern) => ruleGlob(pattern));
    this.#channelTexts = definition.channels.map((pattern) => Buffer.from(pattern, "latin1"));
    this.#deniedDatabases = ALL_DATABASES & ~definition.databases;
    this.isUnrestricted =
      this.#deniedDatabases === 0 &&
      this.#allowsAllKeys &&
      this.#allowsAllChannels &&
      index.entries.every(({ id }) => this.#hasBit(id));
  }

  check(request: AccessRequest): Verdict {
    this.deniedIndex = 0;
    if (!this.#hasBit(request.commandId) && this.firstArgumentRule(request) < 0)
      return Verdict.Command;
    if ((request.databases & this.#deniedDatabases) !== 0) return Verdict.Database;
    if (!this.#allowsAllKeys) {
      for (let index = 0; index < request.keyCount; index++) {
        if (this.keyRule(request, index) < 0) {
          this.deniedIndex = index;
          return Verdict.Key;
        }
      }
    }
    if (!this.#allowsAllChannels) {
      const isPattern = request.channelsArePatterns;
      for (let index = 0; index < request.channelCount; index++) {
        const start = request.channelStarts[index];
        const end = request.channelEnds[index];
        if (this.channelRule(request.buffer, start, end, isPattern) < 0) {
          this.deniedIndex = index;
          return Verdict.Channel;
        }
      }
    }
    return Verdict.Allowed;
  }

  /** Whether the command may be run with some arguments. */
  mayRun(commandId: number): boolean {
    return this.#hasBit(commandId) || this.#firstArguments?.[commandId] !== undefined;
  }

  /** Whether one pattern gives this access to every possible key of database 0 that starts with `prefix`. */
  coversPrefix(prefix: string, access: KeyAccess): boolean {
    if ((this.#deniedDatabases & 1) !== 0) return false;
    if (this.#allowsAllKeys) return true;
    const bytes = Buffer.from(prefix, "latin1");
    return this.#keys.some(
      (glob, rule) =>
        this.#isOpenEnded[rule] &&
        (this.#keyAccess[rule] & access) === access &&
        (glob.matchesAll || glob.matches(bytes, 0, bytes.length)),
    );
  }

  /** The patterns that give this access in a database, or in any database for null. */
  keyPatterns(database: number | null, access: KeyAccess): readonly Glob[] {
    if (database !== null && (this.#deniedDatabases & (1 << database)) !== 0) return [];
    if (this.#allowsAllKeys) return [ruleGlob("*")];
    return this.#keys.filter((_glob, rule) => (this.#keyAccess[rule] & access) === access);
  }

  /** Narrows `prefix` to each pattern that lets some key with that prefix be read. */
  readablePrefixes(prefix: string): readonly string[] {
    return this.#keys.flatMap((glob, rule) =>
      (this.#keyAccess[rule] & KeyAccess.Read) === 0 ? [] : (glob.narrow(prefix) ?? []),
    );
  }

  maySubscribe(channel: Uint8Array, isPattern: boolean): boolean {
    return this.#allowsAllChannels || this.channelRule(channel, 0, channel.length, isPattern) >= 0;
  }

  /**
   * The index of the first key pattern that allows the request's access to key `index`, or -1. One pattern must allow the whole access;
   * a read pattern and a different write pattern do not combine. A key whose value is neither read nor written may match any pattern.
   */
  keyRule(request: AccessRequest, index: number): number {
    const access = request.keyAccess[index];
    if (access === KeyAccess.ReadAll) return this.#readAllRule;
    for (let rule = 0; rule < this.#keys.length; rule++) {
      if ((this.#keyAccess[rule] & access) !== access) continue;
      if (
        this.#keys[rule].matches(request.buffer, request.keyStarts[index], request.keyEnds[index])
      ) {
        return rule;
      }
    }
    return -1;
  }

  /** The index of the first channel pattern that matches the channel, or that equals the requested pattern. Otherwise -1. */
  channelRule(bytes: Uint8Array, start: number, end: number, isPattern: boolean): number {
    for (let rule = 0; rule < this.#channels.length; rule++) {
      const matches = isPattern
        ? equals(this.#channelTexts[rule], bytes, start, end)
        : this.#channels[rule].matches(bytes, start, end);
      if (matches) return rule;
    }
    return -1;
  }

  /** Index of the first-argument rule of this command that allows the request; -1 when there is none. */
  firstArgumentRule(request: AccessRequest): number {
    const allowed = this.#firstArguments?.[request.commandId];
    if (allowed === undefined || request.firstArgumentStart === 0) return -1;
    for (let rule = 0; rule < allowed.length; rule++) {
      const { buffer, firstArgumentStart, firstArgumentEnd } = request;
      if (equalsFolded(allowed[rule], buffer, firstArgumentStart, firstArgumentEnd)) return rule;
    }
    return -1;
  }

  #hasBit(id: number): boolean {
    return (this.#commands[id >>> 5] & (1 << (id & 31))) !== 0;
  }
}

/** `pattern` is a byte string whose length `AclLimits` has limited. */
export function ruleGlob(pattern: string): Glob {
  return new Glob(Buffer.from(pattern, "latin1"), { bytesMax: Infinity, countsLooks: false });
}

/** False where the last star may be escaped or inside an unclosed character class. */
function endsInWildcard(pattern: string): boolean {
  if (!pattern.endsWith("*") || pattern.endsWith("\\*") || pattern.includes("\\]")) return false;
  return pattern.lastIndexOf("[") <= pattern.lastIndexOf("]");
}

function firstArgumentsOf(
  definition: SelectorDefinition,
): readonly (readonly Uint8Array[] | undefined)[] | null {
  const byId: Uint8Array[][] = [];
  for (const rule of definition.commands.rules) {
    if (rule.kind !== "firstArgument") continue;
    (byId[rule.entry.id] ??= []).push(Buffer.from(rule.argument.toLowerCase(), "latin1"));
  }
  return byId.length === 0 ? null : byId;
}

function equals(text: Uint8Array, bytes: Uint8Array, start: number, end: number): boolean {
  if (text.length !== end - start) return false;
  for (let index = 0; index < text.length; index++) {
    if (text[index] !== bytes[start + index]) return false;
  }
  return true;
}

/** Compares without ASCII case. `folded` must be in lower case. */
function equalsFolded(folded: Uint8Array, bytes: Uint8Array, start: number, end: number): boolean {
  if (folded.length !== end - start) return false;
  for (let index = 0; index < folded.length; index++) {
    const byte = bytes[start + index];
    const lower = byte >= 0x41 && byte <= 0x5a ? byte | 0x20 : byte;
    if (folded[index] !== lower) return false;
  }
  return true;
}
