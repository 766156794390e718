/** The replicated table of users, and its stored form. */
import * as errors from "./errors.ts";
import { CatalogueIndex, type CommandCatalogue } from "./catalogue.ts";
import { User } from "./compiled-user.ts";
import { expandExpiry } from "./prepare-rules.ts";
import { DEFAULT_ACL_LIMITS, NO_LIMITS, type AclLimits } from "./limits.ts";
import { fastDigest } from "./password.ts";
import { mergeSelectorArguments, hasSpaceOrNul } from "./tokens.ts";
import {
  DEFAULT_USER_NAME,
  UserDefinition,
  applyRules,
  parseUserLine,
  RefusedRule,
  type DefinitionOptions,
  type PasswordForms,
} from "./user-definition.ts";

/** Plain data for snapshots, which MessagePack can encode. */
export interface UserTableRecord {
  readonly format: 1;
  readonly revision: number;
  readonly nextId: number;
  /** Lines in the form of `describe`, with id, in the order of names. */
  readonly users: readonly (readonly [id: number, line: string])[];
  /** Absent until `setCommandPolicy` was called. */
  readonly commands?: KnownCommands;
}

/** How rules treat commands that a later release adds. */
export type NewCommandsPolicy =
  /** `+@all` and category rules grant them immediately. */
  | "allow"
  /** Only rules that name them grant them, until they are added to the known commands. */
  | "deny";

export interface KnownCommands {
  readonly policy: NewCommandsPolicy;
  /** Full names. */
  readonly known: readonly string[];
}

/** Validates a stored record as untrusted input. @throws AclError MALFORMED_USERS */
function parseUserTableRecord(record: unknown): UserTableRecord {
  if (!isObject(record) || record["format"] !== 1) throw malformed("is not of a known format");
  const { revision, nextId, users } = record;
  if (!isCount(revision) || !isCount(nextId) || !Array.isArray(users)) {
    throw malformed("has no revision, next id or users");
  }
  const ids = new Set<number>();
  const rows = users.map((row: unknown): readonly [number, string] => {
    if (!Array.isArray(row)) throw malformed("has a user without id and line");
    const [id, line] = row as readonly unknown[];
    if (!isCount(id) || typeof line !== "string") throw malformed("has a user without id and line");
    if (id >= nextId || ids.has(id)) throw malformed("gives an id to two users");
    ids.add(id);
    return [id, line];
  });
  const read = { format: 1, revision, nextId, users: rows } as const;
  return record["commands"] === undefined
    ? read
    : { ...read, commands: parseKnownCommands(record["commands"]) };
}

function parseKnownCommands(commands: unknown): KnownCommands {
  if (!isObject(commands) || !Array.isArray(commands["known"])) throw malformed("has no commands");
  const policy = commands["policy"];
  if (policy !== "allow" && policy !== "deny") throw malformed("has an unknown policy");
  const known = commands["known"].filter((name: unknown) => typeof name === "string");
  if (known.length !== commands["known"].length) throw malformed("has a command without name");
  return { policy, known };
}

function malformed(what: string): errors.AclError {
  return new errors.AclError("MALFORMED_USERS", `the record of users ${what}`);
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}

function isCount(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}

/** As in Redis, the default user initially allows every client to do everything. */
export const DEFAULT_USER_RULES: readonly string[] = ["on", "nopass", "~*", "&*", "+@all"];

const DEFAULT_USER_ID = 0;
const MS_PER_SECOND = 1_000;

/**
 * A table that holds the default user only, at revision 0.
 * @param limits overrides of DEFAULT_ACL_LIMITS, which must be equal on all nodes because they decide what is applied
 */
export function createUserTable(
  catalogue: CommandCatalogue,
  limits: Partial<AclLimits> = {},
): UserTable {
  return new UserTable(catalogue, { ...DEFAULT_ACL_LIMITS, ...limits });
}

/** The effect of applying an entry, used to close connections and to write the audit log. */
export interface UsersChange {
  readonly revision: number;
  readonly kind: "set" | "delete" | "replace" | "expire" | "seed" | "policy";
  /** The added and modified users, each with its previous object. */
  readonly changed: readonly { readonly before: User | null; readonly after: User }[];
  readonly removed: readonly User[];
}

/** The result of applying a change: its effect, or the error reply in Redis' wording, including the error code. */
export type ApplyOutcome =
  | { readonly ok: true; readonly change: UsersChange | null; readonly count: number }
  | { readonly ok: false; readonly errorText: string };

/** A change that is refused, with the text for the client. */
type Refusal = Extract<ApplyOutcome, { ok: false }>;

function refusal(errorText: string): Refusal {
  return { ok: false, errorText };
}

/**
 * All users, as part of the replicated state. It is deterministic, and the time comes from the log entry. Passwords must already be
 * hashed: plaintext (`>`, `<`) and SHA-256 hashes (`#` with 64 digits) are refused.
 */
export class UserTable {
  #index: CatalogueIndex;
  /**
   * Null until `setCommandPolicy` is called. Until then, `+@all` and category rules grant every command that they
   * cover.
   */
  knownCommands: KnownCommands | null = null;
  readonly #limits: AclLimits;
  /** Incremented by every change. It is 0 if the cluster's users have never been changed. */
  revision = 0;
  #nextId = DEFAULT_USER_ID + 1;
  #byName = new Map<string, User>();
  #byId = new Map<number, User>();
  #sorted: readonly User[] | null = null;
  #lineBytes = 0;
  /** The earliest `expiresAtMs` of all users, Infinity when none expires. */
  nextExpiryMs: number = Infinity;

  constructor(catalogue: CommandCatalogue, limits: AclLimits) {
    this.#index = CatalogueIndex.of(catalogue);
    this.#limits = limits;
    const definition = new UserDefinition(DEFAULT_USER_NAME, this.#options("stored"));
    applyRules(definition, DEFAULT_USER_RULES);
    this.#put(new User(DEFAULT_USER_ID, definition, this.#index));
  }

  get size(): number {
    return this.#byName.size;
  }

  get(name: string): User | undefined {
    return this.#byName.get(name);
  }

  byId(id: number): User | undefined {
    return this.#byId.get(id);
  }

  /** Sorted bytewise by name. */
  all(): readonly User[] {
    this.#sorted ??= [...this.#byName.values()].toSorted((one, other) =>
      one.name < other.name ? -1 : 1,
    );
    return this.#sorted;
  }

  /**
   * The error that ACL SETUSER would return for these rules, or null. It accepts plaintext passwords, but checks only their form, and
   * neither hashes nor stores anything.
   */
  checkRules(name: string, rules: readonly string[], nowMs: number): string | null {
    const expanded = expandExpiry(rules, nowMs);
    if (!expanded.ok) return expanded.errorText;
    const definition = this.#define(name, expanded.rules, nowMs, "client");
    return "ok" in definition ? definition.errorText : null;
  }

  /** ACL SETUSER: applies all rules or none, and creates the user if necessary. */
  setUser(name: string, rules: readonly string[], nowMs: number): ApplyOutcome {
    const definition = this.#define(name, rules, nowMs, "stored");
    if ("ok" in definition) return definition;
    const before = this.#byName.get(name) ?? null;
    const id = before?.id ?? this.#nextId;
    const after = new User(id, definition, this.#index);
    const bytes = after.describe().length;
    const total = this.#lineBytes + bytes - (before?.describe().length ?? 0);
    const tooLarge = sizeRefusal(this.#limits, bytes, total, this.size + (before === null ? 1 : 0));
    if (tooLarge !== null) return tooLarge;
    if (before === null) this.#nextId++;
    this.#remove(before);
    this.#put(after);
    return this.#changed("set", [{ before, after }], [], 1);
  }

  /** ACL DELUSER: `count` is the number of users deleted. Deleting the default user is an error. */
  deleteUsers(names: readonly string[]): ApplyOutcome {
    if (names.includes(DEFAULT_USER_NAME)) return refusal(errors.DEFAULT_USER_REMOVED);
    const removed = [...new Set(names.flatMap((name) => this.#byName.get(name) ?? []))];
    if (removed.length === 0) return { ok: true, change: null, count: 0 };
    for (const user of removed) this.#remove(user);
    return this.#changed("delete", [], removed, removed.length);
  }

  /** ACL LOAD: replaces all users with the lines of a validated file. Existing names keep their IDs. */
  replaceAll(lines: readonly string[], nowMs: number): ApplyOutcome {
    return this.#replace("replace", lines, nowMs);
  }

  /** Like `replaceAll`, but only at revision 0, so that a file never overrides a cluster's own users. */
  seed(lines: readonly string[], nowMs: number): ApplyOutcome {
    if (this.revision !== 0) return { ok: true, change: null, count: 0 };
    return this.#replace("seed", lines, nowMs);
  }

  /** Removes expired users. `change` is null if there are none. */
  expire(nowMs: number): ApplyOutcome {
    if (nowMs < this.nextExpiryMs) return { ok: true, change: null, count: 0 };
    const removed = [...this.#byName.values()].filter((user) => isExpired(user, nowMs));
    for (const user of removed) this.#remove(user);
    return this.#changed("expire", [], removed, removed.length);
  }

  /**
   * Sets the known commands and the policy for all others. The names are in the log entry, because nodes on different releases have
   * different catalogues. To accept new commands, call it again with their names included.
   */
  setCommandPolicy(commands: KnownCommands): ApplyOutcome {
    const before = [...this.#byName.values()];
    this.knownCommands = { policy: commands.policy, known: commands.known.toSorted() };
    this.#index = indexFor(this.#index.catalogue, this.knownCommands);
    const changed = before.map((user) => {
      const after = restoreUser(user.id, user.describe(), this.#verbatim());
      this.#byName.set(user.name, after);
      this.#byId.set(user.id, after);
      return { before: user, after };
    });
    this.#sorted = null;
    return this.#changed("policy", changed, [], changed.length);
  }

  /** This release's commands that are not among the known ones, for a startup warning. Empty if no policy is set. */
  newCommands(): readonly string[] {
    const known = this.knownCommands;
    if (known === null) return [];
    const names = new Set(known.known);
    return this.#index.entries
      .filter(({ name, isForeseen }) => isForeseen !== true && !names.has(name))
      .map(({ name }) => name);
  }

  record(): UserTableRecord {
    const commands = this.knownCommands;
    return {
      format: 1,
      revision: this.revision,
      nextId: this.#nextId,
      users: this.all().map((user) => [user.id, user.describe()] as const),
      ...(commands === null ? {} : { commands }),
    };
  }

  /** @throws AclError MALFORMED_USERS if the record is invalid */
  restore(record: unknown): void {
    const { revision, nextId, users, commands } = parseUserTableRecord(record);
    const index = indexFor(this.#index.catalogue, commands ?? null);
    const options = { ...this.#verbatim(), index };
    const restored = users.map(([id, line]) => restoreUser(id, line, options));
    if (new Set(restored.map((user) => user.name)).size !== restored.length) {
      throw new errors.AclError("MALFORMED_USERS", "stored users: a name is there twice");
    }
    if (!restored.some(({ id, name }) => id === DEFAULT_USER_ID && name === DEFAULT_USER_NAME)) {
      throw new errors.AclError("MALFORMED_USERS", "stored users: the default user is missing");
    }
    this.revision = revision;
    this.#nextId = nextId;
    this.knownCommands = commands ?? null;
    this.#index = index;
    this.#clear();
    for (const user of restored) this.#put(user);
  }

  /** Equal on all nodes that hold the same users. */
  stateHash(): string {
    return fastDigest(Buffer.from(JSON.stringify(this.record()), "utf8")).toString("hex");
  }

  #options(passwordForms: PasswordForms): DefinitionOptions {
    return { index: this.#index, limits: this.#limits, passwordForms, isVerbatim: false };
  }

  /** The options for restoring lines that were already accepted. */
  #verbatim(): DefinitionOptions {
    const index = this.#index;
    return { index, limits: NO_LIMITS, passwordForms: "stored", isVerbatim: true };
  }

  /** Returns the definition that these rules would produce, without changing the table. */
  #define(
    name: string,
    rules: readonly string[],
    nowMs: number,
    passwordForms: PasswordForms,
  ): UserDefinition | Refusal {
    if (hasSpaceOrNul(name)) return refusal(errors.INVALID_USER_NAME);
    if (name.length > this.#limits.nameBytesMax) {
      return refusal(`ERR A user's name has at most ${this.#limits.nameBytesMax} bytes`);
    }
    const merged = mergeSelectorArguments(rules);
    if (!merged.ok) return refusal(errors.unmatchedParenthesis(merged.unmatched));
    const options = this.#options(passwordForms);
    const before = this.#byName.get(name);
    const definition = before?.definition.clone(options) ?? new UserDefinition(name, options);
    try {
      applyRules(definition, merged.rules);
    } catch (error) {
      if (error instanceof RefusedRule) {
        return refusal(errors.modifierError(error.rule, error.message));
      }
      throw error;
    }
    const expiresAtMs = definition.expiresAtSeconds * MS_PER_SECOND;
    const isNew = definition.expiresAtSeconds !== (before?.definition.expiresAtSeconds ?? 0);
    if (isNew && expiresAtMs > 0 && expiresAtMs <= nowMs) {
      return refusal(
        errors.modifierError(`expire-at=${definition.expiresAtSeconds}`, errors.EXPIRED_ALREADY),
      );
    }
    return definition;
  }

  #replace(kind: "replace" | "seed", lines: readonly string[], nowMs: number): ApplyOutcome {
    const next = this.#compileLines(lines, nowMs);
    if ("ok" in next) return next;
    const removed = [...this.#byName.values()].filter((user) => !next.has(user.name));
    const changed: { before: User | null; after: User }[] = [];
    for (const [name, after] of next) {
      const before = this.#byName.get(name) ?? null;
      if (before?.describe() !== after.describe()) changed.push({ before, after });
      else next.set(name, before);
      this.#nextId = Math.max(this.#nextId, after.id + 1);
    }
    this.#clear();
    for (const user of next.values()) this.#put(user);
    return this.#changed(kind, changed, removed, next.size);
  }

  /** Compiles the lines and assigns IDs, without changing the table. */
  #compileLines(lines: readonly string[], nowMs: number): Map<string, User> | Refusal {
    const users = new Map<string, User>();
    let nextId = this.#nextId;
    let total = 0;
    for (const [position, line] of lines.entries()) {
      let definition: UserDefinition;
      try {
        definition = parseUserLine(line, this.#options("stored"));
      } catch (error) {
        if (!(error instanceof errors.AclError)) throw error;
        return refusal(`ERR User ${position + 1} of the list: ${error.message}`);
      }
      const { name } = definition;
      if (users.has(name)) return refusal(`ERR User ${position + 1} of the list is there twice`);
      const id = this.#byName.get(name)?.id ?? nextId++;
      const user = new User(id, definition, this.#index);
      if (isExpired(user, nowMs)) continue;
      const bytes = user.describe().length;
      total += bytes;
      users.set(name, user);
      const tooLarge = sizeRefusal(this.#limits, bytes, total, users.size);
      if (tooLarge !== null) return tooLarge;
    }
    if (!users.has(DEFAULT_USER_NAME)) {
      return refusal("ERR The 'default' user is missing: give it rules, or disable it");
    }
    return users;
  }

  #changed(
    kind: UsersChange["kind"],
    changed: UsersChange["changed"],
    removed: readonly User[],
    count: number,
  ): ApplyOutcome {
    this.revision++;
    return { ok: true, count, change: { revision: this.revision, kind, changed, removed } };
  }

  #put(user: User): void {
    this.#byName.set(user.name, user);
    this.#byId.set(user.id, user);
    this.#lineBytes += user.describe().length;
    this.#sorted = null;
    if (user.expiresAtMs > 0) this.nextExpiryMs = Math.min(this.nextExpiryMs, user.expiresAtMs);
  }

  #remove(user: User | null): void {
    if (user === null) return;
    this.#byName.delete(user.name);
    this.#byId.delete(user.id);
    this.#lineBytes -= user.describe().length;
    this.#sorted = null;
    if (user.expiresAtMs !== this.nextExpiryMs) return;
    const times = Array.from(this.#byName.values(), ({ expiresAtMs }) => expiresAtMs || Infinity);
    this.nextExpiryMs = Math.min(Infinity, ...times);
  }

  #clear(): void {
    this.#byName = new Map();
    this.#byId = new Map();
    this.#sorted = null;
    this.#lineBytes = 0;
    this.nextExpiryMs = Infinity;
  }
}

/**
 * The catalogue's index. Under the policy "deny", commands outside the known list are withheld: only a rule that names
 * them grants them.
 */
function indexFor(catalogue: CommandCatalogue, commands: KnownCommands | null): CatalogueIndex {
  const plain = CatalogueIndex.of(catalogue);
  if (commands === null || commands.policy === "allow") return plain;
  const known = new Set(commands.known);
  const isNew = plain.entries.filter(({ name }) => !known.has(name));
  return new CatalogueIndex(catalogue, new Set(isNew.map(({ id }) => id)));
}

function restoreUser(id: number, line: string, options: DefinitionOptions): User {
  try {
    return new User(id, parseUserLine(line, options), options.index);
  } catch (error) {
    if (!(error instanceof errors.AclError)) throw error;
    const name = JSON.stringify(line.split(" ")[1] ?? "");
    throw new errors.AclError(
      "MALFORMED_USERS",
      `stored user ${name} cannot be read by this version: ${error.message}`,
    );
  }
}

function isExpired(user: User, nowMs: number): boolean {
  return user.expiresAtMs > 0 && user.expiresAtMs <= nowMs;
}

function sizeRefusal(
  limits: AclLimits,
  bytes: number,
  total: number,
  count: number,
): Refusal | null {
  if (count > limits.usersMax) return refusal(`ERR There are at most ${limits.usersMax} users`);
  if (bytes > limits.userBytesMax) {
    return refusal(`ERR The rules of a user have at most ${limits.userBytesMax} bytes`);
  }
  if (total > limits.tableBytesMax) {
    return refusal(`ERR The rules of all users have at most ${limits.tableBytesMax} bytes`);
  }
  return null;
}
