/**
 * Checks in apply that the user is still authorized for a write. The edge is the node that received the request.
 *
 *   edge: checked under revision 7 ──▶ log ──▶ apply: still revision 7, no user expired? ── yes ─▶ run
 *                                                                                        └─ no ──▶ check again, run or NOPERM
 *
 * The revision identifies the state of the users, which is equal on all nodes at a log position, so all reach the same verdict. If it
 * equals the batch's revision, the users have not changed since the edge's check, and a comparison is enough.
 */
import { KeyAccess, Verdict, type KeyFilter, type User, type UserTable } from "@ferrite/acl";
import { denialText } from "../commands/denial.ts";
import type { CommandSpec } from "../commands/command.ts";
import type { Argv } from "../resp/argv.ts";
import { NODE_ACTOR_ID, type BatchReader } from "./batch.ts";
import type { UsersWriteKind } from "./internal-writes.ts";

/** The ACL functions that apply needs. Each depends only on its arguments. */
export interface AccessPorts {
  /** Returns a table with only the default user. */
  newUsers(): UserTable;
  /** Evaluates the user's rules for a command with these arguments. */
  evaluate(user: User, command: CommandSpec, argv: Argv, database: number): Verdict;
  /** Whether the user may run this command ("acl|setuser", "ferrite.member|add"), with any arguments. */
  mayGive(user: User, command: string): boolean;
  /** Whether the user may run this command on every possible key of database 0 with one of these prefixes. */
  mayUsePrefixes(
    user: User,
    command: CommandSpec,
    prefixes: readonly string[],
    access: KeyAccess,
  ): boolean;
  /** The keys of a database that the user may write with this command, or null for all. */
  writableKeys(user: User, command: CommandSpec, database: number): KeyFilter | null;
}

/** The requesting user, and the ACL revision under which the client's node authorized the request. */
export interface Asker {
  readonly recordUserId: number;
  readonly aclRevision: number;
  /** Formats a denial. Defaults to the text for a single command. */
  readonly denialText?: typeof denialText;
}

const GONE =
  "NOPERM this user was deleted or disabled before the command was applied; it was not applied";
const EXPIRED = "NOPERM this user has expired before the command was applied; it was not applied";
export const NODE_ONLY = "NOPERM only a node itself may write this";

/** The command that a user must be allowed to run for each kind of change. */
export const USERS_COMMANDS: Readonly<Record<UsersWriteKind, string>> = {
  set: "acl|setuser",
  delete: "acl|deluser",
  replace: "acl|load",
  seed: "acl|load",
  policy: "config|set",
};

export class WriteCheck {
  readonly #users: UserTable;
  /** Its selected database is that of the command being checked. */
  readonly #keyspace: { readonly database: number };
  readonly #ports: AccessPorts;

  constructor(users: UserTable, ports: AccessPorts, keyspace: { readonly database: number }) {
    this.#keyspace = keyspace;
    this.#users = users;
    this.#ports = ports;
  }

  /** Returns null if the command may run, else the error reply. */
  refusal(asker: Asker, timeMs: number, command: CommandSpec, argv: Argv): string | null {
    if (this.#stands(asker, timeMs)) return null;
    const user = this.#users.byId(asker.recordUserId);
    const gone = goneText(user, timeMs);
    if (gone !== null) return gone;
    if (user!.isUnrestricted) return null;
    const verdict = this.verdict(user!, command, argv);
    if (verdict === Verdict.Allowed) return null;
    return (asker.denialText ?? denialText)(verdict, command.name, user!.name);
  }

  /** Returns null if the user has this access to all keys with these prefixes. The client's node does not check this. */
  prefixRefusal(
    userId: number,
    command: CommandSpec,
    prefixes: readonly string[],
    access: KeyAccess,
  ): string | null {
    const user = this.#users.byId(userId);
    if (user === undefined) return GONE;
    if (this.#ports.mayUsePrefixes(user, command, prefixes, access)) return null;
    const verb = access === KeyAccess.Read ? "read" : "read and write";
    return `NOPERM this user has no permissions to ${verb} all keys with the prefixes of the index`;
  }

  /** See `AccessPorts.writableKeys`. */
  writableKeys(userId: number, command: CommandSpec): KeyFilter | null {
    const user = this.#users.byId(userId);
    if (user === undefined) return { patternCount: 0, allows: () => false };
    return this.#ports.writableKeys(user, command, this.#keyspace.database);
  }

  mayRun(userId: number, command: string): boolean {
    const user = this.#users.byId(userId);
    return user !== undefined && this.#ports.mayGive(user, command);
  }

  /** Returns null if the user exists, is enabled and has not expired. */
  absenceRefusal(userId: number, timeMs: number): string | null {
    return goneText(this.#users.byId(userId), timeMs);
  }

  /** Undefined if the user has been deleted. */
  user(id: number): User | undefined {
    return this.#users.byId(id);
  }

  /** Always evaluates the rules. Scripts need this, because the client's node cannot check their commands. */
  verdict(user: User, command: CommandSpec, argv: Argv): Verdict {
    return this.#ports.evaluate(user, command, argv, this.#keyspace.database);
  }

  /** Like `refusal`, for a change of the users. */
  actorRefusal(reader: BatchReader, timeMs: number, kind: UsersWriteKind): string | null {
    if (reader.recordUserId === NODE_ACTOR_ID) return null;
    // Only a starting node seeds the users.
    if (kind === "seed") return NODE_ONLY;
    return this.commandRefusal(reader, timeMs, USERS_COMMANDS[kind]);
  }

  /** Like `refusal`, for an internal write that a user requested with `command`. */
  commandRefusal(reader: BatchReader, timeMs: number, command: string): string | null {
    if (reader.recordUserId === NODE_ACTOR_ID || this.#stands(reader, timeMs)) return null;
    const user = this.#users.byId(reader.recordUserId);
    const gone = goneText(user, timeMs);
    if (gone !== null) return gone;
    return this.#ports.mayGive(user!, command)
      ? null
      : denialText(Verdict.Command, command, user!.name);
  }

  #stands({ aclRevision }: Asker, timeMs: number): boolean {
    return aclRevision === this.#users.revision && this.#users.nextExpiryMs > timeMs;
  }
}

/** Returns null if the user exists, is enabled and has not expired. */
function goneText(user: User | undefined, timeMs: number): string | null {
  if (user === undefined || !user.isEnabled) return GONE;
  return user.expiresAtMs !== 0 && user.expiresAtMs <= timeMs ? EXPIRED : null;
}
