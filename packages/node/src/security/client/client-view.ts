import type { User, UserTable } from "@ferrite/acl";
import type { ClientTls } from "../../platform/tls/client-tls.ts";
import type {
  Consistency,
  ConsistencyChoice,
} from "../../engine/commands/arguments/consistency-levels.ts";
import type { SubscriptionKind } from "../../engine/commands/views/pubsub-view.ts";

/** The names of each kind, in subscription order. */
export type ClientSubscriptions = Readonly<
  Record<SubscriptionKind, Iterable<string> & { readonly size: number }>
>;

/** A client's invalidation settings for client-side caching (CLIENT TRACKING). */
export interface TrackingMode {
  /** BCAST: the client receives invalidations for every key with one of its prefixes, read or not. */
  readonly isBroadcast: boolean;
  /** OPTIN: only reads after CLIENT CACHING YES are tracked. */
  readonly isOptIn: boolean;
  /** OPTOUT: all reads are tracked, except after CLIENT CACHING NO. */
  readonly isOptOut: boolean;
  /** NOLOOP: the client receives no invalidations for its own writes. */
  readonly isNoLoop: boolean;
  /** The ID of the client that receives the invalidations instead, or 0. */
  readonly redirectsTo: number;
}

export interface ClientTracking extends TrackingMode {
  /** Sorted, and empty without `isBroadcast`. */
  readonly prefixes: readonly string[];
  /** Set by CLIENT CACHING, for the next command only. */
  isCachingGiven: boolean;
  /** The redirect's target has disconnected. */
  isRedirectBroken: boolean;
}

/** What INFO and ROLE report on a Sentinel port. */
export interface SentinelView {
  readonly masterName: string;
  /** The value of INFO's `master0` field. */
  masterSummary(): string;
}

/** A client's MULTI queue and watched keys. */
export interface TransactionView {
  /** -1 outside a transaction. */
  readonly queuedCommands: number;
  readonly queuedBytes: number;
  readonly watchedKeyCount: number;
  /** Whether a watched key has changed, so that the next transaction will not run. */
  readonly hasWatchedKeyChanged: boolean;
  /** Watches a key, whose bytes are copied. Returns an error text if that exceeds a limit, or null. */
  watch(key: Uint8Array, database: number): string | null;
  unwatch(): void;
  /** Discards the queue and the watched keys (RESET). */
  discard(): void;
}

/** Whether a client connected from this machine, and how. */
export type ClientOrigin = "loopback" | "unix" | "remote";

/** Unblocks a client as a timeout would, or with an error. `done` receives false if the client had already got its data. */
export type Unblock = (how: "timeout" | "error", done: (hasEnded: boolean) => void) => void;

/** For a blocked client that CLIENT UNBLOCK cannot release. */
export const staysBlocked: Unblock = (_how, done) => done(false);

/** A Sentinel port has its own channels. The methods are those of PubSub. */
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
  /** Null for a plaintext connection. */
  readonly tls: ClientTls | null;
  /** The Sentinel port that the client is connected to; null on a data port. */
  readonly sentinel: SentinelPort | null;
  name: string;
  libraryName: string;
  libraryVersion: string;
  /** The authenticated user's name as a byte string, or null before AUTH. */
  readonly user: string | null;
  protocol: 2 | 3;
  readonly consistency: Consistency;
  /** The staleness bound of `bounded` reads. */
  readonly readBoundMs: number;
  /** With null, the connection follows the node's default again. */
  chooseConsistency(choice: ConsistencyChoice | null): void;
  /** The database chosen with SELECT. */
  database: number;
  noEvict: boolean;
  /** Null until the connection uses HIMPORT. */
  fieldSets: FieldSets | null;
  noTouch: boolean;
  /** These three count from the start of the connection. */
  readonly receivedBytes: number;
  readonly sentBytes: number;
  readonly commandCount: number;
  /** Whether the client has run MONITOR. */
  isMonitor: boolean;
  /** Whether the client receives the replication stream. */
  isReplica: boolean;
  /** The connection is closed, or will be after its pending replies. */
  readonly isClosing: boolean;
  /**
   * Set by CLIENT REPLY. "skipNext" drops the next command's reply and then reverts to "on". The connection ensures
   * that the command that set the mode does not count as that command.
   */
  replyMode: "on" | "off" | "skipNext";
  /** When the client last sent or received bytes. */
  readonly lastInteractionAtMs: number;
  /** The last command's name as CLIENT LIST prints it ("client|list"), "NULL" before the first. */
  readonly lastCommandName: string;
  /** The log index of this connection's last applied write, or 0. WAIT waits for this index. */
  readonly lastWriteIndex: number;
  /** The client's MULTI queue and watched keys. */
  readonly transaction: TransactionView;
  /** The pending command changes users. The client receives its reply even if the change closes its connection. */
  changesUsers: boolean;
  /** Whether the client waits in a blocking command (WAIT, BLPOP), or for the end of CLIENT PAUSE. */
  readonly isBlocked: boolean;
  /** For CLIENT UNBLOCK. Calls `done(false)` if the client is not blocked, or its wait has no timeout. */
  readonly unblock: Unblock;
  /** The bytes of requests that were received but have not run yet. */
  queryBufferBytes(): number;
  /** The bytes of replies that are still waiting to be sent. */
  outputBufferBytes(): number;
  /**
   * Sends an unsolicited message, such as a MONITOR line. `message` must be complete RESP in the client's protocol, and
   * immutable so that clients can share it. It is sent between replies, even if replies are off, and counts towards
   * `client-output-buffer-limit`. With `isFirst`, it is sent before any later reply to any client.
   */
  push(message: Uint8Array, isFirst?: boolean): void;
  /**
   * Like `push`, for the published message `memory[start, end)`. It is sent once the input received so far has been
   * processed, together with the client's other messages. Messages that are adjacent in memory are sent as one chunk.
   */
  observe(memory: Buffer, start: number, end: number): void;
  /** Null without subscriptions. The pub/sub code sets it. */
  subscriptions: ClientSubscriptions | null;
  /** Null while CLIENT TRACKING is off. The tracking code sets it. */
  tracking: ClientTracking | null;
  /**
   * The broadest kind of invalidation that the client has ever been the target of, directly or by REDIRECT. The
   * tracking code sets it.
   */
  notifiedOf: "nothing" | "keys" | "prefixes";
  /** Closes the connection. With `afterReply`, pending replies are sent first. */
  close(afterReply: boolean): void;
  /** Marks the client as authenticated as `user` (security/authorization/login.ts). */
  logIn(user: User, users: UserTable): void;
  /** For RESET: reverts to the identity of a new connection, which is the certificate's user, if any. */
  logOut(users: UserTable): void;
}

/** The field sets of HIMPORT, by name. */
export interface FieldSets {
  readonly prepared: Map<string, Buffer>;
  bytes: number;
  /** What the open transaction prepares or discards. Its writes need that before it runs. */
  readonly queued: Map<string, Buffer | undefined>;
}
