/**
 * This package's interface to the server. Names, patterns and rules are byte strings (latin1, one character per byte), so that any
 * bytes a client sends are preserved.
 */
import type { AccessRequest, KeyAccess, Verdict } from "./access-request.ts";

/** An immutable user at one revision. A change creates a new object. */
export interface User {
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
  /** Whether everything is allowed, so that the check can be skipped. */
  readonly isUnrestricted: boolean;
  /** The index of the key or channel that the last denying `check` rejected, for ACL LOG. */
  readonly deniedIndex: number;
  /** As ACL GETUSER lists them, in Redis' order: "on" or "off", "nopass", "skip-sanitize-payload" or "sanitize-payload". */
  flags(): readonly string[];
  /** As ACL GETUSER prints them: first the user's own rules, then each selector in its order. */
  selectors(): readonly SelectorDescription[];
  /** The user's line in ACL LIST and in the file, starting with "user" and without a line ending. */
  describe(): string;
  /** Runs for every request, so it must not allocate. */
  check(request: AccessRequest): Verdict;
  /** Whether any selector allows the command, at least with some arguments. */
  mayRun(commandId: number): boolean;
  /** Whether one selector allows the command and this access to every possible key of database 0 with one of these prefixes. */
  mayUsePrefixes(commandId: number, prefixes: readonly string[], access: KeyAccess): boolean;
  /**
   * For a request that names no key: returns null if it may read every key with one of these prefixes. Otherwise returns the prefixes,
   * as narrow as the patterns allow, under which it may read some.
   */
  readablePrefixes(request: AccessRequest, prefixes: readonly string[]): readonly string[] | null;
  /** Whether a subscription to this channel (or, literally, pattern) is allowed. */
  maySubscribe(channel: Uint8Array, isPattern: boolean): boolean;
}

/** One selector as ACL GETUSER prints it. */
export interface SelectorDescription {
  readonly commands: string;
  readonly keys: string;
  readonly channels: string;
  /** Absent when all databases are allowed. */
  readonly databases?: string;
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

/**
 * All users, as part of the replicated state. It is deterministic, and the time comes from the log entry. Passwords must already be
 * hashed: plaintext (`>`, `<`) and SHA-256 hashes (`#` with 64 digits) are refused.
 */
export interface UserTable {
  /** Incremented by every change. It is 0 if the cluster's users have never been changed. */
  readonly revision: number;
  readonly size: number;
  get(name: string): User | undefined;
  byId(id: number): User | undefined;
  /** Sorted bytewise by name. */
  all(): readonly User[];
  /** The earliest `expiresAtMs` of all users, Infinity when none expires. */
  readonly nextExpiryMs: number;
  /**
   * The error that ACL SETUSER would return for these rules, or null. It accepts plaintext passwords, but checks only their form, and
   * neither hashes nor stores anything.
   */
  checkRules(name: string, rules: readonly string[], nowMs: number): string | null;
  /** ACL SETUSER: applies all rules or none, and creates the user if necessary. */
  setUser(name: string, rules: readonly string[], nowMs: number): ApplyOutcome;
  /** ACL DELUSER: `count` is the number of users deleted. Deleting the default user is an error. */
  deleteUsers(names: readonly string[]): ApplyOutcome;
  /** ACL LOAD: replaces all users with the lines of a validated file. Existing names keep their IDs. */
  replaceAll(lines: readonly string[], nowMs: number): ApplyOutcome;
  /** Like `replaceAll`, but only at revision 0, so that a file never overrides a cluster's own users. */
  seed(lines: readonly string[], nowMs: number): ApplyOutcome;
  /** Removes expired users. `change` is null if there are none. */
  expire(nowMs: number): ApplyOutcome;
  /**
   * Null until `setCommandPolicy` is called. Until then, `+@all` and category rules grant every command that they
   * cover.
   */
  readonly knownCommands: KnownCommands | null;
  /**
   * Sets the known commands and the policy for all others. The names are in the log entry, because nodes on different releases have
   * different catalogues. To accept new commands, call it again with their names included.
   */
  setCommandPolicy(commands: KnownCommands): ApplyOutcome;
  /** This release's commands that are not among the known ones, for a startup warning. Empty if no policy is set. */
  newCommands(): readonly string[];
  record(): UserTableRecord;
  /** @throws AclError MALFORMED_USERS if the record is invalid */
  restore(record: unknown): void;
  /** Equal on all nodes that hold the same users. */
  stateHash(): string;
}
