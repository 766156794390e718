import type { User, UserTable } from "@ferrite/acl";
import type { ClientTls } from "../../../platform/tls/client-tls.ts";
import type { Consistency, ConsistencyChoice } from "../arguments/consistency-levels.ts";
import type { ClientSubscriptions, SubscriptionKind } from "./client-subscriptions.ts";
import type { ClientTracking } from "./client-tracking.ts";
import type { SentinelView } from "./sentinel-view.ts";
import type { TransactionView } from "./transaction-view.ts";

/** Whether a client connected from this machine, and how. */
export type ClientOrigin = "loopback" | "unix" | "remote";

/**
 * Ends the waiting of a client as its timeout would, or with an error, unless it is answered first; `done` hears whether it was ended.
 */
export type Unblock = (how: "timeout" | "error", done: (hasEnded: boolean) => void) => void;

/** Of a blocked client over which CLIENT UNBLOCK has no power. */
export const staysBlocked: Unblock = (_how, done) => done(false);

/** A Sentinel port has its own channels. The methods are those of PubSubView. */
export interface SentinelPort extends SentinelView {
  subscribe(client: ClientView, kind: SubscriptionKind, name: string): void;
  unsubscribe(client: ClientView, kind: SubscriptionKind, name: string): void;
  forget(client: ClientView): void;
}

/** One connected client, as CLIENT LIST shows it. */
export interface ClientView {
  readonly id: number;
  readonly address: string;
  readonly localAddress: string;
  readonly connectedAtMs: number;
  readonly origin: ClientOrigin;
  /** Null: it came without TLS. */
  readonly tls: ClientTls | null;
  /** The Sentinel port that it is connected to; null on a data port. */
  readonly sentinel: SentinelPort | null;
  name: string;
  libraryName: string;
  libraryVersion: string;
  /** As whom the client acts (byte string), or null before AUTH. */
  readonly user: string | null;
  protocol: 2 | 3;
  readonly consistency: Consistency;
  /** How old a bounded read may be. */
  readonly readBoundMs: number;
  /** With null, the connection follows the node's default again. */
  chooseConsistency(choice: ConsistencyChoice | null): void;
  /** Whose keys its commands are about (SELECT). */
  database: number;
  noEvict: boolean;
  noTouch: boolean;
  /** See Reply. */
  readonly redisVersion: number;
  /** These three count from the start of the connection. */
  readonly receivedBytes: number;
  readonly sentBytes: number;
  readonly commandCount: number;
  /** It is shown what the clients of this node ask for (MONITOR). */
  isMonitor: boolean;
  /**
   * CLIENT REPLY. "skipNext" drops the reply of the next command and is "on" again after it: the connection takes care
   * that the command which set it is not the one skipped.
   */
  replyMode: "on" | "off" | "skipNext";
  /** When the client last sent or took bytes. */
  readonly lastInteractionAtMs: number;
  /** The last command's name as CLIENT LIST prints it ("client|list"), "NULL" before the first. */
  readonly lastCommandName: string;
  /** Log position of the last write of this connection that was applied, 0 before the first: what WAIT waits for. */
  readonly lastWriteIndex: number;
  /** What it has begun with MULTI, and the keys it watches. */
  readonly transaction: TransactionView;
  /** The command that it waits in changes users: it hears the answer also when the change ends its connection. */
  changesUsers: boolean;
  /** Waits for what may never come (WAIT, BLPOP), or for the end of a pause. */
  readonly isBlocked: boolean;
  /** CLIENT UNBLOCK: `done(false)` when it does not wait, or for something that has no timeout. */
  readonly unblock: Unblock;
  /** Bytes received and not run yet. */
  queryBufferBytes(): number;
  /** Bytes of replies the client has not taken yet. */
  outputBufferBytes(): number;
  /**
   * Sends what the client has not asked for (MONITOR's lines): `message` is whole RESP of its protocol and does not change
   * any more, so that many clients can share it. It comes between two answers, never within one, whether replies are on or
   * off, and counts among those that wait (client-output-buffer-limit). `isFirst`: it is on its way before anybody is answered
   * from now on.
   */
  push(message: Uint8Array, isFirst?: boolean): void;
  /**
   * The same of a message to all who listen, which is `memory[start, end)`. It is on its way when all that has come by now was
   * taken in, together with what the client hears until then: in one piece where one message stands behind the other.
   */
  hear(memory: Buffer, start: number, end: number): void;
  /** What it has subscribed to; null: nothing. Set by who keeps the subscriptions. */
  subscriptions: ClientSubscriptions | null;
  /** CLIENT TRACKING; null: off. Set by who tracks. */
  tracking: ClientTracking | null;
  /** The most that it has ever been the receiver of, for itself or by REDIRECT. Set by who tracks. */
  toldOf: "nothing" | "keys" | "prefixes";
  /** Ends the connection, after what is already written when `afterReply`. */
  close(afterReply: boolean): void;
  /** The client has proved to be `user` (security/authorization/login.ts). */
  logIn(user: User, users: UserTable): void;
  /** As a new connection (RESET): whom its certificate names, or nobody. */
  logOut(users: UserTable): void;
}
