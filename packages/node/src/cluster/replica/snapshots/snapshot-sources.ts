/**
 * Offloads snapshot transfers from the leader to a follower that has a recent enough snapshot.
 *
 *    leader ── snapshotAsk ──▶ source      "can you serve node c a snapshot at index 900 or later? Take one if needed"
 *           ◀─ snapshotOffer ─             "being taken, at 940"; when asked again: "940, 3 MiB"
 *    leader ── chunkNotice ──▶ receiver    each chunk without its data, which the receiver fetches from the source
 *           ◀─ snapshotResponse            (snapshot-borrower.ts, snapshot-lender.ts) and acknowledges as usual
 *
 * After the offer, the Raft core runs the transfer as it would for the leader's own snapshot. A receiver accepts only chunks that its
 * leader has announced. If no follower can serve one, or the transfer stalls, the leader sends its own.
 */
import type { Index, NodeId, RaftCoreApi, SnapshotMeta, SnapshotSource } from "@ferrite/raft";
import type { LentChunk, PeerPayload, SnapshotOffer } from "../transport.ts";

/** The `_TIMEOUTS` constants are in election timeouts. A follower that does not reply within this time counts as having no snapshot. */
const ANSWER_TIMEOUTS = 2;
/** The interval for polling a follower that is taking a snapshot. */
const ASK_AGAIN_TIMEOUTS = 0.2;
/** How long a follower may take to write a snapshot. */
const TAKING_TIMEOUTS = 60;
/** A transfer without progress for this long switches to another source. */
const PATIENCE_TIMEOUTS = 8;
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
  /** Whether the peer's version supports follower-served snapshots. */
  lendsSnapshots(peer: NodeId): boolean;
  send(to: NodeId, payload: PeerPayload): boolean;
}

/** The receiver, the minimum index, and whether the source may take a new snapshot. */
export type WantedLoan = Pick<Ask, "to" | "minimumIndex" | "mayTake">;

export interface LentSnapshot {
  readonly meta: SnapshotMeta;
  readonly source: SnapshotSource;
}

type Ask = Extract<PeerPayload, { readonly kind: "snapshotAsk" }>;

interface Question {
  readonly ask: Ask;
  readonly asked: NodeId;
  readonly done: (lent: LentSnapshot | null) => void;
  /** The deadline for taking the snapshot. */
  readonly endMs: number;
  deadlineMs: number;
  /** Infinity while a reply is outstanding. */
  askAgainAtMs: number;
}

interface Loan {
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
  readonly #loans: Map<NodeId, Loan> = new Map();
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
  find(wanted: WantedLoan, done: (lent: LentSnapshot | null) => void): void {
    const { to } = wanted;
    this.#end(to, null);
    this.#loans.delete(to);
    const asked = this.#choose(to);
    const ask = { kind: "snapshotAsk", requestId: this.#nextRequestId++, ...wanted } as const;
    if (asked === null || !this.#ports.send(asked, ask)) return done(null);
    const endMs = this.#inTimeouts(TAKING_TIMEOUTS);
    const deadlineMs = this.#inTimeouts(ANSWER_TIMEOUTS);
    this.#questions.set(to, { ask, asked, done, endMs, deadlineMs, askAgainAtMs: Infinity });
  }

  /** Handles a follower's offer. */
  answered(from: NodeId, { requestId, offer }: Offer): void {
    for (const [to, question] of this.#questions) {
      if (question.ask.requestId !== requestId || question.asked !== from) continue;
      this.#answered(to, question, offer);
      return;
    }
  }

  #answered(to: NodeId, question: Question, offer: SnapshotOffer): void {
    const { asked, ask } = question;
    if (offer.state === "ready" && this.#canBeFollowed(offer.meta.index, ask)) {
      const { meta, incarnation } = offer;
      const source = { node: asked, incarnation };
      const movedAtMs = this.#ports.monotonicMs();
      const times = { movedAtMs, announcedAtMs: movedAtMs };
      this.#loans.set(to, { source, index: meta.index, announcedBytes: 0, ...times });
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
  announce(chunk: LentChunk): boolean {
    const loan = this.#loans.get(chunk.to);
    if (loan !== undefined && isOf(loan, chunk) && !this.#isMoving(loan, chunk)) {
      this.#avoid(chunk.to, loan.source.node);
      this.#loans.delete(chunk.to);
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
    const left = [...this.#loans].filter(([, { source }]) => source.node === peer);
    for (const [to] of left) this.#loans.delete(to);
    return left.map(([to]) => to);
  }

  leaderChanged(): void {
    this.#questions.clear();
    this.#loans.clear();
    this.#avoided.clear();
  }

  /** Chooses the follower with the fewest receivers, and among those the one with the longest log. */
  #choose(to: NodeId): NodeId | null {
    const ports = this.#ports;
    if (!ports.lendsSnapshots(to)) return null;
    const nowMs = ports.monotonicMs();
    const followers = ports.core.status().progress;
    for (const receiver of this.#loans.keys()) {
      if (followers.get(receiver)?.state !== "snapshot") this.#loans.delete(receiver);
    }
    let best: { readonly id: NodeId; readonly loans: number; readonly matchIndex: Index } | null =
      null;
    for (const [id, { state, active, matchIndex }] of followers) {
      if (id === to || state === "snapshot" || !active) continue;
      if (!ports.connected(id) || !ports.lendsSnapshots(id)) continue;
      if (this.#isAvoided(to, id, nowMs)) continue;
      const loans = [...this.#loans.values()].filter(({ source }) => source.node === id).length;
      const isBetter =
        best === null ||
        loans < best.loans ||
        (loans === best.loans && matchIndex > best.matchIndex);
      if (isBetter) best = { id, loans, matchIndex };
    }
    return best?.id ?? null;
  }

  #isMoving(loan: Loan, { offsetBytes, lengthBytes, meta }: LentChunk): boolean {
    const { electionTimeoutMs } = this.#ports;
    const nowMs = this.#ports.monotonicMs();
    const endBytes = offsetBytes + lengthBytes;
    const wasAbsent = nowMs - loan.announcedAtMs > ABSENT_TIMEOUTS * electionTimeoutMs;
    if (endBytes > loan.announcedBytes || wasAbsent) loan.movedAtMs = nowMs;
    loan.announcedBytes = Math.max(loan.announcedBytes, endBytes);
    loan.announcedAtMs = nowMs;
    const restoringMs =
      loan.announcedBytes < meta.sizeBytes ? 0 : meta.sizeBytes / RESTORED_BYTES_PER_MS_MIN;
    return nowMs - loan.movedAtMs <= PATIENCE_TIMEOUTS * electionTimeoutMs + restoringMs;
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

  #end(to: NodeId, lent: LentSnapshot | null): void {
    const question = this.#questions.get(to);
    this.#questions.delete(to);
    question?.done(lent);
  }
}

function isOf(loan: Loan, { meta, source }: LentChunk): boolean {
  return (
    loan.index === meta.index &&
    loan.source.node === source.node &&
    loan.source.incarnation === source.incarnation
  );
}
