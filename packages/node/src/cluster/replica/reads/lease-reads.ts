/**
 * Decides whether the leader's lease (lease.ts in the Raft core) allows a read without contacting a quorum.
 *
 * The core counts the lease in ticks, but a paused process does not tick, so its lease would still look valid. This class records both
 * clocks at every tick, and measures the lease from the tick at which it was requested:
 *
 *      tick at which the promise was asked for              now, in the step that reads
 *   ─────────┼───────────────────────────────────────────────────┼──────────▶
 *            ├─ by the monotonic clock: less than the lease ─────┤
 *            └─ by the wall clock: the same, but for a tolerance ┘
 *
 * The wall clock reveals a machine suspension that the monotonic clock has not counted yet. The promise outlasts the lease by a margin,
 * which covers that tolerance and clock drift.
 */
import { leaseLengthTicks, type Index, type RaftCoreApi } from "@ferrite/raft";
import type { Clock } from "../clocks/logical-clock.ts";
import { promiseTicks, type ReplicaLimits } from "../options.ts";
import type { ContextEvents, ReplicaContext } from "../context/context.ts";

/**
 * A promise is a follower's commitment to elect no other leader for a while. While a lease is held, the two clocks may
 * diverge by this share of the promise's length, which is half of the margin.
 */
const JUMP_SHARE = 0.1;

export interface LeaseReadsPorts {
  readonly core: Pick<RaftCoreApi, "leaseTicksLeft" | "wantLease" | "role" | "commitIndex">;
  readonly clock: Clock;
  appliedIndex(): Index;
  /** Whether the node uses leases at the moment. */
  isEnabled(): boolean;
  readonly events: Pick<ContextEvents, "clockJumped">;
}

export interface LeaseContext extends ReplicaContext {
  readonly leases: LeaseReads;
}

export class LeaseReads {
  /** The longest lease of a follower; 0 if the timeouts are too short for leases. */
  readonly followerLeaseMs: number;
  readonly #ports: LeaseReadsPorts;
  readonly #lengthTicks: number;
  readonly #lengthMs: number;
  readonly #jumpMsMax: number;
  /** Ring buffers of both clocks at the most recent ticks. */
  readonly #monotonicMs: Float64Array;
  readonly #wallMs: Float64Array;
  #ticks = 0;

  constructor(ports: LeaseReadsPorts, limits: ReplicaLimits) {
    this.#ports = ports;
    this.#lengthTicks = leaseLengthTicks(promiseTicks(limits));
    this.#lengthMs = this.#lengthTicks * limits.tickMs;
    this.followerLeaseMs = Math.min(limits.followerLeaseMsMax, this.#lengthMs);
    this.#jumpMsMax = promiseTicks(limits) * limits.tickMs * JUMP_SHARE;
    this.#monotonicMs = new Float64Array(this.#lengthTicks + 1);
    this.#wallMs = new Float64Array(this.#lengthTicks + 1);
  }

  isEnabled(): boolean {
    return this.#ports.isEnabled();
  }

  /** Must be called right before each tick of the core, so that the recorded times precede any message that the tick sends. */
  ticks(): void {
    const before = this.#ticks % this.#monotonicMs.length;
    const aheadMs = this.#wallMs[before] - this.#monotonicMs[before];
    this.#ticks++;
    if (Math.abs(this.#noteClocks() - aheadMs) <= this.#jumpMsMax || this.#ticks === 1) return;
    // A pause between the two clock reads also looks like a jump, so the measurement is repeated.
    const jumpMs = this.#noteClocks() - aheadMs;
    if (Math.abs(jumpMs) > this.#jumpMsMax) this.#ports.events.clockJumped?.(jumpMs);
  }

  /** Records both clocks for this tick, and returns the wall clock minus the monotonic one. */
  #noteClocks(): number {
    const { clock } = this.#ports;
    const at = this.#ticks % this.#monotonicMs.length;
    this.#monotonicMs[at] = clock.monotonicMs();
    this.#wallMs[at] = clock.nowMs();
    return this.#wallMs[at] - this.#monotonicMs[at];
  }

  /** Whether a bounded read may run now. The latest confirmation satisfies its bound until `boundedUntilMs`. */
  isWithinBound(boundedUntilMs: number): boolean {
    return this.#ports.clock.monotonicMs() <= boundedUntilMs || this.holds();
  }

  /**
   * Whether a read in this synchronous step is as fresh as one just confirmed by a quorum. Requests a lease if there is none, for the
   * benefit of later reads.
   */
  holds(): boolean {
    // Another node may have acknowledged a write that is committed but not yet applied here.
    return this.remainingMs() > 0 && this.#ports.appliedIndex() >= this.#ports.core.commitIndex();
  }

  /** The time left of the leader's lease. Without a lease it is 0, and one is requested. */
  remainingMs(): number {
    const { core } = this.#ports;
    if (core.role() !== "leader" || !this.#ports.isEnabled()) return 0;
    core.wantLease();
    const leftTicks = core.leaseTicksLeft();
    if (leftTicks === 0) return 0;
    const askedAt = this.#ticks - (this.#lengthTicks - leftTicks);
    return askedAt > 0 ? this.#remainingMsSince(askedAt % this.#monotonicMs.length) : 0;
  }

  /** The time left of a lease that was requested at the tick in ring position `at`. */
  #remainingMsSince(at: number): number {
    const { clock } = this.#ports;
    const elapsedMs = clock.monotonicMs() - this.#monotonicMs[at];
    const wallElapsedMs = clock.nowMs() - this.#wallMs[at];
    if (Math.abs(wallElapsedMs - elapsedMs) > this.#jumpMsMax) return 0;
    return Math.max(0, this.#lengthMs - elapsedMs);
  }
}
