/**
 * Authorizes a request on the node that received it. Apply checks a write again if the rules have changed since (cluster/replica/).
 * Denials by the rules go to ACL LOG, the counters and the audit log. All checks are synchronous.
 *
 *   request --> authenticated? --> ACL state current? --> user expired? --> commands, keys, channels --> rate limit --> run
 */
import { KeyAccess, Verdict, type AccessRequest, type User, type UserTable } from "@ferrite/acl";
import { commandDenied } from "../audit/events.ts";
import type { CommandSpec } from "../../engine/commands/command.ts";
import type { ShardActor } from "../../engine/shards/shard-state.ts";
import type { Argv } from "../../engine/resp/argv.ts";
import type { ClientView } from "../client/client-view.ts";
import type { AclLogEntry } from "./acl-log.ts";
import { auditClient } from "../audit/audit-client.ts";
import type { ClientAccess } from "./client-access.ts";
import {
  ALL_KEYS_DENIED,
  denialReason,
  denialText,
  lateDenialText,
} from "../../engine/commands/denial.ts";
import { OperationRate } from "./operation-rate.ts";
import { AccessRequestFiller, newAccessRequest } from "./request-filler.ts";
import { isServedWithoutCredentials, reachesSubscribers } from "./without-credentials.ts";
import { logDenial, type AccessParts } from "./access-parts.ts";

/** "nobody" means that there is no such user. "unavailable" means that this node cannot decide at the moment. */
export interface UserRefusal {
  readonly kind: "nobody" | "denied" | "unavailable" | "tooFast";
  readonly errorText: string;
}

/** The error that Redis returns to an unauthenticated client. */
export const NOAUTH = "NOAUTH Authentication required.";

/** A connection, as access control sees it. */
export interface AccessSubject extends ClientView {
  readonly access: ClientAccess;
}

interface Denial {
  readonly verdict: Verdict;
  readonly command: CommandSpec;
  readonly user: User;
  readonly text: string;
}

export type DenialCounters = AccessControl["counters"];

export class AccessControl {
  readonly counters = {
    deniedCommands: 0,
    deniedKeys: 0,
    deniedChannels: 0,
    /** Certificate logins that were refused. */
    deniedCertificates: 0,
  };
  readonly #parts: AccessParts;
  readonly #filler: AccessRequestFiller;
  readonly #request: AccessRequest = newAccessRequest();
  readonly #rate = new OperationRate();

  constructor(parts: AccessParts) {
    this.#parts = parts;
    this.#filler = new AccessRequestFiller(parts.catalogue);
  }

  users(): UserTable {
    return this.#parts.state.users();
  }

  /** See AccessState. */
  credentialsRefusal(): string | null {
    return this.#parts.state.credentialsRefusal();
  }

  /** Resolves when a request that was refused with `refusal` should be checked again. Returns null if the refusal is final. */
  retryAfterRefusal(
    command: CommandSpec,
    refusal: string,
    sizeBytes: number,
  ): Promise<void> | null {
    const isEarly = refusal.startsWith("LOADING ") && reachesSubscribers(command);
    if (!isEarly && !refusal.startsWith("CLUSTERDOWN ")) return null;
    return this.#parts.earlyLogins?.turnOf(sizeBytes) ?? null;
  }

  /**
   * Returns the error reply if the client may not run this request now, or null. `wording` formats a denial by the rules.
   * `followsWrite` means that the request was allowed on arrival and now runs at the log position of its client's write.
   */
  refusal(
    command: CommandSpec,
    argv: Argv,
    client: AccessSubject,
    wording: typeof denialText = denialText,
    followsWrite = false,
    database: number = client.database,
  ): string | null {
    const user = client.access.userIn(this.#parts.state.users());
    if (user === null) return this.#withoutLogin(command, client);
    const refusal = this.#parts.state.credentialsRefusal();
    if (refusal !== null && !isServedWithoutCredentials(command, refusal)) {
      // Like a read inside a script, this request sees the keys and users of the write's log position, however slow the write was.
      const isPartOfWrite = followsWrite && (command.kind === "read" || command.name === "ping");
      if (!isPartOfWrite || (this.#parts.state.credentialsDelay?.() ?? null) === null)
        return refusal;
    }
    if (user.expiresAtMs > 0 && user.expiresAtMs <= this.#parts.clusterNowMs()) {
      return this.#withoutLogin(command, client);
    }
    if (user.isUnrestricted) return null;
    const verdict = this.verdictOn(user, command, argv, database);
    if (verdict === Verdict.Allowed) return null;
    return this.#denied(verdict, command, client, user, argv, wording);
  }

  /** Whether the client's user has no rules, expiry or rate limit, so that all its requests get the same verdict. */
  isUnlimited({ access: { user } }: AccessSubject): boolean {
    return (
      user?.isUnrestricted === true && user.expiresAtMs === 0 && user.operationsPerSecondMax === 0
    );
  }

  /** Checks only the command name, before most arguments have arrived. Returns an error if no arguments could make it allowed. */
  nameRefusal(command: CommandSpec, client: AccessSubject): string | null {
    const user = client.access.userIn(this.#parts.state.users());
    if (user === null) return this.#withoutLogin(command, client);
    if (user.isUnrestricted || user.mayRun(this.#parts.catalogue.idOf(command))) return null;
    return this.#denied(Verdict.Command, command, client, user);
  }

  /** Whether the client may run this command with some arguments. A negative result is not counted or logged. */
  mayGive(command: CommandSpec, client: AccessSubject): boolean {
    const user = client.access.userIn(this.#parts.state.users());
    if (user === null) return false;
    return user.isUnrestricted || user.mayRun(this.#parts.catalogue.idOf(command));
  }

  /** See SearchReader. A key counts as an argument that the command reads, so one selector must allow the command and the key. */
  searchableKeys(
    client: AccessSubject,
    command: string,
    index: string,
  ): ((key: string) => boolean) | null {
    const user = client.access.userIn(this.#parts.state.users());
    return user === null ? () => false : this.searchableKeysOf(user, command, index);
  }

  searchableKeysOf(user: User, command: string, index: string): ((key: string) => boolean) | null {
    if (user.isUnrestricted) return null;
    const request = this.#indexRequest(command, index);
    request.keyCount = 1;
    request.keyStarts[0] = index.length;
    const allows = (key: string, access: KeyAccess): boolean => {
      request.buffer = Buffer.from(index + key, "latin1");
      request.keyEnds[0] = request.buffer.length;
      request.keyAccess[0] = access;
      return user.check(request) === Verdict.Allowed;
    };
    return allows("", KeyAccess.ReadAll) ? null : (key) => allows(key, KeyAccess.Read);
  }

  /** See SearchReader. */
  searchablePrefixes(
    client: AccessSubject,
    command: string,
    index: string,
    prefixes: readonly string[],
  ): readonly string[] | null {
    const user = client.access.userIn(this.#parts.state.users());
    return user === null ? [] : this.searchablePrefixesOf(user, command, index, prefixes);
  }

  searchablePrefixesOf(
    user: User,
    command: string,
    index: string,
    prefixes: readonly string[],
  ): readonly string[] | null {
    return user.isUnrestricted
      ? null
      : user.readablePrefixes(this.#indexRequest(command, index), prefixes);
  }

  #indexRequest(command: string, index: string): AccessRequest {
    const request = newAccessRequest();
    request.commandId = this.#parts.catalogue.find(command)!.id;
    request.databases = 1;
    request.buffer = Buffer.from(index, "latin1");
    request.firstArgumentEnd = index.length;
    return request;
  }

  /** Authorizes part of a read that another node requests for a user. That node has already counted and logged the request. */
  userOfActor(actor: ShardActor, command: CommandSpec, argv: Argv): User | string {
    const { state } = this.#parts;
    const refusal = state.credentialsRefusal();
    if (refusal !== null) return refusal;
    if (state.users().revision < actor.aclRevision) {
      return "CLUSTERDOWN it does not have the latest ACL changes yet";
    }
    const user = state.users().byId(actor.userId);
    if (user?.isEnabled !== true) return NOAUTH;
    if (user.expiresAtMs > 0 && user.expiresAtMs <= this.#parts.clusterNowMs()) return NOAUTH;
    const verdict = this.verdictOn(user, command, argv, 0);
    return verdict === Verdict.Allowed ? user : denialText(verdict, command.name, user.name);
  }

  /** Whether the user may run the named command with some arguments. */
  allows(user: User, command: string): boolean {
    if (user.isUnrestricted) return true;
    const entry = this.#parts.catalogue.find(command);
    return entry !== undefined && user.mayRun(entry.id);
  }

  /** See AccessService. `spec` is null for a command that the ACL catalogue lists but this version does not implement. */
  refusalOf(name: string, command: string, spec: CommandSpec | null): UserRefusal | null {
    const { state } = this.#parts;
    const nowMs = this.#parts.clusterNowMs();
    const user = state.users().get(name);
    const hasEnded = user !== undefined && user.expiresAtMs > 0 && user.expiresAtMs <= nowMs;
    const isActiveUser = user?.isEnabled === true && !hasEnded;
    const unknown = state.credentialsRefusal();
    const isServed = spec !== null && unknown !== null && isServedWithoutCredentials(spec, unknown);
    if (unknown !== null && !(isServed && isActiveUser)) {
      return { kind: "unavailable", errorText: unknown };
    }
    if (!isActiveUser) return { kind: "nobody", errorText: NOAUTH };
    if (!this.allows(user, command)) {
      this.counters.deniedCommands++;
      return { kind: "denied", errorText: denialText(Verdict.Command, command, name) };
    }
    const tooFast = this.#rateRefusalOf(user);
    return tooFast === null ? null : { kind: "tooFast", errorText: tooFast };
  }

  /** Records the denial of a write that was allowed on arrival but refused when its log entry was applied. */
  deniedLate(
    command: CommandSpec,
    errorText: string,
    client: AccessSubject,
    isQueued = false,
  ): void {
    this.counters.deniedCommands++;
    const { name } = command;
    const context = isQueued ? "multi" : "toplevel";
    const username = client.user ?? "";
    logDenial(this.#parts, client, { reason: "command", context, object: name, username });
    const denial = { kind: "command", command: name, reason: errorText } as const;
    this.#parts.audit.record(commandDenied(auditClient(client), denial));
  }

  /** Records the denial of a command that this client's script called. */
  deniedInScript(denial: Denial, argv: Argv, client: AccessSubject): void {
    this.verdictOn(denial.user, denial.command, argv, client.database);
    this.#notify(denial, client, "lua");
  }

  countDenial(verdict: Verdict): void {
    if (verdict === Verdict.Key) this.counters.deniedKeys++;
    else if (verdict === Verdict.Channel) this.counters.deniedChannels++;
    else this.counters.deniedCommands++;
  }

  /** Counts commands against the user's `ops-per-sec` limit. Returns the error reply if the limit is exceeded, or null. */
  rateRefusal(client: AccessSubject, count = 1): string | null {
    const { user } = client.access;
    return user === null ? null : this.#rateRefusalOf(user, count);
  }

  #rateRefusalOf(user: User, count = 1): string | null {
    if (user.operationsPerSecondMax === 0) return null;
    if (this.#rate.take(user, this.#parts.nowMs(), count)) return null;
    return `ERR this user may run ${user.operationsPerSecondMax} commands per second (ops-per-sec); this one was not run`;
  }

  /** Evaluates the rules without recording a denial. Real requests, ACL DRYRUN and ACL EXPLAIN all use this method. */
  verdictOn(user: User, command: CommandSpec, argv: Argv, database: number): Verdict {
    this.#filler.fill(command, argv, database, this.#request);
    return user.check(this.#request);
  }

  /** The request of the last `verdictOn`, valid until the next one. */
  get judged(): AccessRequest {
    return this.#request;
  }

  /** The key or channel that the last `verdictOn` denied, as a byte string; null when it was the command. */
  deniedName(verdict: Verdict, user: User): string | null {
    const request = this.#request;
    if (verdict !== Verdict.Key && verdict !== Verdict.Channel) return null;
    const keys = verdict === Verdict.Key;
    const starts = keys ? request.keyStarts : request.channelStarts;
    const ends = keys ? request.keyEnds : request.channelEnds;
    const at = user.deniedIndex;
    return Buffer.from(request.buffer.subarray(starts[at], ends[at])).toString("latin1");
  }

  #withoutLogin(command: CommandSpec, client: AccessSubject): string | null {
    if (command.flags.includes("no_auth")) return null;
    const denial = { kind: "auth", command: command.name, reason: NOAUTH } as const;
    this.#parts.audit.record(commandDenied(auditClient(client), denial));
    return NOAUTH;
  }

  /** `argv` is omitted if the command was denied by name alone. */
  #denied(
    verdict: Verdict,
    command: CommandSpec,
    client: AccessSubject,
    user: User,
    argv?: Argv,
    wording: typeof denialText = denialText,
  ): string {
    const isAll =
      verdict === Verdict.Key && this.#request.keyAccess[user.deniedIndex] === KeyAccess.ReadAll;
    const ofCommand = argv === undefined ? null : command.unnamedKeysOf?.(argv);
    const text = isAll ? (ofCommand ?? ALL_KEYS_DENIED) : wording(verdict, command.name, user.name);
    const isQueued = client.transaction.queuedCommands >= 0 || wording === lateDenialText;
    this.#notify({ verdict, command, user, text }, client, isQueued ? "multi" : "toplevel");
    return text;
  }

  /** Records a denial. The denied key or channel comes from the last `verdictOn` call. */
  #notify(
    { verdict, command, user, text }: Denial,
    client: AccessSubject,
    context: AclLogEntry["context"],
  ): void {
    this.countDenial(verdict);
    const name = this.deniedName(verdict, user);
    const reason = denialReason(verdict);
    const object = name ?? command.name;
    logDenial(this.#parts, client, { reason, context, object, username: user.name });
    const keys = name !== null && verdict === Verdict.Key ? { keys: [name] } : {};
    const denial = { kind: reason, command: command.name, reason: text, ...keys };
    this.#parts.audit.record(commandDenied(auditClient(client), denial));
  }
}
