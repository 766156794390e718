/**
 * Decides whether this node's ACL state is fresh enough to accept credentials.
 *
 *   asked the leader      confirmed, and          asked again        the bound after
 *   for a read index      applied that far                           the first question
 *   ──────┼──────────────────────┼─────────────────────┼────────────────────┼──────▶
 *         └─ fresh as of here    └─ known              └─ ...               └─ refused from here, unless
 *                                                                              a later one was confirmed
 *
 * Once a read index (reads/reads.ts) is applied here, so is everything committed before it was requested. Any change that this node lacks
 * was therefore committed after that request, and the node stops accepting credentials within the bound after that commit. A leader's own
 * requests need a quorum too, so a deposed or partitioned leader gets no confirmation. Heartbeats would not suffice: their commit index is
 * capped at the follower's match index, so a node whose replies are lost would consider itself fresh forever.
 */
import { LOADING } from "../../../engine/commands/error-texts.ts";

export interface FreshnessPorts {
  /** Keeps counting while the machine is suspended. */
  monotonicMs(): number;
  /** See `BusyTime.totalMs`. */
  busyMs(): number;
  /** Calls done(null) when a read that began now is linearizable here. */
  confirm(done: (errorText: string | null) => void): void;
  /** This node is the only member, so no other node can change the users. */
  isAlone(): boolean;
  /** A leader is known, so any staleness is due to a missing confirmation or to this node's own lag, such as a full disk. */
  knowsLeader(): boolean;
  /** This node's users are a copy of shard 0's (the "first shard"), so other shards must confirm them too. */
  needsOtherShards?(): boolean;
  /** See `UsersAccess.checkStandby`. */
  checkStandby?(done: () => void): boolean;
  /** Runs soon, after the I/O that is ready now. */
  defer(run: () => void): void;
}

export type Confirmation = (errorText: string | null) => void;

/** The monotonic and busy time at which a confirmation was requested. */
interface Moment {
  readonly askedAtMs: number;
  readonly busyMs: number;
}

/** The number of requests per staleness bound, so that one lost reply or an election does not exhaust it. */
const QUESTIONS_PER_BOUND = 8;
/** Caps the request interval for long bounds, which limits how long it takes to become fresh again. */
const QUESTION_INTERVAL_MS_MAX = 1000;
/** After a clock jump, credentials are accepted for this long while they are reconfirmed, so that clients notice nothing. */
export const RENEWAL_MS_MAX = 1000;
/** Reading the clock costs as much as a small command, so this many checks in one event loop turn share a read. */
export const ASKS_PER_CLOCK_READ = 64;

const CHECKING_STANDBY = "CLUSTERDOWN this node is checking that its standby has not been promoted";

export class Freshness {
  readonly #ports: FreshnessPorts;
  #maxStalenessMs: number;
  /** A monotonic time up to which all commits are applied here. */
  #freshAsOfMs = -Infinity;
  #isAlone = false;
  /** The checks left in this event loop turn before the clock must be read again. */
  #asksLeft = 0;
  #turnEndPlanned = false;
  /** The outstanding read index request, or null. */
  #question: { readonly askedAtMs: number; readonly done: Confirmation } | null = null;
  /** The last confirmed request. */
  #confirmed: Moment = { askedAtMs: -Infinity, busyMs: 0 };
  /** The last confirmation came too late to resume on, and the next one has not ended. */
  #wasTooOld = false;
  #delay: PromiseWithResolvers<void> | null = null;
  /** When the last check of the standby ended, or null while one runs. */
  #standbyCheckedAtMs: number | null = -Infinity;

  constructor(ports: FreshnessPorts, maxStalenessMs: number) {
    this.#ports = ports;
    this.#maxStalenessMs = maxStalenessMs;
  }

  get maxStalenessMs(): number {
    return this.#maxStalenessMs;
  }

  /** Takes effect at once. If the nodes have different bounds, the cluster guarantees only the longest. */
  set maxStalenessMs(value: number) {
    this.#maxStalenessMs = value;
    this.#asksLeft = 0;
  }

  /** The age of the last confirmation, or Infinity if there is none. */
  get stalenessMs(): number {
    return this.#isAlone ? 0 : this.#ports.monotonicMs() - this.#freshAsOfMs;
  }

  /**
   * Returns null while credentials may be accepted, else the error reply. It reads the clock in every event loop turn, because after a
   * process pause, requests run before timers do.
   */
  refusal(): string | null {
    if (this.#isAlone) return null;
    if (this.#asksLeft > 0) {
      this.#asksLeft--;
      return null;
    }
    const { stalenessMs } = this;
    if (stalenessMs >= this.#maxStalenessMs) {
      if (this.#standbyCheckedAtMs === null) return CHECKING_STANDBY;
      // The node has caught up, but clients that wait for the end of its start must go on waiting.
      if (this.#wasTooOld && stalenessMs === Infinity) return LOADING;
      return refusalText(stalenessMs, this.#ports);
    }
    this.#asksLeft = ASKS_PER_CLOCK_READ - 1;
    if (!this.#turnEndPlanned) {
      this.#turnEndPlanned = true;
      this.#ports.defer(this.#endTurn);
    }
    return null;
  }

  /** The callback of the outstanding request. */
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

  /**
   * Whether the ACL state counts as stale only because of time spent in slow commands. Requests then wait instead of
   * failing.
   */
  #isDelayed(): boolean {
    if (this.stalenessMs < this.#maxStalenessMs || !this.#ports.knowsLeader()) return false;
    const ageMs = this.#ports.monotonicMs() - this.#confirmed.askedAtMs;
    return (
      ageMs >= this.#maxStalenessMs && this.#idleMsSince(this.#confirmed) < this.#maxStalenessMs
    );
  }

  readonly #endTurn = (): void => {
    this.#turnEndPlanned = false;
    this.#asksLeft = 0;
  };

  /** Call after apply. A node that replays its log may be alone only in its first entries. */
  protected checkAlone(): void {
    this.#isAlone &&= this.#ports.isAlone();
  }

  /** Rejects all credentials until a request made after this call is confirmed. */
  forget(): void {
    this.#freshAsOfMs = -Infinity;
    this.checkAlone();
    this.#asksLeft = 0;
    this.#question = null;
  }

  /**
   * Called when the wall clock has jumped ahead. Either it was set, or all clocks were frozen, as in a paused VM, and the wall clock was
   * then corrected. The last confirmation may be older than it appears, so a new one is requested.
   */
  renew(): void {
    const asOfMs = this.#ports.monotonicMs() - this.#maxStalenessMs + RENEWAL_MS_MAX;
    this.#freshAsOfMs = Math.min(this.#freshAsOfMs, asOfMs);
    this.#asksLeft = 0;
    this.#question = null;
  }

  /** Requests a new confirmation when one is due. */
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
    if (this.#standbyCheckedAtMs === null) return;
    const asksOtherShards = this.#ports.needsOtherShards?.() === true;
    const done: Confirmation = (errorText) => {
      if (this.#question !== question) return;
      this.#question = null;
      this.#wasTooOld = errorText === null && this.#isTooOldToResume(question);
      if (errorText !== null || this.#wasTooOld) return;
      // The entries that this request waited for may have made the other shards' confirmation necessary.
      if (!asksOtherShards && this.#ports.needsOtherShards?.() === true) return;
      if (this.#awaitsStandby()) return;
      this.#freshAsOfMs = question.askedAtMs;
      this.#confirmed = question;
    };
    const question = { askedAtMs: nowMs, busyMs: this.#ports.busyMs(), done };
    this.#question = question;
    this.#ports.confirm(done);
  }

  /**
   * A request can wait for a leader for most of the bound. A node that began to serve on that confirmation would report that it is
   * ready, and then refuse clients until the next one arrives.
   */
  #isTooOldToResume(question: Moment): boolean {
    const boundMs = this.#maxStalenessMs;
    return this.stalenessMs >= boundMs && this.#idleMsSince(question) > boundMs / 2;
  }

  #idleMsSince({ askedAtMs, busyMs }: Moment): number {
    return this.#ports.monotonicMs() - askedAtMs - (this.#ports.busyMs() - busyMs);
  }

  /** A node that has not been serving may have been given up for its standby, so its own quorum is not enough to resume. */
  #awaitsStandby(): boolean {
    const knownAtMs = Math.max(this.#freshAsOfMs, this.#standbyCheckedAtMs ?? -Infinity);
    if (this.#ports.monotonicMs() - knownAtMs < this.#maxStalenessMs) return false;
    const resume = (): void => void (this.#standbyCheckedAtMs = this.#ports.monotonicMs());
    if (this.#ports.checkStandby?.(resume) !== true) return false;
    this.#standbyCheckedAtMs = null;
    return true;
  }
}

function refusalText(stalenessMs: number, ports: FreshnessPorts): string {
  const since = Number.isFinite(stalenessMs)
    ? `for ${Math.floor(stalenessMs)} ms`
    : "since it was started";
  const unconfirmed =
    ports.needsOtherShards?.() === true
      ? "has had no confirmation from the first shard or a majority of the shards"
      : "hears the leader, but has not been confirmed up to date";
  const what = ports.knowsLeader()
    ? `${unconfirmed} ${since}`
    : `has had no contact with a majority of the cluster ${since}`;
  return `CLUSTERDOWN this node ${what}, so its ACL state may be stale (acl-max-staleness-ms)`;
}
