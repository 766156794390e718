/**
 * Detects that this node has missed messages of other nodes, so that its subscribers can be disconnected. Each run of a node counts what it
 * publishes. A gap shows in one of four ways:
 *
 *   1. A batch starts at a later position than the previous one ended.
 *   2. The publisher, or a node that heard it, reports a position that does not arrive here. This covers the last messages of a dead node.
 *   3. The log has a script or transaction that published, and no batch follows it.
 *   4. So many nodes of a shard are gone that no witness may be left.
 *
 * Positions carry the age of the last message, so a client that subscribed after it is not affected. No clocks are compared.
 */
import { z } from "zod";
import * as limits from "./limits.ts";
import { readHead, readOrigin, type BatchOrigin } from "./message-batch.ts";
import type { NodeRequests, Peer, PubSubTransport } from "./peer-questions.ts";

/** The messages of PUBLISH, of SPUBLISH, or of either. */
export type MessageKind = "plain" | "shard" | "any";

const KINDS = ["plain", "shard"] as const;
const REQUEST = "positions";
const ANNOUNCEMENT = "published";
/** Clocks may differ in rate by a tenth, so an age that another node has measured is shortened by that much. */
const AGE_SHARE = 0.9;

const reportSchema = z.object({
  incarnation: z.number(),
  positions: z.array(z.tuple([z.string(), z.enum(KINDS), z.number(), z.number()])),
});
type Report = z.infer<typeof reportSchema>;

/** A position, and a time on this node's clock that is not before its last message. */
interface Mark {
  readonly count: number;
  readonly atMs: number;
}

/** The messages of one kind from one run of a publisher. For kind "any", the log indexes that its batches have reached. */
interface Stream {
  readonly run: string;
  readonly kind: MessageKind;
  /** Everything up to here has arrived or has been reported as missed. */
  count: number;
  /** The last position that a batch or an announcement has shown, which this node reports as a witness. */
  heard: Mark | null;
  /** The oldest and the newest position that are known to exist but have not arrived. */
  awaited: { oldest: number; newest: Mark; ticksLeft: number } | null;
}

interface Contact {
  incarnation: number | null;
  /** The last poll to which the node replied. */
  heardPoll: number;
  isGone: boolean;
}

export interface GapWatchPorts {
  readonly post: Pick<PubSubTransport, "nodeId" | "incarnation" | "monotonicMs" | "catchUp">;
  readonly requests: NodeRequests;
  hasSubscribers(): boolean;
  /** Clients that had subscribed by this time may have missed a message. */
  missed(kind: MessageKind, atMs: number): void;
}

export class GapWatch {
  readonly #ports: GapWatchPorts;
  /** What this node has published, in the order of KINDS. */
  readonly #own = KINDS.map(() => ({ count: 0, atMs: 0 }));
  readonly #streams = new Map<string, Stream>();
  readonly #contacts = new Map<string, Contact>();
  /** By shard, the poll in which a node was last found to be gone. */
  readonly #goneInPoll = new Map<number | null, number>();
  /** The callbacks of `findWitness` that wait for the next attempt. Null while none is in progress. */
  #lackWitness: ((isFound: boolean) => void)[] | null = null;
  #ticks = 0;
  #polls = 0;

  constructor(ports: GapWatchPorts) {
    this.#ports = ports;
    ports.requests.serve(REQUEST, (_body, isOfOwnShard) => this.#report(isOfOwnShard));
    ports.requests.serve(ANNOUNCEMENT, (body) => {
      const report = reportSchema.safeParse(body).data;
      if (report !== undefined) this.#awaitReported(report, true);
    });
  }

  /**
   * For a message that no other node has confirmed. If this node died now, nothing would show that it existed. So this waits until a quorum
   * is reachable, and sends the position to the shard's nodes.
   */
  findWitness(done: (isFound: boolean) => void): void {
    if (this.#lackWitness === null) this.#announce([done]);
    else this.#lackWitness.push(done);
  }

  #announce(waiting: readonly ((isFound: boolean) => void)[]): void {
    const { post, requests } = this.#ports;
    this.#lackWitness = [];
    post.catchUp((isFound) => {
      const over = (): void => {
        const later = this.#lackWitness!;
        this.#lackWitness = null;
        for (const done of waiting) done(isFound);
        if (!isFound) for (const done of later) done(false);
        else if (later.length > 0) this.#announce(later);
      };
      if (!isFound) return over();
      const to = requests.peers().filter(({ shardId }) => shardId === null);
      const body = this.#report(true);
      return requests.ask({ name: ANNOUNCEMENT, body, to, answered: () => undefined, over });
    });
  }

  /** Counts a message of this node, whether or not it reaches any other. */
  published(isShard: boolean): void {
    const own = this.#own[isShard ? 1 : 0];
    own.count++;
    own.atMs = this.#ports.post.monotonicMs();
  }

  origin(): BatchOrigin {
    const { post } = this.#ports;
    const nowMs = post.monotonicMs();
    const before = this.#own.map(({ count, atMs }) => ({ count, ageMs: nowMs - atMs }));
    return { nodeId: post.nodeId, before };
  }

  /** Call before a batch is delivered. `member` is its sender, or null if that is in another shard. */
  arrived(batch: Buffer, member: string | null): void {
    const head = readHead(batch);
    const { origin, counts } = readOrigin(batch);
    if (head === null || counts[0] + counts[1] === 0) return;
    if (member !== null) {
      const log = this.#stream(member, "any");
      log.count = Math.max(log.count, head.afterIndex);
    }
    if (origin === null) return;
    const nowMs = this.#ports.post.monotonicMs();
    // SPUBLISH stays within its shard.
    for (let index = 0; index < (member === null ? 1 : KINDS.length); index++) {
      const stream = this.#stream(`${origin.nodeId}/${head.incarnation}`, KINDS[index]);
      const { count, ageMs } = origin.before[index];
      const beforeAtMs = nowMs - ageMs * AGE_SHARE;
      if (count > stream.count) this.#ports.missed(stream.kind, beforeAtMs);
      if (count + counts[index] <= stream.count) continue;
      stream.count = count + counts[index];
      stream.heard = { count: stream.count, atMs: counts[index] > 0 ? nowMs : beforeAtMs };
    }
  }

  /** The entry at `index` has published, and only `member`, which proposed it, sends the message. */
  logged(member: string, index: number): void {
    const atMs = this.#ports.post.monotonicMs();
    awaitMark(this.#stream(member, "any"), { count: index, atMs });
  }

  tick(): void {
    for (const stream of this.#streams.values()) this.#checkAwaited(stream);
    if (!this.#ports.hasSubscribers()) this.#contacts.clear();
    else if (this.#ticks++ % limits.POSITION_POLL_TICKS === 0) this.#poll();
  }

  #checkAwaited(stream: Stream): void {
    const { awaited } = stream;
    if (awaited === null || --awaited.ticksLeft > 0) return;
    stream.awaited = null;
    if (stream.count >= awaited.oldest) return awaitMark(stream, awaited.newest);
    stream.count = awaited.newest.count;
    this.#ports.missed(stream.kind, awaited.newest.atMs);
  }

  #poll(): void {
    const { requests } = this.#ports;
    const poll = ++this.#polls;
    const to = requests.peers();
    if (to.length === 0) return;
    requests.ask({
      name: REQUEST,
      body: null,
      to,
      answered: (peer, body) => {
        const report = reportSchema.safeParse(body).data;
        const contact = this.#contact(peer, poll);
        const incarnation = report?.incarnation ?? null;
        const hasRestarted = contact.incarnation !== null && contact.incarnation !== incarnation;
        if (hasRestarted) this.#gone(peer, contact, to);
        this.#contacts.set(peer.name, { incarnation, heardPoll: poll, isGone: false });
        if (report !== undefined) this.#awaitReported(report, false);
      },
      over: (silent) => {
        for (const peer of silent) {
          const contact = this.#contact(peer, poll);
          if (poll - contact.heardPoll >= limits.SILENT_POLLS_MAX) this.#gone(peer, contact, to);
        }
      },
    });
  }

  #contact({ name }: Peer, poll: number): Contact {
    return this.#contacts.getOrInsert(name, { incarnation: null, heardPoll: poll, isGone: false });
  }

  /**
   * PUBLISH is acknowledged once another node of its shard has the message. If that witness may have gone too before this node could ask
   * it, nothing shows what was published.
   */
  #gone({ shardId }: Peer, contact: Contact, peers: readonly Peer[]): void {
    if (contact.isGone) return;
    contact.isGone = true;
    const isOnlyNode =
      shardId !== null && peers.filter((peer) => peer.shardId === shardId).length === 1;
    const wentWithAnother = (this.#goneInPoll.get(shardId) ?? 0) > contact.heardPoll;
    this.#goneInPoll.set(shardId, this.#polls);
    if (isOnlyNode || wentWithAnother)
      this.#ports.missed(shardId === null ? "any" : "plain", Infinity);
  }

  #awaitReported({ positions }: Report, isWitness: boolean): void {
    const { post } = this.#ports;
    const nowMs = post.monotonicMs();
    for (const [run, kind, count, ageMs] of positions) {
      if (run.startsWith(`${post.nodeId}/`)) continue;
      const stream = this.#stream(run, kind);
      const mark = { count, atMs: nowMs - ageMs * AGE_SHARE };
      awaitMark(stream, mark);
      if (isWitness && count > (stream.heard?.count ?? 0)) stream.heard = mark;
    }
  }

  #report(isOfOwnShard: boolean): Report {
    const { nodeId, incarnation, monotonicMs } = this.#ports.post;
    const nowMs = monotonicMs();
    const positions: Report["positions"] = [];
    const add = (run: string, kind: MessageKind, { count, atMs }: Mark): void => {
      if (count === 0 || kind === "any" || (kind === "shard" && !isOfOwnShard)) return;
      positions.push([run, kind, count, nowMs - atMs]);
    };
    for (const [index, own] of this.#own.entries())
      add(`${nodeId}/${incarnation}`, KINDS[index], own);
    for (const { run, kind, heard } of this.#streams.values()) {
      if (heard !== null && nowMs - heard.atMs < limits.POSITION_REPORT_MS) add(run, kind, heard);
    }
    return { incarnation, positions };
  }

  #stream(run: string, kind: MessageKind): Stream {
    const key = `${kind} ${run}`;
    let stream = this.#streams.get(key);
    if (stream === undefined) {
      if (this.#streams.size === limits.POSITIONS_MAX)
        this.#streams.delete(this.#streams.keys().next().value!);
      stream = { run, kind, count: 0, heard: null, awaited: null };
      this.#streams.set(key, stream);
    }
    return stream;
  }
}

function awaitMark(stream: Stream, mark: Mark): void {
  if (mark.count <= stream.count) return;
  stream.awaited ??= { oldest: mark.count, newest: mark, ticksLeft: limits.MESSAGE_GRACE_TICKS };
  if (mark.count > stream.awaited.newest.count) stream.awaited.newest = mark;
}
