/**
 * Implements WAIT by counting the nodes that have stored the log up to an index. The leader counts acknowledgements, and a follower asks
 * the leader. The result is one less than that count, because Redis counts replicas but not the master.
 */
import type { Index, NodeId } from "@ferrite/raft";
import type { PeerPayload } from "../transport.ts";
import { ReplicaPart, type ReplicaContext } from "../context/context.ts";

/** A request to wait until `wanted` nodes have the log up to `index`. A `timeoutMs` of 0 means no timeout. */
export interface CopiesRequest {
  readonly index: Index;
  readonly wanted: number;
  readonly timeoutMs: number;
}

/** The leader keeps a follower's query for at most this long. The follower then asks again. */
const MAX_REMOTE_WAIT_MS = 60_000;
/** The share of the remaining timeout after which the leader replies with the count so far. */
const REMOTE_WAIT_SHARE = 0.5;

type Query = Extract<PeerPayload, { readonly kind: "copiesQuery" }>;
type Answer = Extract<PeerPayload, { readonly kind: "copiesAnswer" }>;

type CopiesContext = Pick<
  ReplicaContext,
  "core" | "monotonicMs" | "send" | "plan" | "firstRequestId"
>;

export class CopyCounts extends ReplicaPart<CopiesContext> {
  readonly #waiters: CopiesWaiters = new CopiesWaiters();
  /** Waiters for this node's own disk. */
  readonly #waitersHere: CopiesWaiters = new CopiesWaiters();
  readonly #questions = new Map<number, { ask(): void; answer(count: number): void }>();
  #nextQuestion = this.replica.firstRequestId;

  /** Calls `done` once, when there are enough copies or on timeout. Returns a function that cancels the wait. */
  wait(request: CopiesRequest, done: (count: number) => void): () => void {
    const { core } = this.replica;
    const deadlineMs =
      request.timeoutMs === 0 ? Infinity : this.replica.monotonicMs() + request.timeoutMs;
    if (core.role() !== "leader") return this.#ask(request, deadlineMs, done);
    const giveUp = this.#waiters.add({ ...request, deadlineMs, done });
    this.check();
    this.#expediteFor(request);
    return giveUp;
  }

  /** For WAITAOF. Calls `done` once: with 1 when the index is durable on this node, or with 0 on timeout. */
  waitHere(request: CopiesRequest, done: (count: number) => void): () => void {
    const deadlineMs =
      request.timeoutMs === 0 ? Infinity : this.replica.monotonicMs() + request.timeoutMs;
    const giveUp = this.#waitersHere.add({ ...request, deadlineMs, done });
    this.check();
    return giveUp;
  }

  get isIdle(): boolean {
    return this.#waiters.isEmpty && this.#waitersHere.isEmpty;
  }

  /** Completes the waiters that have enough copies or have timed out. */
  check(): void {
    if (!this.#waitersHere.isEmpty) {
      const { durableIndex } = this.replica.core.status();
      const isHere = (index: Index): number => (durableIndex >= index ? 1 : 0);
      this.#waitersHere.check(isHere, this.replica.monotonicMs());
    }
    if (!this.#waiters.isEmpty)
      this.#waiters.check((index) => this.count(index), this.replica.monotonicMs());
  }

  /** Handles a follower's query. */
  answer(from: NodeId, query: Query): void {
    this.#waiters.add({
      index: query.index,
      wanted: query.wanted,
      // The wait is bounded, so that abandoned queries do not accumulate. A follower that still waits asks again.
      deadlineMs: this.replica.monotonicMs() + Math.min(query.timeoutMs, MAX_REMOTE_WAIT_MS),
      done: (count) =>
        this.replica.send(from, { kind: "copiesAnswer", requestId: query.requestId, count }),
    });
    this.#expediteFor(query);
  }

  #expediteFor({ index, wanted }: CopiesRequest): void {
    if (this.count(index) >= wanted) return;
    // The leader normally delays the appends that the quorum does not need.
    this.replica.core.pushCommit();
    this.replica.plan();
  }

  /** Handles the leader's reply. */
  answered(answer: Answer): void {
    this.#questions.get(answer.requestId)?.answer(answer.count);
  }

  /** Repeats the open queries, because the previous leader may never reply. */
  leaderChanged(): void {
    for (const question of this.#questions.values()) question.ask();
  }

  /** Queries the leader, and repeats the query while the count is too low and time remains. */
  #ask(request: CopiesRequest, deadlineMs: number, done: (count: number) => void): () => void {
    const requestId = this.#nextQuestion++;
    const { index } = request;
    // A client may pass any number, and a frame with an invalid count would close the link.
    const wanted = Math.min(Math.max(request.wanted, 0), Number.MAX_SAFE_INTEGER);
    /** The highest count that a leader has reported. */
    let known = 0;
    const forget = (): void => void this.#questions.delete(requestId);
    const giveUp = this.#waiters.add({
      index,
      wanted,
      deadlineMs,
      done: (count) => {
        forget();
        done(Math.max(count, known));
      },
    });
    const ask = (): void => {
      const leader = this.replica.core.leader();
      const leftMs = Math.min(deadlineMs - this.replica.monotonicMs(), MAX_REMOTE_WAIT_MS);
      if (leader === null || leftMs <= 0) return;
      this.replica.send(leader, {
        kind: "copiesQuery",
        requestId,
        index,
        wanted,
        // The reply must arrive before the local timeout.
        timeoutMs: Math.floor(leftMs * REMOTE_WAIT_SHARE),
      });
    };
    const answer = (count: number): void => {
      known = Math.max(known, count);
      if (count < wanted && this.replica.monotonicMs() < deadlineMs) return ask();
      giveUp();
      forget();
      return done(count);
    };
    this.#questions.set(requestId, { ask, answer });
    ask();
    return () => {
      giveUp();
      forget();
    };
  }

  /** The number of nodes known to have the log up to `index`, minus one. */
  count(index: Index): number {
    const status = this.replica.core.status();
    if (status.role !== "leader") {
      const majority = Math.floor(status.configuration.voters.length / 2) + 1;
      return status.commitIndex >= index ? majority - 1 : 0;
    }
    let copies = status.durableIndex >= index ? 1 : 0;
    for (const [peer, progress] of status.progress) {
      if (peer !== status.id && progress.matchIndex >= index) copies++;
    }
    return Math.max(0, copies - 1);
  }
}

interface Waiter {
  readonly index: Index;
  readonly wanted: number;
  readonly deadlineMs: number;
  readonly done: (count: number) => void;
}

/** Requests that wait until enough nodes have stored an index, or until they time out. */
export class CopiesWaiters {
  readonly #waiters = new Set<Waiter>();

  get isEmpty(): boolean {
    return this.#waiters.size === 0;
  }

  /** Returns a function that cancels the wait without calling `done`. */
  add(waiter: Waiter): () => void {
    this.#waiters.add(waiter);
    return () => void this.#waiters.delete(waiter);
  }

  /** Completes the waiters that have enough copies or have timed out. */
  check(countCopies: (index: Index) => number, nowMs: number): void {
    const answered = [...this.#waiters].flatMap((waiter) => {
      const count = countCopies(waiter.index);
      return count >= waiter.wanted || nowMs >= waiter.deadlineMs ? { waiter, count } : [];
    });
    for (const { waiter } of answered) this.#waiters.delete(waiter);
    for (const { waiter, count } of answered) waiter.done(count);
  }
}
