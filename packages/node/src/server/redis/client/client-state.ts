/** What a client has said about itself and how it is to be treated: the part of a connection that commands change. */
import type { User, UserTable } from "@ferrite/acl";
import { ClientAccess } from "../../../security/authorization/client-access.ts";
import type { ImplicitDefault } from "../../../security/authorization/client-access.ts";
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import type { Decoder } from "../../../engine/resp/decoder.ts";
import type { LateAnswer } from "../../../engine/commands/command.ts";
import type { RespReply } from "../../../engine/resp/encoder.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import { SilentReply } from "../../../engine/resp/silent-reply.ts";
import { MutedReply } from "../output/counting-reply.ts";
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
} from "../../../engine/commands/views/client-view.ts";
import type { ClientSubscriptions } from "../../../engine/commands/views/client-subscriptions.ts";
import type { ClientTracking } from "../../../engine/commands/views/client-tracking.ts";
import type { TransactionView } from "../../../engine/commands/views/transaction-view.ts";
import type { WriteConditions } from "../../../engine/state-machine/conditional-write.ts";
import type { Output } from "../output/output.ts";
import type { QueuedRead } from "../../../engine/state-machine/write-client.ts";

export interface ClientIdentity {
  readonly id: number;
  readonly address: string;
  readonly localAddress: string;
  readonly connectedAtMs: number;
  readonly origin: ClientOrigin;
  readonly tls: ClientTls | null;
}

export interface ClientDefaults {
  readonly users: UserTable;
  /** Whether the client may act as the default user without logging in. */
  readonly isImplicitDefault: ImplicitDefault;
}

const SILENT: Reply = new SilentReply();

export abstract class ClientState implements ClientView {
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
  noTouch = false;
  /** Set while a queued command of its transaction runs. */
  queuedRead: QueuedRead | undefined = undefined;
  changesUsers = false;
  lastInteractionAtMs: number;
  lastWriteIndex = 0;
  receivedBytes = 0;
  commandCount = 0;
  /** The last command it asked for, allowed or not. */
  lastCommand: RunnableCommand | null = null;
  /** Of a client within the process: what its writes go by, by the name of their first key. */
  conditions: WriteConditions | null = null;
  subscriptions: ClientSubscriptions | null = null;
  tracking: ClientTracking | null = null;
  toldOf: ClientView["toldOf"] = "nothing";
  /** Where the command that runs answers. */
  currentReply: Reply = SILENT;
  /** While a request runs whose reply has an earlier place in the output (dispatch/paused-requests.ts). */
  diversion: { readonly reply: RespReply; answerLater(): LateAnswer } | null = null;

  protected readonly decoder: Decoder;
  protected readonly output: Output;
  /** As whom it acts. */
  readonly access: ClientAccess;
  #replyMode: "on" | "off" | "skipNext" = "on";
  /** Where it answers while its replies are off; made when that is first wanted. */
  #muted: Reply | null = null;

  constructor(
    identity: ClientIdentity,
    parts: { readonly decoder: Decoder; readonly output: Output },
    defaults: ClientDefaults,
  ) {
    this.id = identity.id;
    this.address = identity.address;
    this.localAddress = identity.localAddress;
    this.connectedAtMs = identity.connectedAtMs;
    this.origin = identity.origin;
    this.tls = identity.tls;
    this.lastInteractionAtMs = identity.connectedAtMs;
    this.decoder = parts.decoder;
    this.output = parts.output;
    this.access = new ClientAccess(defaults.isImplicitDefault);
    this.usersChanged(defaults.users);
  }

  abstract readonly consistency: Consistency;
  abstract readonly readBoundMs: number;
  abstract chooseConsistency(choice: ConsistencyChoice | null): void;

  get user(): string | null {
    return this.access.user?.name ?? null;
  }

  logIn(user: User, users: UserTable): void {
    this.access.logIn(user, users);
    this.decoder.authenticated = this.access.user !== null;
  }

  /** As `logIn`, by the connection's certificate: RESET comes back to it. */
  logInByCertificate(user: User, users: UserTable): void {
    this.access.logInByCertificate(user, users);
    this.decoder.authenticated = this.access.user !== null;
  }

  /** See ClientAccess.lend. */
  lendRights(rights: User, users: UserTable): void {
    this.access.lend(rights, users);
    this.decoder.authenticated = true;
  }

  logOut(users: UserTable): void {
    this.access.logOut(users);
    this.decoder.authenticated = this.access.user !== null;
  }

  /** The users are different ones now, or what makes a client the default user is. */
  usersChanged(users: UserTable): void {
    this.access.refresh(users);
    this.decoder.authenticated = this.access.user !== null;
  }

  get redisVersion(): number {
    return this.output.reply.redisVersion;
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
    // CLIENT REPLY ON and RESET are answered themselves.
    if (mode === "on") this.currentReply = this.output.reply;
  }

  /** Errors answered so far. */
  get errorCount(): number {
    return this.output.reply.errorCount;
  }

  /** The code word of the last of them. */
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
   * Where the next command answers. CLIENT REPLY OFF and SKIP: it runs, its reply goes nowhere. Not within an answer: what
   * was pushed since the last one comes before it.
   */
  nextReply(): Reply {
    this.beforeAnswer();
    if (this.diversion !== null) return (this.currentReply = this.diversion.reply);
    if (this.#replyMode === "on") return (this.currentReply = this.output.reply);
    if (this.#replyMode === "skipNext") this.#replyMode = "on";
    return (this.currentReply = this.#muted ??= new MutedReply(this.output.reply));
  }

  /** Nobody listens any more. */
  protected silence(): void {
    this.#replyMode = "off";
    this.#muted = SILENT;
  }

  abstract readonly sentinel: SentinelPort | null;
  abstract isMonitor: boolean;
  abstract readonly isBlocked: boolean;
  abstract readonly transaction: TransactionView;
  abstract readonly unblock: Unblock;
  /** Puts what was pushed before an answer that nothing has been written of. */
  abstract beforeAnswer(): void;
  abstract queryBufferBytes(): number;
  abstract push(message: Uint8Array, isFirst?: boolean): void;
  abstract hear(memory: Buffer, start: number, end: number): void;
  abstract close(afterReply: boolean): void;
}
