/** A follower's read lease: it requests, renews and releases it. DESIGN.md in this folder explains why that is safe. */
import type { Index } from "@ferrite/raft";
import type { LeaseGrant } from "../transport.ts";
import type { LeaseContext } from "./lease-reads.ts";
import { ReplicaPart } from "../context/context.ts";

/** Writes wait for every holder, so a follower stops renewing this long after its last lease read. */
export const LEASE_IDLE_MS_MAX = 10_000;
const RENEWALS_PER_LEASE = 4;
/** The clocks may diverge by this share of a lease. The leader waits a fifth longer than the holder, which also has to cover drift. */
const JUMP_SHARE = 0.05;

export class FollowerLease extends ReplicaPart<LeaseContext> {
  readonly #durationMsMax: number;
  #isEnabled: boolean;
  #wantedUntilMs = -Infinity;
  #sequence = 0;
  #isAwaitingGrant = false;
  #requestedAtMs = -Infinity;
  #requestedWallAheadMs = 0;
  #expiresAtMs = -Infinity;
  /** The wall clock minus the monotonic one at the granted request. A change may be a suspension that the latter has not counted yet. */
  #wallAheadMs = 0;
  #grantIndex: Index = 0;

  constructor(replica: LeaseContext) {
    super(replica);
    this.#durationMsMax = replica.leases.followerLeaseMs;
    this.#isEnabled = this.#durationMsMax > 0;
  }

  get isIdle(): boolean {
    return this.#wantedUntilMs === -Infinity;
  }

  /** An index that covers everything committed so far on any node. Without a lease it is Infinity, and one is requested. */
  readIndex(): Index {
    if (!this.#isEnabled || !this.#mayHold()) return Infinity;
    const { core } = this.replica;
    const { clock } = this.replica.ports;
    const nowMs = clock.monotonicMs();
    this.#wantedUntilMs = nowMs + LEASE_IDLE_MS_MAX;
    if (nowMs >= this.#expiresAtMs) return Infinity;
    const jumpMs = clock.nowMs() - nowMs - this.#wallAheadMs;
    if (Math.abs(jumpMs) > this.#durationMsMax * JUMP_SHARE) return Infinity;
    return Math.max(this.#grantIndex, core.durableIndex(), core.commitIndex());
  }

  tick(nowMs: number): void {
    if (nowMs >= this.#wantedUntilMs) this.#wantedUntilMs = -Infinity;
    if (this.isIdle) return;
    const intervalMs = this.#durationMsMax / (this.#isAwaitingGrant ? 1 : RENEWALS_PER_LEASE);
    if (nowMs - this.#requestedAtMs < intervalMs) return;
    this.#requestedAtMs = nowMs;
    const { clock } = this.replica.ports;
    // `nowMs` is from the start of the tick, which may have been a while ago.
    this.#requestedWallAheadMs = clock.nowMs() - clock.monotonicMs();
    this.#isAwaitingGrant = this.#send(false);
  }

  receive({ incarnation, sequence, index, durationMs }: LeaseGrant): void {
    if (incarnation !== this.replica.incarnation || sequence !== this.#sequence) return;
    this.#isAwaitingGrant = false;
    if (durationMs > 0) {
      this.#expiresAtMs = this.#requestedAtMs + durationMs;
      this.#wallAheadMs = this.#requestedWallAheadMs;
      this.#grantIndex = index;
    } else if (this.#expiresAtMs > -Infinity) {
      this.#release();
    }
  }

  /** Releases the lease permanently, so that writes do not wait for a node that is stopping. */
  stop(): void {
    if (this.#isEnabled && this.#sequence > 0) this.#release();
    this.#isEnabled = false;
    this.#wantedUntilMs = -Infinity;
  }

  /** With `lease-reads auto`, a learner holds no lease. */
  #mayHold(): boolean {
    const { limits, core, leases } = this.replica;
    return limits.leaseReads === true || (leases.isEnabled() && core.role() !== "learner");
  }

  #release(): void {
    this.#expiresAtMs = -Infinity;
    this.#send(true);
  }

  /** The new sequence number invalidates any grant that is still in flight. */
  #send(isRelease: boolean): boolean {
    const { core, incarnation } = this.replica;
    const sequence = ++this.#sequence;
    const leader = core.role() === "leader" ? null : core.leader();
    if (leader === null) return false;
    this.replica.send(leader, { kind: "leaseRequest", incarnation, sequence, isRelease });
    return true;
  }
}
