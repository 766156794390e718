/**
 * Linearizable reads with ReadIndex (Raft thesis, section 6.4). All reads that arrive between two calls of `pump` share
 * one read index and form a `Round`. They run in the same synchronous step that sees the index applied, so nothing can
 * change between confirmation and read.
 */
import type { ReadState } from "@ferrite/raft";

type Done = (errorText: string | null) => void;

interface Round {
  readonly requestId: number;
  /** The arrival time of the oldest read, moved forward by the time that slow commands have since blocked the cluster. */
  sinceMs: number;
  readonly askedAtMs: number;
  /** The time that slow commands have blocked the cluster since `askedAtMs`. */
  busyMs: number;
  readonly waiting: Done[];
  /** 0 until the quorum has confirmed it. */
  index: number;
  /** The index comes from a lease, so it may be uncommitted and may never be reached. */
  readonly isLeased: boolean;
}

export class LinearizableReads {
  readonly #timeoutMs: number;
  readonly #askAgainAfterMs: number;
  #gathering: Done[] = [];
  #gatheringSinceMs = 0;
  #rounds: Round[] = [];
  #nextRequestId: number;
  /**
   * A monotonic time up to which all commits in the cluster are applied here. It is the request time of the newest confirmed and applied
   * read index. Heartbeats cannot provide this guarantee (users/freshness.ts).
   */
  freshAsOfMs = -Infinity;
  /** Read indexes requested before this time do not count towards freshness. */
  #distrustedUntilMs = -Infinity;

  /**
   * `askAgainAfterMs` covers lost requests and replies. `firstRequestId` must differ at every start, so that the leader's reply to an
   * earlier process cannot confirm a read of this one.
   */
  constructor(options: Record<"timeoutMs" | "askAgainAfterMs" | "firstRequestId", number>) {
    this.#nextRequestId = options.firstRequestId;
    this.#timeoutMs = options.timeoutMs;
    this.#askAgainAfterMs = options.askAgainAfterMs;
  }

  add(done: Done, nowMs: number): void {
    if (this.#gathering.length === 0) this.#gatheringSinceMs = nowMs;
    this.#gathering.push(done);
  }

  /** Adds a read whose index is already known from a lease. */
  addLeased(done: Done, index: number, nowMs: number): void {
    const last = this.#rounds.at(-1);
    if (last?.isLeased === true && last.index === index) return void last.waiting.push(done);
    this.#addRound([done], nowMs, nowMs, index);
  }

  /** Requests one read index for all reads that have arrived since the last call. */
  pump(readIndex: (requestId: number) => void, nowMs: number): void {
    if (this.#gathering.length === 0) return;
    const waiting = this.#gathering;
    this.#gathering = [];
    readIndex(this.#addRound(waiting, this.#gatheringSinceMs, nowMs, null));
  }

  /** Returns the request ID of the new round. */
  #addRound(
    waiting: Done[],
    sinceMs: number,
    askedAtMs: number,
    leasedIndex: number | null,
  ): number {
    const requestId = this.#nextRequestId++;
    const index = leasedIndex ?? 0;
    const isLeased = leasedIndex !== null;
    this.#rounds.push({ requestId, sinceMs, askedAtMs, busyMs: 0, waiting, index, isLeased });
    return requestId;
  }

  confirmed(read: ReadState): void {
    const round = this.#rounds.find((candidate) => candidate.requestId === read.requestId);
    if (round !== undefined) round.index = Math.max(read.index, 1);
  }

  /** The request has failed. Its reads join the next request, until they time out. */
  failed(requestId: number): void {
    const at = this.#rounds.findIndex((candidate) => candidate.requestId === requestId);
    if (at < 0) return;
    const [round] = this.#rounds.splice(at, 1);
    if (this.#gathering.length === 0) this.#gatheringSinceMs = round.sinceMs;
    this.#gatheringSinceMs = Math.min(this.#gatheringSinceMs, round.sinceMs);
    this.#gathering.unshift(...round.waiting);
  }

  /** After a clock jump, earlier confirmations may be older than they appear, so bounded reads must wait for a new one. */
  distrustClock(nowMs: number): void {
    this.freshAsOfMs = -Infinity;
    this.#distrustedUntilMs = nowMs;
  }

  /** Serves every round the state machine has reached. */
  serve(appliedIndex: number): void {
    for (let at = 0; at < this.#rounds.length;) {
      const round = this.#rounds[at];
      if (round.index === 0 || round.index > appliedIndex) {
        at++;
        continue;
      }
      this.#rounds.splice(at, 1);
      if (!round.isLeased && round.askedAtMs >= this.#distrustedUntilMs) {
        this.freshAsOfMs = Math.max(this.freshAsOfMs, round.askedAtMs);
      }
      for (const done of round.waiting) done(null);
    }
  }

  /** Serves one waiter whose read index is confirmed but not applied, if `isReached` accepts that index. */
  serveAhead(done: Done, isReached: (index: number) => boolean): void {
    const round = this.#rounds.find(({ waiting }) => waiting.includes(done));
    if (round === undefined || round.index === 0 || !isReached(round.index)) return;
    round.waiting.splice(round.waiting.indexOf(done), 1);
    done(null);
  }

  /** Excludes time spent in slow commands from the timeouts. */
  postpone(busyMs: number, nowMs: number): void {
    this.#gatheringSinceMs = Math.min(this.#gatheringSinceMs + busyMs, nowMs);
    for (const round of this.#rounds) {
      round.sinceMs = Math.min(round.sinceMs + busyMs, nowMs);
      round.busyMs = Math.min(round.busyMs + busyMs, nowMs - round.askedAtMs);
    }
  }

  /** Whether any reads wait for a read index request to be sent. */
  get isGathering(): boolean {
    return this.#gathering.length > 0;
  }

  get isIdle(): boolean {
    return this.#gathering.length === 0 && this.#rounds.length === 0;
  }

  tick(nowMs: number): void {
    const text = `CLUSTERDOWN no leader confirmed the read within ${this.#timeoutMs} ms`;
    if (this.#gathering.length > 0 && nowMs - this.#gatheringSinceMs >= this.#timeoutMs) {
      const waiting = this.#gathering;
      this.#gathering = [];
      for (const done of waiting) done(text);
    }
    while (this.#rounds.length > 0 && nowMs - this.#rounds[0].sinceMs >= this.#timeoutMs) {
      for (const done of this.#rounds.shift()!.waiting) done(text);
    }
    const lost = this.#rounds.filter(
      (round) =>
        (round.index === 0 || round.isLeased) &&
        nowMs - round.askedAtMs - round.busyMs >= this.#askAgainAfterMs,
    );
    for (const round of lost) this.failed(round.requestId);
  }

  failAll(errorText: string): void {
    const waiting = [...this.#rounds.flatMap((round) => round.waiting), ...this.#gathering];
    this.#rounds = [];
    this.#gathering = [];
    for (const done of waiting) done(errorText);
  }
}
