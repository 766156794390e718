/**
 * Detects that this node has missed messages of other nodes, so that its subscribers can be disconnected. Each run of a node counts what it
 * publishes, and so does the log of each shard. A gap shows in one of three ways:
 *
 *   1. A batch starts at a later position than the previous one ended.
 *   2. The publisher, or a node that heard it, reports a position that does not arrive here. This covers the last messages of a dead node.
 *   3. So many nodes of a shard are gone that no witness may be left.
 *
 * Positions carry the age of the last message, so a client that subscribed after it is not affected. No clocks are compared.
 */
import { z } from "zod";
import * as limits from "./limits.ts";
import { LOG_INCARNATION, readHead, readOrigin, type BatchOrigin } from "./message-batch.ts";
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

/** The messages of one kind from one run of a node, or from the log of another shard. */
interface Stream {
  readonly run: string;
  readonly kind: (typeof KINDS)[number];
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
  /** The feature level was below 13, so the node alone had to send the messages of its clients' scripts. */
  readonly sendsLogged: boolean;
}

export interface GapWatchPorts {
  readonly post: Pick<PubSubTransport, "nodeId" | "incarnation" | "monotonicMs" | "catchUp">;
  readonly requests: NodeRequests;
  clusterId(): string;
  /** See the rule of that name. */
  deliversInApply(): boolean;
  hasSubscribers(): boolean;
  /** Whether `missed` would close a client for a message of PUBLISH. */
  wouldMiss(atMs: number): boolean;
  /** Clients that had subscribed by this time may have missed a message. */
  missed(kind: MessageKind, atMs: number): void;
}

export class GapWatch {
  readonly #ports: GapWatchPorts;
  /** What this node has published, in the order of KINDS. */
  readonly #own = KINDS.map(() => ({ count: 0, atMs: 0 }));
  /** The last message of PUBLISH in this shard's log. */
  #logged: Mark = { count: 0, atMs: 0 };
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

  /** Call before a batch is delivered. Returns how many of its first messages must be left out. */
  arrived(batch: Buffer, isOfOwnShard: boolean): number {
    const head = readHead(batch);
    const { origin, counts } = readOrigin(batch);
    if (head === null || origin === null || counts[0] + counts[1] === 0) return 0;
    const nowMs = this.#ports.post.monotonicMs();
    const isOfLog = head.incarnation === LOG_INCARNATION;
    let known = 0;
    // SPUBLISH stays within its shard.
    for (let index = 0; index < (isOfOwnShard ? KINDS.length : 1); index++) {
      const stream = this.#stream(`${origin.nodeId}/${head.incarnation}`, KINDS[index]);
      const { count, ageMs } = origin.before[index];
      const beforeAtMs = nowMs - ageMs * AGE_SHARE;
      const end = { count: count + counts[index], atMs: counts[index] > 0 ? nowMs : beforeAtMs };
      if (isOfLog && count > stream.count && this.#ports.wouldMiss(beforeAtMs)) {
        // Every node of that shard sends the log's messages, so another one will probably send them without the gap.
        awaitMark(stream, end);
        return Infinity;
      }
      if (count > stream.count) this.#ports.missed(stream.kind, beforeAtMs);
      else if (isOfLog) known = stream.count - count;
      if (end.count <= stream.count) continue;
      stream.count = end.count;
      stream.heard = end;
    }
    return known;
  }

  /** Notes that this shard's log has published its message `number`, and returns the origin of a batch that begins with it. */
  logged(number: number): BatchOrigin {
    const nowMs = this.#ports.post.monotonicMs();
    const before = { count: number - 1, ageMs: nowMs - this.#logged.atMs };
    this.#logged = { count: number, atMs: nowMs };
    return { nodeId: this.#ports.clusterId(), before: [before, { count: 0, ageMs: 0 }] };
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
        this.#contacts.set(peer.name, this.#newContact(incarnation, poll));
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
    return this.#contacts.getOrInsert(name, this.#newContact(null, poll));
  }

  #newContact(incarnation: number | null, heardPoll: number): Contact {
    return { incarnation, heardPoll, isGone: false, sendsLogged: !this.#ports.deliversInApply() };
  }

  #ownLog(): string {
    return `${this.#ports.clusterId()}/${LOG_INCARNATION}`;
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
    if (isOnlyNode || wentWithAnother || contact.sendsLogged)
      this.#ports.missed(shardId === null ? "any" : "plain", Infinity);
  }

  #awaitReported({ positions }: Report, isWitness: boolean): void {
    const { post } = this.#ports;
    const nowMs = post.monotonicMs();
    for (const [run, kind, count, ageMs] of positions) {
      if (run.startsWith(`${post.nodeId}/`) || run === this.#ownLog()) continue;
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
    const add = (run: string, kind: Stream["kind"], { count, atMs }: Mark): void => {
      if (count === 0 || (kind === "shard" && !isOfOwnShard)) return;
      positions.push([run, kind, count, nowMs - atMs]);
    };
    for (const [index, own] of this.#own.entries())
      add(`${nodeId}/${incarnation}`, KINDS[index], own);
    if (!isOfOwnShard) add(this.#ownLog(), "plain", this.#logged);
    for (const { run, kind, heard } of this.#streams.values()) {
      if (heard !== null && nowMs - heard.atMs < limits.POSITION_REPORT_MS) add(run, kind, heard);
    }
    return { incarnation, positions };
  }

  #stream(run: string, kind: Stream["kind"]): Stream {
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
