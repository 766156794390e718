/**
 * Whether a write may still run when its turn in the log has come (S03, R24).
 *
 *   edge: checked under revision 7 ──▶ log ──▶ apply: still revision 7, nobody expired?  ── yes ─▶ run
 *                                                                                        └─ no ──▶ check again, run or NOPERM
 *
 * The revision names the state of the users, which is the same on every node at one log position, so that all of them decide
 * alike; when it is the one of the batch nothing can have changed since the edge looked, and the check costs one comparison.
 */
import { KeyAccess, Verdict, type User, type UserTable } from "@ferrite/acl";
import { denialText } from "../commands/denial.ts";
import type { CommandSpec } from "../commands/command.ts";
import type { Argv } from "../resp/argv.ts";
import { NODE_ACTOR_ID, type BatchReader } from "./batch.ts";
import type { UsersWriteKind } from "./users-writes.ts";

/** What apply needs to know of rules. All of it depends on its arguments alone. */
export interface AccessPorts {
  /** An empty table: the default user and nobody else. */
  newUsers(): UserTable;
  /** What the user's rules say of a command with these arguments. */
  judge(user: User, command: CommandSpec, argv: Argv, database: number): Verdict;
  /** Whether the user may give this command ("acl|setuser", "ferrite.member|add"), with any arguments. */
  mayGive(user: User, command: string): boolean;
  /** Whether the user may give this command for every possible key of database 0 with one of these prefixes. */
  mayUsePrefixes(
    user: User,
    command: CommandSpec,
    prefixes: readonly string[],
    access: KeyAccess,
  ): boolean;
}

/** Whose rights count, and under which users the edge has checked them. */
export interface Asker {
  readonly recordUserId: number;
  readonly aclRevision: number;
  /** The words for who may not; those of a single command when it is absent. */
  readonly denialText?: (verdict: Verdict, command: string) => string;
}

const GONE =
  "NOPERM this user was deleted or disabled before the command was applied; it was not applied";
const EXPIRED = "NOPERM this user has expired before the command was applied; it was not applied";
export const NODE_ONLY = "NOPERM only a node itself may write this";

/** The command that makes a change, and so the one that its actor has to be allowed to run. */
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

  /** Null when this command may run now; else the error of its client. */
  refusal(asker: Asker, timeMs: number, command: CommandSpec, argv: Argv): string | null {
    if (this.#stands(asker, timeMs)) return null;
    const user = this.#users.byId(asker.recordUserId);
    const gone = goneText(user, timeMs);
    if (gone !== null) return gone;
    if (user!.isUnrestricted) return null;
    const verdict = this.verdict(user!, command, argv);
    if (verdict === Verdict.Allowed) return null;
    return (asker.denialText ?? denialText)(verdict, command.name);
  }

  /** Null when the user has this access to all keys with these prefixes. No edge has checked that. */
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

  /** Who asks for a command; undefined: nobody any more. */
  user(id: number): User | undefined {
    return this.#users.byId(id);
  }

  /** Of a command that a script gives, which no edge has checked. */
  verdict(user: User, command: CommandSpec, argv: Argv): Verdict {
    return this.#ports.judge(user, command, argv, this.#keyspace.database);
  }

  /** The same for a change of the users. */
  actorRefusal(reader: BatchReader, timeMs: number, kind: UsersWriteKind): string | null {
    if (reader.recordUserId === NODE_ACTOR_ID) return null;
    // A seed is of a node that starts: nobody asks for it.
    if (kind === "seed") return NODE_ONLY;
    return this.commandRefusal(reader, timeMs, USERS_COMMANDS[kind]);
  }

  /** The same for what is asked for by a command that is not itself what runs here. */
  commandRefusal(reader: BatchReader, timeMs: number, command: string): string | null {
    if (reader.recordUserId === NODE_ACTOR_ID || this.#stands(reader, timeMs)) return null;
    const user = this.#users.byId(reader.recordUserId);
    const gone = goneText(user, timeMs);
    if (gone !== null) return gone;
    return this.#ports.mayGive(user!, command) ? null : denialText(Verdict.Command, command);
  }

  #stands({ aclRevision }: Asker, timeMs: number): boolean {
    return aclRevision === this.#users.revision && this.#users.nextExpiryMs > timeMs;
  }
}

/** Null when the user is there and may do anything at all. */
function goneText(user: User | undefined, timeMs: number): string | null {
  if (user === undefined || !user.isEnabled) return GONE;
  return user.expiresAtMs !== 0 && user.expiresAtMs <= timeMs ? EXPIRED : null;
}
