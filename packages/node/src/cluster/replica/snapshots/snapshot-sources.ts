/**
 * Offloads snapshot transfers from the leader to a follower that has a recent enough snapshot.
 *
 *    leader ── snapshotAsk ──▶ source      "can you serve node c a snapshot at index 900 or later? Take one if needed"
 *           ◀─ snapshotOffer ─             "being taken, at 940"; when asked again: "940, 3 MiB"
 *    leader ── chunkNotice ──▶ receiver    each chunk without its data, which the receiver fetches from the source
 *           ◀─ snapshotResponse            (snapshot-fetcher.ts, snapshot-server.ts) and acknowledges as usual
 *
 * After the offer, the Raft core runs the transfer as it would for the leader's own snapshot. A receiver accepts only chunks that its
 * leader has announced. If no follower can serve one, or the transfer stalls, the leader sends its own.
 */
import type { Index, NodeId, RaftCoreApi, SnapshotMeta, SnapshotSource } from "@ferrite/raft";
import type { DelegatedChunk, PeerPayload } from "../transport.ts";

/** The `_TIMEOUTS` constants are in election timeouts. A follower that does not reply within this time counts as having no snapshot. */
const ANSWER_TIMEOUTS = 2;
/** The interval for polling a follower that is taking a snapshot. */
const ASK_AGAIN_TIMEOUTS = 0.2;
/** How long a follower may take to write a snapshot. */
const TAKING_TIMEOUTS = 60;
/** A transfer without progress for this long switches to another source. */
const STALL_ELECTION_TIMEOUTS = 8;
/** A receiver is silent while it loads the complete snapshot, so it gets extra time at 20 MB/s. */
const RESTORED_BYTES_PER_MS_MIN = 20_000;
/** A gap this long between announcements means that the receiver was unreachable, which does not count against the source. */
const ABSENT_TIMEOUTS = 3;
/** How long a failed source is not used again for the same receiver. */
const AVOIDED_TIMEOUTS = 60;

type Offer = Extract<PeerPayload, { readonly kind: "snapshotOffer" }>;

export interface SnapshotSourcesPorts {
  readonly core: RaftCoreApi;
  readonly electionTimeoutMs: number;
  monotonicMs(): number;
  connected(peer: NodeId): boolean;
  send(to: NodeId, payload: PeerPayload): boolean;
}

/** The receiver, the minimum index, and whether the source may take a new snapshot. */
export type WantedDelegation = Pick<Ask, "to" | "minimumIndex" | "mayTake">;

export interface DelegatedSnapshot {
  readonly meta: SnapshotMeta;
  readonly source: SnapshotSource;
}

type Ask = Extract<PeerPayload, { readonly kind: "snapshotAsk" }>;

interface Question {
  readonly ask: Ask;
  readonly asked: NodeId;
  readonly done: (lent: DelegatedSnapshot | null) => void;
  /** The deadline for taking the snapshot. */
  readonly endMs: number;
  deadlineMs: number;
  /** Infinity while a reply is outstanding. */
  askAgainAtMs: number;
}

interface Delegation {
  readonly source: SnapshotSource;
  readonly index: Index;
  /** All bytes before this offset have been announced at least once. */
  announcedBytes: number;
  /** When `announcedBytes` last grew. It grows only if the receiver acknowledges chunks. */
  movedAtMs: number;
  announcedAtMs: number;
}

export class SnapshotSources {
  readonly #ports: SnapshotSourcesPorts;
  /** By receiver. */
  readonly #questions: Map<NodeId, Question> = new Map();
  readonly #delegations: Map<NodeId, Delegation> = new Map();
  /** The receiver and source pairs that have failed, and until when they are avoided. */
  readonly #avoided: Map<string, number> = new Map();
  #nextRequestId: number;

  constructor(ports: SnapshotSourcesPorts, firstRequestId: number) {
    this.#ports = ports;
    this.#nextRequestId = firstRequestId;
  }

  /**
   * Finds a follower to serve a snapshot. `done` is called once, at the latest on the next `find` for the same receiver, unless this node
   * loses leadership first.
   */
  find(wanted: WantedDelegation, done: (lent: DelegatedSnapshot | null) => void): void {
    const { to } = wanted;
    this.#end(to, null);
    this.#delegations.delete(to);
    const asked = this.#choose(to);
    const ask = { kind: "snapshotAsk", requestId: this.#nextRequestId++, ...wanted } as const;
    if (asked === null || !this.#ports.send(asked, ask)) return done(null);
    const endMs = this.#inTimeouts(TAKING_TIMEOUTS);
    const deadlineMs = this.#inTimeouts(ANSWER_TIMEOUTS);
    this.#questions.set(to, { ask, asked, done, endMs, deadlineMs, askAgainAtMs: Infinity });
  }

  /** Handles a follower's offer. */
  answered(from: NodeId, { requestId, offer }: Offer): void {
    const question = this.#questions.values().find(({ ask }) => ask.requestId === requestId);
    if (question?.asked !== from) return;
    const { asked, ask } = question;
    const { to } = ask;
    if (offer.state === "ready" && this.#canBeFollowed(offer.meta.index, ask)) {
      const { meta, incarnation } = offer;
      const source = { node: asked, incarnation };
      const movedAtMs = this.#ports.monotonicMs();
      const times = { movedAtMs, announcedAtMs: movedAtMs };
      this.#delegations.set(to, { source, index: meta.index, announcedBytes: 0, ...times });
      this.#end(to, { meta, source });
    } else if (offer.state === "beingTaken" && this.#canBeFollowed(offer.index, ask)) {
      question.askAgainAtMs = this.#inTimeouts(ASK_AGAIN_TIMEOUTS);
      question.deadlineMs = Math.min(this.#inTimeouts(ANSWER_TIMEOUTS), question.endMs);
    } else {
      this.#avoid(to, asked);
      this.#end(to, null);
    }
  }

  /**
   * Whether the leader could fall back to its own snapshot if this transfer fails. The receiver ignores a snapshot older than one already
   * offered, so the offered index must be known to be committed. A new leader may need that very receiver to commit it.
   */
  #canBeFollowed(index: Index, { minimumIndex }: Ask): boolean {
    return index >= minimumIndex && index <= this.#ports.core.commitIndex();
  }

  /** Announces a chunk to the receiver. Returns false if the transfer has stalled and the source must be dropped. */
  announce(chunk: DelegatedChunk): boolean {
    const delegation = this.#delegations.get(chunk.to);
    if (delegation !== undefined && isOf(delegation, chunk) && !this.#isMoving(delegation, chunk)) {
      this.#avoid(chunk.to, delegation.source.node);
      this.#delegations.delete(chunk.to);
      return false;
    }
    // A lost notice is repeated later.
    this.#ports.send(chunk.to, { kind: "chunkNotice", chunk });
    return true;
  }

  /** Times out unanswered requests, and polls followers that are taking a snapshot. */
  tick(): void {
    if (this.#questions.size === 0) return;
    const nowMs = this.#ports.monotonicMs();
    for (const [to, question] of this.#questions) {
      if (nowMs >= question.deadlineMs) {
        this.#avoid(to, question.asked);
        this.#end(to, null);
      } else if (nowMs >= question.askAgainAtMs) {
        question.askAgainAtMs = Infinity;
        this.#ports.send(question.asked, question.ask);
      }
    }
  }

  /** The link to `peer` broke. Returns the receivers that need another source. */
  disconnected(peer: NodeId): readonly NodeId[] {
    for (const [to, question] of this.#questions) {
      if (question.asked === peer) this.#end(to, null);
    }
    const left = [...this.#delegations].filter(([, { source }]) => source.node === peer);
    for (const [to] of left) this.#delegations.delete(to);
    return left.map(([to]) => to);
  }

  leaderChanged(): void {
    this.#questions.clear();
    this.#delegations.clear();
    this.#avoided.clear();
  }

  /** Chooses the follower with the fewest receivers, and among those the one with the longest log. */
  #choose(to: NodeId): NodeId | null {
    const ports = this.#ports;
    const nowMs = ports.monotonicMs();
    const followers = ports.core.status().progress;
    for (const receiver of this.#delegations.keys()) {
      if (followers.get(receiver)?.state !== "snapshot") this.#delegations.delete(receiver);
    }
    const sources = [...this.#delegations.values()].map(({ source }) => source.node);
    const receivers = (id: NodeId): number => sources.filter((source) => source === id).length;
    const candidates = [...followers]
      .filter(([id, { state, active }]) => id !== to && state !== "snapshot" && active)
      .filter(([id]) => ports.connected(id) && !this.#isAvoided(to, id, nowMs))
      .toSorted(
        ([a, ofA], [b, ofB]) => receivers(a) - receivers(b) || ofB.matchIndex - ofA.matchIndex,
      );
    return candidates.at(0)?.[0] ?? null;
  }

  #isMoving(delegation: Delegation, { offsetBytes, lengthBytes, meta }: DelegatedChunk): boolean {
    const { electionTimeoutMs } = this.#ports;
    const nowMs = this.#ports.monotonicMs();
    const endBytes = offsetBytes + lengthBytes;
    const wasAbsent = nowMs - delegation.announcedAtMs > ABSENT_TIMEOUTS * electionTimeoutMs;
    if (endBytes > delegation.announcedBytes || wasAbsent) delegation.movedAtMs = nowMs;
    delegation.announcedBytes = Math.max(delegation.announcedBytes, endBytes);
    delegation.announcedAtMs = nowMs;
    const restoringMs =
      delegation.announcedBytes < meta.sizeBytes ? 0 : meta.sizeBytes / RESTORED_BYTES_PER_MS_MIN;
    return (
      nowMs - delegation.movedAtMs <= STALL_ELECTION_TIMEOUTS * electionTimeoutMs + restoringMs
    );
  }

  #avoid(to: NodeId, source: NodeId): void {
    this.#avoided.set(`${to} ${source}`, this.#inTimeouts(AVOIDED_TIMEOUTS));
  }

  #inTimeouts(timeouts: number): number {
    return this.#ports.monotonicMs() + timeouts * this.#ports.electionTimeoutMs;
  }

  #isAvoided(to: NodeId, source: NodeId, nowMs: number): boolean {
    return nowMs < (this.#avoided.get(`${to} ${source}`) ?? -Infinity);
  }

  #end(to: NodeId, lent: DelegatedSnapshot | null): void {
    const question = this.#questions.get(to);
    this.#questions.delete(to);
    question?.done(lent);
  }
}

function isOf(delegation: Delegation, { meta, source }: DelegatedChunk): boolean {
  return (
    delegation.index === meta.index &&
    delegation.source.node === source.node &&
    delegation.source.incarnation === source.incarnation
  );
}
