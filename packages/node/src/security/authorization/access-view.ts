/**
 * Access control as commands see it: the users as applied on this node, the operations that change them, and the log of
 * denials. Names, rules and lines are byte strings (latin1), as in @ferrite/acl.
 */
import type {
  AccessExplanation,
  CommandCatalogue,
  NewCommandsPolicy,
  User,
  UserTable,
  Verdict,
} from "@ferrite/acl";
import type { UsersOutcome } from "../access-state.ts";
import type { UsersProposal } from "../../engine/state-machine/internal-writes.ts";
import type { ClientView } from "../client/client-view.ts";
import type { AclLogReason } from "../../engine/commands/denial.ts";

/** One entry of ACL LOG. As in Redis, equal denials within a minute share an entry with a count. */
export interface AclLogEntry {
  readonly id: number;
  readonly count: number;
  readonly reason: AclLogReason;
  readonly context: "toplevel" | "multi" | "lua" | "module";
  /** The command, key or channel, or "auth" for a failed authentication. A byte string of limited length. */
  readonly object: string;
  readonly username: string;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  /** The client's CLIENT LIST line at the time of the denial. */
  readonly clientInfo: string;
}

export interface AclLogView {
  /** Newest first. */
  entries(): readonly AclLogEntry[];
  add(
    denial: {
      readonly reason: AclLogReason;
      readonly context?: AclLogEntry["context"];
      readonly object: string;
      readonly username: string;
      readonly clientInfo: string;
    },
    nowMs: number,
  ): void;
  reset(): void;
}

/** The file that ACL SAVE writes and ACL LOAD reads. */
export interface AclFileView {
  /** Writes all users, atomically. Resolves to an error text or null; never rejects. */
  save(): Promise<string | null>;
  /** Resolves to the file's lines with all passwords hashed, or to an error that names the invalid lines. Never rejects. */
  read(): Promise<
    | { readonly ok: true; readonly lines: readonly string[] }
    | { readonly ok: false; readonly errorText: string }
  >;
}

/** INFO fields in the order in which they are printed. */
export type AccessFacts = readonly (readonly [name: string, value: string | number])[];

/** The credentials from AUTH or HELLO. The password's bytes are wiped after use. */
export interface Login {
  /** A byte string. */
  readonly user: string;
  readonly password: Buffer;
  /** The command as the client wrote it, for ACL LOG. */
  readonly command: string;
  /** AUTH was called without a user name. */
  readonly isNameless?: boolean;
}

/** "nobody" means that there is no such user. "unavailable" means that this node cannot decide at the moment. */
export interface UserRefusal {
  readonly kind: "nobody" | "denied" | "unavailable" | "tooFast";
  readonly errorText: string;
}

export interface AccessView {
  users(): UserTable;
  /** This node's INFO fields about users, logins, denials and the audit log. */
  facts(): AccessFacts;
  /**
   * Logs `client` in, and returns an error text or null. Returns a promise, which never rejects, if the outcome has to
   * wait, as for password hashing. The attempt is counted, and recorded in ACL LOG and the audit log.
   */
  logIn(login: Login, client: ClientView): string | null | Promise<string | null>;
  /**
   * Returns why `user` may not run this command, regardless of arguments, or null. It serves callers without a RESP
   * connection, also accepts names of unimplemented commands, and counts towards the user's rate limit.
   */
  refusalOf(user: string, command: string): UserRefusal | null;
  readonly catalogue: CommandCatalogue;
  readonly log: AclLogView;
  readonly file: AclFileView;
  /**
   * Prepares a client's rules for replication: hashes passwords in the worker and makes relative times absolute.
   * Resolves to an error text if a rule is invalid or the worker is busy. Never rejects.
   */
  prepareRules(
    rules: readonly string[],
    current: User | undefined,
  ): Promise<
    | { readonly ok: true; readonly rules: readonly string[] }
    | { readonly ok: false; readonly errorText: string }
  >;
  /** See `AccessState.propose`. The audit log records `client` as the actor. */
  propose(
    proposal: UsersProposal,
    client: ClientView | null,
    done: (outcome: UsersOutcome) => void,
  ): void;
  /** Records an attempted change of a setting in the audit log. The values of secret settings are omitted. */
  recordSetting(
    client: ClientView,
    change: {
      readonly name: string;
      readonly before: string;
      readonly after: string;
      /** The reason, if the change was rejected. */
      readonly refusal?: string;
    },
  ): void;
  /**
   * CONFIG SET requirepass: sets the default user's password in the replicated state. An empty password disables it.
   * Resolves to an error text or null, and never rejects.
   */
  setRequirepass(password: string, client: ClientView): Promise<string | null>;
  /**
   * CONFIG SET acl-new-commands: records this version's commands as known, cluster-wide. The policy decides whether
   * commands of later versions are granted by category, or only by name. Resolves to an error text or null, and never
   * rejects.
   */
  setNewCommandsPolicy(
    policy: NewCommandsPolicy,
    client: ClientView | null,
  ): Promise<string | null>;
  /** For ACL DRYRUN: runs the same check as for a real request, and returns the verdict with the denied key or channel. */
  evaluate(user: User, words: readonly Buffer[], database?: number): AccessCheckResult;
  /** For ACL EXPLAIN: like the check above, but also returns the rules that decided. */
  explain(user: User, words: readonly Buffer[], database?: number): AccessExplained;
}

export type AccessExplained =
  | {
      readonly kind: "explained";
      readonly explanation: AccessExplanation;
      readonly denied: string | null;
    }
  | { readonly kind: "notACommand"; readonly errorText: string };

export type AccessCheckResult =
  | { readonly kind: "judged"; readonly verdict: Verdict; readonly denied: string | null }
  /** The command is unknown or has the wrong number of arguments. */
  | { readonly kind: "notACommand"; readonly errorText: string };
