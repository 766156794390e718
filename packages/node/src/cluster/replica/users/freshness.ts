/**
 * Whether this node's users are new enough to honour credentials by them.
 *
 *   asked the leader      confirmed, and          asked again        the bound after
 *   for a read index      applied that far                           the first question
 *   ──────┼──────────────────────┼─────────────────────┼────────────────────┼──────▶
 *         └─ fresh as of here    └─ known              └─ ...               └─ refused from here, unless
 *                                                                              a later one was confirmed
 *
 * A read index is what a linearizable read waits for (reads.ts): once it is applied here, everything that was committed
 * before the question is. So a change that this node has not applied was committed after the moment up to which the node is
 * fresh, and no credential is honoured here later than the bound after that commit. The leader's own questions go to a
 * majority: one that was deposed, or that hears nobody, gets no answer. Heartbeats would not do: they name a commit index that is
 * cut to what the receiver is known to have, so that a node whose answers are lost would take itself for fresh for ever.
 */

export interface FreshnessPorts {
  /** Goes on while the machine is suspended. */
  monotonicMs(): number;
  /** See `BusyTime.totalMs`. */
  busyMs(): number;
  /** Calls done(null) when a read that began now is linearizable here. */
  confirm(done: (errorText: string | null) => void): void;
  /** This node is the only member: nobody else can change the users. */
  isAlone(): boolean;
  /** A leader is heard: what is missing is its answer, or this node's own progress (its disk is full, say). */
  hearsLeader(): boolean;
  /** The first shard must confirm the users too. */
  needsFirstShard?(): boolean;
  /** Runs soon, after the I/O that is ready now. */
  defer(run: () => void): void;
}

export type Confirmation = (errorText: string | null) => void;

/** Of the bound, how often is asked: a lost answer or an election must not use it up. */
const QUESTIONS_PER_BOUND = 8;
/** With long bounds: how long it may take to be fresh again, and at most this many questions go to the leader. */
const QUESTION_INTERVAL_MS_MAX = 1000;
/** What is honoured after the clocks have come apart may be confirmed anew for so long: clients notice nothing of it. */
export const RENEWAL_MS_MAX = 1000;
/** Reading the clock costs as much as a small command: within one turn of the event loop it is done once in so many asks. */
export const ASKS_PER_CLOCK_READ = 64;

export class Freshness {
  readonly #ports: FreshnessPorts;
  #maxStalenessMs: number;
  /** Monotonic ms; what was committed by then is applied here. */
  #freshAsOfMs = -Infinity;
  #isAlone = false;
  /** So many times more the clock need not be read in this turn. */
  #asksLeft = 0;
  #turnEndPlanned = false;
  /** Of the open question; null when there is none. */
  #question: { readonly askedAtMs: number; readonly done: Confirmation } | null = null;
  /** Both clocks at the last question that was confirmed. */
  #confirmed = { askedAtMs: -Infinity, busyMs: 0 };
  #delay: PromiseWithResolvers<void> | null = null;

  constructor(ports: FreshnessPorts, maxStalenessMs: number) {
    this.#ports = ports;
    this.#maxStalenessMs = maxStalenessMs;
  }

  get maxStalenessMs(): number {
    return this.#maxStalenessMs;
  }

  /** Counts at once. All nodes should have the same bound, or the longest is the cluster's. */
  set maxStalenessMs(value: number) {
    this.#maxStalenessMs = value;
    this.#asksLeft = 0;
  }

  /** Up to so many ms ago this node knows the users; Infinity: since its start it has not. */
  get stalenessMs(): number {
    return this.#isAlone ? 0 : this.#ports.monotonicMs() - this.#freshAsOfMs;
  }

  /**
   * Null while credentials may be honoured, else the error. Reads the clock anew in every turn of the event loop: a process
   * that stood still must not honour anything before its timers have run.
   */
  refusal(): string | null {
    if (this.#isAlone) return null;
    if (this.#asksLeft > 0) {
      this.#asksLeft--;
      return null;
    }
    const { stalenessMs } = this;
    if (stalenessMs >= this.#maxStalenessMs) {
      return refusalText(stalenessMs, this.#ports);
    }
    this.#asksLeft = ASKS_PER_CLOCK_READ - 1;
    if (!this.#turnEndPlanned) {
      this.#turnEndPlanned = true;
      this.#ports.defer(this.#endTurn);
    }
    return null;
  }

  /** The callback of the open question. */
  get awaitedConfirmation(): Confirmation | null {
    return this.#question?.done ?? null;
  }

  /** See `AccessState.credentialsDelay`. */
  delay(): Promise<void> | null {
    return this.#isDelayed() ? (this.#delay ??= Promise.withResolvers()).promise : null;
  }

  /** The waiting requests are checked again. */
  endDelay(): void {
    this.#delay?.resolve();
    this.#delay = null;
  }

  /** The users are stale, and would not be without the time spent in slow commands. */
  #isDelayed(): boolean {
    if (this.stalenessMs < this.#maxStalenessMs || !this.#ports.hearsLeader()) return false;
    const ageMs = this.#ports.monotonicMs() - this.#confirmed.askedAtMs;
    const busyMs = this.#ports.busyMs() - this.#confirmed.busyMs;
    return ageMs >= this.#maxStalenessMs && ageMs - busyMs < this.#maxStalenessMs;
  }

  readonly #endTurn = (): void => {
    this.#turnEndPlanned = false;
    this.#asksLeft = 0;
  };

  /** Nothing is honoured from now on until a question that is yet to be asked has been answered. */
  forget(): void {
    this.#freshAsOfMs = -Infinity;
    this.#isAlone = this.#isAlone && this.#ports.isAlone();
    this.#asksLeft = 0;
    this.#question = null;
  }

  /**
   * The wall clock has jumped ahead. Somebody has set it, or all clocks of this machine stood still, as those of a virtual one
   * that is stopped by its host, until somebody put this one right. What was confirmed may be older than it looks, so it is
   * asked for anew.
   */
  renew(): void {
    const asOfMs = this.#ports.monotonicMs() - this.#maxStalenessMs + RENEWAL_MS_MAX;
    this.#freshAsOfMs = Math.min(this.#freshAsOfMs, asOfMs);
    this.#asksLeft = 0;
    this.#question = null;
  }

  /** Asks again when it is time. */
  tick(): void {
    this.#isAlone = this.#ports.isAlone();
    this.#asksLeft = 0;
    if (this.#delay !== null && !this.#isDelayed()) this.endDelay();
    const nowMs = this.#ports.monotonicMs();
    const intervalMs = Math.min(
      this.#maxStalenessMs / QUESTIONS_PER_BOUND,
      QUESTION_INTERVAL_MS_MAX,
    );
    if (this.#question !== null || nowMs - this.#freshAsOfMs < intervalMs) return;
    const asksFirstShard = this.#ports.needsFirstShard?.() === true;
    const done: Confirmation = (errorText) => {
      if (this.#question !== question) return;
      this.#question = null;
      if (errorText !== null) return;
      // The entries that this question waited for may have made the first shard's confirmation necessary.
      if (!asksFirstShard && this.#ports.needsFirstShard?.() === true) return;
      this.#freshAsOfMs = question.askedAtMs;
      this.#confirmed = question;
    };
    const question = { askedAtMs: nowMs, busyMs: this.#ports.busyMs(), done };
    this.#question = question;
    this.#ports.confirm(done);
  }
}

function refusalText(stalenessMs: number, ports: FreshnessPorts): string {
  const since = Number.isFinite(stalenessMs)
    ? `for ${Math.floor(stalenessMs)} ms`
    : "since it was started";
  const unconfirmed =
    ports.needsFirstShard?.() === true
      ? "has had no confirmation from the first shard"
      : "hears the leader, but has not been confirmed up to date";
  const what = ports.hearsLeader()
    ? `${unconfirmed} ${since}`
    : `has had no contact with a majority of the cluster ${since}`;
  return `CLUSTERDOWN this node ${what}, so its ACL state may be stale (acl-max-staleness-ms)`;
}
