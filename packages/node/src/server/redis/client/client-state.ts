/** The per-connection state that commands change, such as the name, user, database and reply mode. */
import type { User, UserTable } from "@ferrite/acl";
import {
  ClientAccess,
  type ImplicitDefault,
} from "../../../security/authorization/client-access.ts";
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import type { LateAnswer } from "../../commands/edge-command.ts";
import { Decoder } from "../../../engine/resp/decoder.ts";
import type { RespReply } from "../../../engine/resp/encoder.ts";
import { SilentReply, type Reply } from "../../../engine/resp/reply.ts";
import { MutedReply, type Output } from "../output/output.ts";
import type { ClientTls } from "../../../platform/tls/client-tls.ts";
import type {
  Consistency,
  ConsistencyChoice,
} from "../../../engine/commands/arguments/consistency-levels.ts";
import type {
  ClientOrigin,
  ClientView,
  SentinelPort,
  Unblock,
  ClientSubscriptions,
  ClientTracking,
  TransactionView,
} from "../../../security/client/client-view.ts";
import type { WriteConditions } from "../../../engine/state-machine/transaction-record.ts";
import type { QueuedRead } from "../../../engine/state-machine/write-client.ts";
import type { ClientEndpoints } from "../../../security/authentication/client-endpoints.ts";
import type { UserAccount } from "../../monitoring/user-accounts.ts";
import type { ConnectionHost } from "./connection-host.ts";

/**
 * A request that has waited for the disk runs again from its start. This counts its commands, so that the statistics, monitors and
 * logs get each of them once.
 */
export class Repeats {
  #count = 0;
  #reportedBefore = 0;

  /** The commands that all attempts of the running request have reached. */
  get reported(): number {
    return Math.max(this.#count, this.#reportedBefore);
  }

  /** An attempt begins, or the request has ended. */
  reset(reportedBefore = 0): void {
    this.#count = 0;
    this.#reportedBefore = reportedBefore;
  }

  /** Counts a command, and returns whether no earlier attempt has reported it. */
  isNew(): boolean {
    return this.#reportedBefore <= this.#count++;
  }
}

/** The number of scripts allowed in flight initially. With fewer, a connection's first pipeline takes a dozen round trips. */
const FIRST_SCRIPTS = 8;
/** The decay factor per script, which leaves a thousandth after fifty scripts. */
const SHARE_KEPT = 7 / 8;

/**
 * Estimates how much memory a connection's next script will add. That is unknown before it runs, so the estimate starts high and decays
 * while scripts add less.
 */
export class ScriptGrowth {
  expectedBytes: number;
  #dataBytesBefore = 0;

  constructor(writeBytesInFlightMax: number) {
    this.expectedBytes = Math.floor(writeBytesInFlightMax / FIRST_SCRIPTS);
  }

  began(dataBytes: number): void {
    this.#dataBytesBefore = dataBytes;
  }

  ended(dataBytes: number): void {
    const kept = Math.floor(this.expectedBytes * SHARE_KEPT);
    this.expectedBytes = Math.max(dataBytes - this.#dataBytesBefore, kept);
  }
}

export type ClientIdentity = Pick<ClientView, "id" | "connectedAtMs" | "tls"> & ClientEndpoints;

const SILENT: Reply = new SilentReply();

export abstract class ClientState implements ClientView {
  readonly host: ConnectionHost;
  readonly id: number;
  readonly address: string;
  readonly localAddress: string;
  readonly connectedAtMs: number;
  readonly origin: ClientOrigin;
  readonly tls: ClientTls | null;
  name = "";
  libraryName = "";
  libraryVersion = "";
  database = 0;
  noEvict = false;
  fieldSets: ClientView["fieldSets"] = null;
  noTouch = false;
  /** Set while a queued command of its transaction runs. */
  queuedRead: QueuedRead | undefined = undefined;
  changesUsers = false;
  isReplica = false;
  lastInteractionAtMs: number;
  lastWriteIndex = 0;
  receivedBytes = 0;
  commandCount = 0;
  /** The last command that the client sent, even if it was denied. */
  lastCommand: RunnableCommand | null = null;
  /** For an in-process client: the conditions of its writes, by their first key. */
  conditions: WriteConditions | null = null;
  subscriptions: ClientSubscriptions | null = null;
  tracking: ClientTracking | null = null;
  notifiedOf: ClientView["notifiedOf"] = "nothing";
  /** The reply to which the running command writes. */
  currentReply: Reply = SILENT;
  #replyPosition = 0;
  /** While a request runs whose reply has an earlier place in the output (dispatch/slot-routing.ts). */
  diversion: { readonly reply: RespReply; answerLater(): LateAnswer } | null = null;

  protected readonly decoder: Decoder;
  protected readonly output: Output;
  /** The user as which the client acts. */
  readonly access: ClientAccess;
  /** That user's account. It is null before a login, and for an API token. */
  account: UserAccount | null = null;
  /** The part of the client's counters that accounts have got already. */
  readonly #accounted = { commands: 0, errors: 0, inputBytes: 0, outputBytes: 0 };
  readonly repeats: Repeats = new Repeats();
  #replyMode: "on" | "off" | "skipNext" = "on";
  /** The reply that is used while replies are off. It is created lazily. */
  #muted: Reply | null = null;

  constructor(
    identity: ClientIdentity,
    host: ConnectionHost,
    output: Output,
    isImplicitDefault: ImplicitDefault,
  ) {
    this.id = identity.id;
    this.address = identity.address;
    this.localAddress = identity.localAddress;
    this.connectedAtMs = identity.connectedAtMs;
    this.origin = identity.origin;
    this.tls = identity.tls;
    this.lastInteractionAtMs = identity.connectedAtMs;
    this.decoder = new Decoder(host.decoderLimits);
    this.output = output;
    this.access = new ClientAccess(isImplicitDefault);
    this.host = host;
    this.usersChanged(host.guard.users());
  }

  abstract readonly consistency: Consistency;
  abstract readonly readBoundMs: number;
  abstract chooseConsistency(choice: ConsistencyChoice | null): void;

  get user(): string | null {
    return this.access.user?.name ?? null;
  }

  /** The ID of the user under which the current request was authorized. */
  get userId(): number {
    const { user } = this.access;
    if (user === null) throw new Error("invariant: a request without a user is refused");
    return user.id;
  }

  logIn(user: User, users: UserTable): void {
    this.access.logIn(user, users);
    this.#loginChanged();
  }

  /** Like `logIn`, by the connection's certificate. RESET returns to this user. */
  logInByCertificate(user: User, users: UserTable): void {
    this.access.logInByCertificate(user, users);
    this.#loginChanged();
  }

  /** See ClientAccess.lend. */
  grantRights(rights: User, users: UserTable): void {
    this.access.lend(rights, users);
    this.#loginChanged();
  }

  logOut(users: UserTable): void {
    this.access.logOut(users);
    this.#loginChanged();
  }

  #loginChanged(): void {
    this.#followUser();
    this.host.admissionControl.review(this);
  }

  #followUser(): void {
    const { user } = this.access;
    this.decoder.authenticated = user !== null;
    const account = this.host.accounts.of(user === null ? null : user.id);
    if (account === this.account) return;
    this.updateAccount();
    this.account = account;
  }

  /** Adds what the client has done since the last call to its user's totals, so that requests need not count twice. */
  updateAccount(): void {
    const accounted = this.#accounted;
    const totals = this.account?.totals;
    if (totals !== undefined) {
      totals.commands += this.commandCount - accounted.commands;
      totals.errors += this.errorCount - accounted.errors;
      totals.inputBytes += this.receivedBytes - accounted.inputBytes;
      totals.outputBytes += this.sentBytes - accounted.outputBytes;
    }
    accounted.commands = this.commandCount;
    accounted.errors = this.errorCount;
    accounted.inputBytes = this.receivedBytes;
    accounted.outputBytes = this.sentBytes;
  }

  /** Called when the users, or the rules for the implicit default user, have changed. */
  usersChanged(users: UserTable): void {
    this.access.refresh(users);
    this.#followUser();
  }

  get sentBytes(): number {
    return this.output.sentBytes;
  }

  get protocol(): 2 | 3 {
    return this.output.reply.protocol;
  }

  set protocol(version: 2 | 3) {
    this.output.reply.protocol = version;
  }

  get replyMode(): "on" | "off" | "skipNext" {
    return this.#replyMode;
  }

  set replyMode(mode: "on" | "off" | "skipNext") {
    this.#replyMode = mode;
    // CLIENT REPLY ON and RESET get a reply themselves.
    if (mode === "on") this.currentReply = this.output.reply;
  }

  /** The number of error replies so far. */
  get errorCount(): number {
    return this.output.reply.errorCount;
  }

  /** The code of the last error reply. */
  get lastErrorCode(): string {
    return this.output.reply.lastErrorCode;
  }

  get lastCommandName(): string {
    return this.lastCommand?.name ?? "NULL";
  }

  outputBufferBytes(): number {
    return this.output.waitingBytes;
  }

  /**
   * Returns the reply for the next command, which is muted under CLIENT REPLY OFF and SKIP. Do not call it in the middle of a reply,
   * because it first writes pending push messages.
   */
  nextReply(): Reply {
    this.beforeAnswer();
    if (this.diversion !== null) return (this.currentReply = this.diversion.reply);
    if (this.#replyMode === "on") return (this.currentReply = this.output.reply);
    if (this.#replyMode === "skipNext") this.#replyMode = "on";
    return (this.currentReply = this.#muted ??= new MutedReply(this.output.reply));
  }

  /** Returns the number of reply bytes that were written since the previous call. */
  takeReplyBytes(): number {
    const before = this.#replyPosition;
    const reply = this.diversion?.reply ?? this.output.reply;
    this.#replyPosition = this.output.sentBytes + reply.pendingBytes;
    // The position falls when pending replies are dropped or queued behind a held one.
    return Math.max(0, this.#replyPosition - before);
  }

  /** Discards all further replies. */
  protected silence(): void {
    this.#replyMode = "off";
    this.#muted = SILENT;
  }

  abstract readonly sentinel: SentinelPort | null;
  abstract isMonitor: boolean;
  abstract readonly isClosing: boolean;
  abstract readonly isBlocked: boolean;
  abstract readonly transaction: TransactionView;
  abstract readonly unblock: Unblock;
  /** Writes pending push messages. The next reply must not have begun. */
  abstract beforeAnswer(): void;
  abstract queryBufferBytes(): number;
  abstract push(message: Uint8Array, isFirst?: boolean): void;
  abstract observe(memory: Buffer, start: number, end: number): void;
  abstract close(afterReply: boolean): void;
}
