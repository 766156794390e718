/**
 * Sends a request to all other nodes and collects their replies. It does not wait for a node that is disconnected or
 * stalled.
 */
import type { NodeId } from "@ferrite/raft";
import type { MessageWord } from "../../cluster/replica/transport.ts";
import { ReleasingMap } from "../../engine/state-machine/releasing-map.ts";
import { PEER_REPLY_BYTES_PER_MS, PEER_REPLY_MS_MAX } from "./limits.ts";
import { GLOB_BYTES_MAX } from "@ferrite/acl";
import { NameSet } from "../../engine/commands/registry/name-map.ts";
import type { SubscriptionKind } from "../../engine/commands/views/pubsub-view.ts";
import { KINDS, type Subscriptions } from "./subscriptions.ts";
import type { PubSubRelay } from "../../cluster/replica/peers/pubsub-relay.ts";
import { addCounts } from "./message-batch.ts";

/** The transport of messages to other nodes. */
export type PubSubTransport = Pick<
  PubSubRelay,
  | "incarnation"
  | "receiver"
  | "peers"
  | "nodeId"
  | "monotonicMs"
  | "others"
  | "leads"
  | "subscribers"
  | "writeSubscribers"
  | "send"
  | "flush"
  | "soon"
  | "appliedIndex"
  | "reachedIndex"
  | "catchUp"
>;

/** A transport without peers. */
export function relayWithoutPeers(): PubSubTransport {
  return {
    incarnation: 0,
    receiver: null,
    peers: () => [],
    nodeId: "",
    monotonicMs: () => 0,
    others: () => [],
    leads: () => false,
    subscribers: () => null,
    writeSubscribers: (_words, done) => done("ERR this server has no log"),
    send: () => false,
    flush: () => undefined,
    soon: (run) => run(),
    appliedIndex: () => 0,
    reachedIndex: () => 0,
    catchUp: (done) => done(true),
  };
}

const HEAD: Buffer = Buffer.of(2, 255);

export interface Peer {
  /** The node's ID in this shard, and its name in another. */
  readonly name: string;
  /** Null for this node's own shard. */
  readonly shardId: number | null;
}

/** The nodes of this shard, or those of all others. */
export interface PeerGroup {
  readonly questions: PeerQuestions;
  /** All of them, connected or not. */
  peers(): readonly Peer[];
}

export interface NodeRequest {
  readonly name: string;
  readonly body: unknown;
  readonly to: readonly Peer[];
  /** See Question. */
  readonly timeoutMs?: number;
  /** `body` is undefined if the node does not know the request. */
  answered(peer: Peer, body: unknown): void;
  /** Gets the nodes that have not replied in time. It may be called synchronously. */
  over(silent: readonly Peer[]): void;
}

type Handler = (body: unknown, reply: (body: unknown) => void, isOfOwnShard: boolean) => void;

/**
 * Requests to all other nodes of the cluster, in this shard and the others. A request is `2 | 255 | [name, body]` and its reply is a body,
 * both as JSON. Within a shard it travels as a subscription query.
 */
export class NodeRequests {
  /** Called when the link to a member of this shard breaks. */
  onDisconnected: (peer: Peer) => void = () => undefined;
  readonly #groups: readonly PeerGroup[];
  readonly #handlers = new Map<string, Handler>();

  constructor(groups: readonly PeerGroup[]) {
    this.#groups = groups;
  }

  peers(): readonly Peer[] {
    return this.#groups.flatMap((group) => group.peers());
  }

  /** The handler must validate the body. */
  serve(name: string, handler: (body: unknown, isOfOwnShard: boolean) => unknown): void {
    this.serveLater(name, (body, reply, isOfOwnShard) => reply(handler(body, isOfOwnShard)));
  }

  /** Like `serve`, for a handler that may have to wait. It replies once. */
  serveLater(name: string, handler: Handler): void {
    this.#handlers.set(name, handler);
  }

  ask(request: NodeRequest): void {
    const bytes = Buffer.concat([HEAD, Buffer.from(JSON.stringify([request.name, request.body]))]);
    const silent = new Map(request.to.map((peer) => [peer.name, peer]));
    let open = this.#groups.length;
    for (const { questions } of this.#groups) {
      questions.ask({
        kind: "subscriptionsAsk",
        bytes,
        timeoutMs: request.timeoutMs,
        isFor: (name) => silent.has(name),
        answered: (reply, name) => {
          request.answered(silent.get(name)!, parsed(reply));
          silent.delete(name);
        },
        over: () => {
          if (--open === 0) request.over([...silent.values()]);
        },
      });
    }
  }

  /** Returns false, without a reply, if these bytes are no such request. */
  answer(bytes: Buffer, isOfOwnShard: boolean, reply: (bytes: Buffer) => void): boolean {
    if (!HEAD.equals(bytes.subarray(0, HEAD.length))) return false;
    const request = parsed(bytes.subarray(HEAD.length));
    const handler = Array.isArray(request) ? this.#handlers.get(request[0] as string) : undefined;
    const encode = (body: unknown): void => reply(Buffer.from(JSON.stringify(body ?? null)));
    if (handler === undefined) reply(Buffer.alloc(0));
    else handler((request as unknown[])[1], encode, isOfOwnShard);
    return true;
  }
}

/** Returns undefined for anything but JSON, such as the empty reply to an unknown request. */
function parsed(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString());
  } catch {
    return undefined;
  }
}

const ASKS_NAMES = 0;
const ASKS_COUNTS = 1;
const HEAD_BYTES = 2;
const NUMBER_BYTES = 4;

/**
 * Queries the subscriptions of all nodes, for PUBSUB.
 *
 *   request   0 | kind u8 | names: one pattern or none      asks for the subscribed names
 *             1 | kind u8 | names                           asks for the subscriber count of each
 *   reply     names, or one count u32 per name
 *   names     (length u32 | bytes), repeated
 */
export class SubscriptionQuery {
  readonly #subscriptions: Subscriptions;
  readonly #questions: PeerQuestions;

  constructor(subscriptions: Subscriptions, questions: PeerQuestions) {
    this.#subscriptions = subscriptions;
    this.#questions = questions;
  }

  names(
    kind: SubscriptionKind,
    pattern: string | null,
    done: (names: readonly string[]) => void,
  ): void {
    const found = new NameSet(this.#subscriptions.names(kind, pattern));
    const head = Buffer.from([ASKS_NAMES, KINDS.indexOf(kind)]);
    this.#questions.ask({
      kind: "subscriptionsAsk",
      bytes: Buffer.concat([head, ...(pattern === null ? [] : writeNames([pattern]))]),
      answered: (bytes) => {
        for (const name of readNames(bytes, 0)) found.add(name);
      },
      over: () => done([...found]),
    });
  }

  counts(
    kind: SubscriptionKind,
    names: readonly string[],
    done: (counts: readonly number[]) => void,
  ): void {
    const counts = names.map((name) => this.#subscriptions.count(kind, name));
    const head = Buffer.from([ASKS_COUNTS, KINDS.indexOf(kind)]);
    this.#questions.ask({
      kind: "subscriptionsAsk",
      bytes: Buffer.concat([head, ...writeNames(names)]),
      answered: (bytes) => addCounts(counts, bytes),
      over: () => done(counts),
    });
  }

  /** Replies to another node's request; empty if it is invalid. */
  answer(question: Buffer): Buffer {
    const kind = KINDS[question[1]];
    if (question.length < HEAD_BYTES || kind === undefined) return Buffer.alloc(0);
    const names = readNames(question, HEAD_BYTES);
    if (question[0] === ASKS_COUNTS) {
      const counts = names.map((name) => this.#subscriptions.count(kind, name));
      return Buffer.concat(counts.map(number));
    }
    // Another version may allow longer patterns than this one.
    const [pattern = null] = names;
    if (pattern !== null && pattern.length > GLOB_BYTES_MAX) return Buffer.alloc(0);
    return Buffer.concat(writeNames(this.#subscriptions.names(kind, pattern)));
  }
}

function writeNames(names: readonly string[]): Buffer[] {
  return names.flatMap((name) => [number(name.length), Buffer.from(name, "latin1")]);
}

function number(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(NUMBER_BYTES);
  bytes.writeUInt32LE(value);
  return bytes;
}

/** Parsing stops at a truncated name. */
function readNames(bytes: Buffer, from: number): readonly string[] {
  const names: string[] = [];
  let at = from;
  while (at + NUMBER_BYTES <= bytes.length) {
    const start = at + NUMBER_BYTES;
    const end = start + bytes.readUInt32LE(at);
    if (end > bytes.length) break;
    names.push(bytes.toString("latin1", start, end));
    at = end;
  }
  return names;
}

export interface Question {
  readonly kind: "messages" | "subscriptionsAsk";
  readonly bytes: Uint8Array;
  /** Replaces the default timeout. The question then also waits for peers that have missed an earlier deadline. */
  readonly timeoutMs?: number | undefined;
  /** Selects the peers to ask. Defaults to all. */
  isFor?(peer: NodeId): boolean;
  /** Called at most once per peer, with its reply. */
  answered(bytes: Buffer, from: NodeId): void;
  /** Called once when no reply is outstanding, possibly synchronously. */
  over(): void;
}

interface OpenQuestion {
  readonly question: Question;
  readonly waitsFor: Set<NodeId>;
  readonly endsAtMs: number;
}

export class PeerQuestions {
  readonly #post: PubSubTransport;
  readonly #nowMs: () => number;
  readonly #open = new ReleasingMap<number, OpenQuestion>();
  /** Peers that missed a deadline and have not replied since. They get requests, but are not waited for. */
  readonly #mute = new Set<NodeId>();
  #lastId = 0;

  constructor(post: PubSubTransport, nowMs: () => number) {
    this.#post = post;
    this.#nowMs = nowMs;
  }

  ask(question: Question): void {
    const { kind, bytes, timeoutMs } = question;
    const requestId = ++this.#lastId;
    const waitsFor = new Set<NodeId>();
    for (const peer of this.#post.peers()) {
      if (question.isFor?.(peer) === false) continue;
      const isSent = this.#post.send(peer, { kind, requestId, bytes });
      if (isSent && (timeoutMs !== undefined || !this.#mute.has(peer))) waitsFor.add(peer);
    }
    this.#post.flush();
    const endsAtMs =
      this.#nowMs() + (timeoutMs ?? PEER_REPLY_MS_MAX) + bytes.length / PEER_REPLY_BYTES_PER_MS;
    if (waitsFor.size === 0) question.over();
    else this.#open.set(requestId, { question, waitsFor, endsAtMs });
  }

  answered(from: NodeId, { requestId, bytes }: MessageWord): void {
    this.#mute.delete(from);
    const open = this.#open.get(requestId);
    if (open?.waitsFor.has(from) !== true) return;
    open.question.answered(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), from);
    this.#waitNoMore(requestId, open, from);
  }

  disconnected(peer: NodeId): void {
    this.#mute.delete(peer);
    for (const [requestId, open] of this.#open) this.#waitNoMore(requestId, open, peer);
  }

  /** The request has failed, so the node is not waited for until it replies to another. */
  failed(peer: NodeId, requestId: number): void {
    this.#mute.add(peer);
    const open = this.#open.get(requestId);
    if (open !== undefined) this.#waitNoMore(requestId, open, peer);
  }

  /** Call periodically to enforce the deadlines. */
  giveUpLate(): void {
    const nowMs = this.#nowMs();
    for (const [requestId, open] of this.#open) {
      if (nowMs < open.endsAtMs) continue;
      for (const peer of open.waitsFor) {
        this.#mute.add(peer);
        this.#waitNoMore(requestId, open, peer);
      }
    }
  }

  #waitNoMore(requestId: number, { question, waitsFor }: OpenQuestion, peer: NodeId): void {
    if (!waitsFor.delete(peer) || waitsFor.size > 0) return;
    this.#open.delete(requestId);
    question.over();
  }
}
