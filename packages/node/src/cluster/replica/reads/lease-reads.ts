/**
 * Whether this node may read right now, without asking anybody, because it holds a lease (lease.ts in the core).
 *
 * The core counts in ticks, and ticks are no time: a process that stood still has not ticked, and its lease would look as fresh
 * as before. So the clocks are noted at every tick, and the lease is looked for at the tick in which it was asked for:
 *
 *      tick at which the promise was asked for              now, in the step that reads
 *   ─────────┼───────────────────────────────────────────────────┼──────────▶
 *            ├─ by the monotonic clock: less than the lease ─────┤
 *            └─ by the wall clock: the same, but for a tolerance ┘
 *
 * The wall clock is the witness for what the monotonic one can miss: a suspension that nobody has looked for yet. What is left of
 * the promise beyond the lease pays for the tolerance and for clocks that do not run equally fast.
 */
import { leaseLengthTicks } from "@ferrite/raft";
import type { Index, RaftCoreApi } from "@ferrite/raft";
import type { Clock } from "../logical-clock.ts";
import { promiseTicks, type ReplicaEvents, type ReplicaLimits } from "../options.ts";

/** Wall and monotonic clock may part by this share of the promise while a lease is held: half of its margin. */
const JUMP_SHARE = 0.1;

export interface LeaseReadsPorts {
  readonly core: Pick<RaftCoreApi, "leaseTicksLeft" | "wantLease" | "role" | "commitIndex">;
  readonly clock: Clock;
  appliedIndex(): Index;
  /** Whether the node uses leases at the moment. */
  isEnabled(): boolean;
  readonly events: Pick<ReplicaEvents, "clockJumped">;
}

export class LeaseReads {
  readonly #ports: LeaseReadsPorts;
  readonly #lengthTicks: number;
  readonly #lengthMs: number;
  readonly #jumpMsMax: number;
  /** Both clocks at each of the last ticks, by tick modulo their length. */
  readonly #monotonicMs: Float64Array;
  readonly #wallMs: Float64Array;
  #ticks = 0;

  constructor(ports: LeaseReadsPorts, limits: ReplicaLimits) {
    this.#ports = ports;
    this.#lengthTicks = leaseLengthTicks(promiseTicks(limits));
    this.#lengthMs = this.#lengthTicks * limits.tickMs;
    this.#jumpMsMax = promiseTicks(limits) * limits.tickMs * JUMP_SHARE;
    this.#monotonicMs = new Float64Array(this.#lengthTicks + 1);
    this.#wallMs = new Float64Array(this.#lengthTicks + 1);
  }

  /** The full length of the leader's lease; 0 if the timeouts are too short for leases. */
  get lengthMs(): number {
    return this.#lengthMs;
  }

  /** To be called right before each tick of the core: what that sends is sent later than the clocks say here. */
  ticks(): void {
    const before = this.#ticks % this.#monotonicMs.length;
    const aheadMs = this.#wallMs[before] - this.#monotonicMs[before];
    this.#ticks++;
    if (Math.abs(this.#noteClocks() - aheadMs) <= this.#jumpMsMax || this.#ticks === 1) return;
    // A pause between the looks at the two clocks seems a jump, too, but not at a second try.
    const jumpMs = this.#noteClocks() - aheadMs;
    if (Math.abs(jumpMs) > this.#jumpMsMax) this.#ports.events.clockJumped?.(jumpMs);
  }

  /** For this tick. Returns by how much the wall clock is ahead of the monotonic one. */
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
   * May the state be read in this same synchronous step as if a majority had just been asked (R29)? Asks for a lease
   * when there is none: the next reads may find one.
   */
  holds(): boolean {
    // Another node may have answered a write that is committed and not applied here yet.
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

  /** What the clocks leave of a lease that was requested at that tick. */
  #remainingMsSince(at: number): number {
    const { clock } = this.#ports;
    const elapsedMs = clock.monotonicMs() - this.#monotonicMs[at];
    const wallElapsedMs = clock.nowMs() - this.#wallMs[at];
    if (Math.abs(wallElapsedMs - elapsedMs) > this.#jumpMsMax) return 0;
    return Math.max(0, this.#lengthMs - elapsedMs);
  }
}
