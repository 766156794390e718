/** The leader's side of follower leases: it grants, revokes and expires them. DESIGN.md in this folder explains why that is safe. */
import type { Index, NodeId } from "@ferrite/raft";
import type { LeaseRequest } from "../transport.ts";
import { SlowHolders } from "./slow-holders.ts";
import type { LeaseContext } from "./lease-reads.ts";
import { ReplicaPart } from "../context/context.ts";

/** The leader honours a lease for this many times its duration, because the holder's clock may be slower. */
const CLOCK_MARGIN_FACTOR = 1.2;

interface Requester {
  /** Its newest request. */
  readonly request: LeaseRequest;
  /** The end of the log at that request. A follower that has not stored it by its next request is too slow for a lease. */
  readonly requiredIndex: Index;
  /** No lease of this follower lasts beyond this time. */
  readonly expiresAtMs: number;
  isGranted: boolean;
}

export class LeaseGrants extends ReplicaPart<LeaseContext> {
  readonly slowHolders = new SlowHolders(this.replica);
  readonly #durationMsMax = this.replica.leases.followerLeaseMs;
  readonly #requesters = new Map<NodeId, Requester>();

  get isIdle(): boolean {
    return this.#requesters.size === 0;
  }

  holds(id: NodeId): boolean {
    return this.#requesters.get(id)?.isGranted === true;
  }

  /** A member may have stored more entries. */
  progressed(): void {
    if (this.isIdle) return;
    for (const [id, { isGranted }] of this.#requesters) {
      if (isGranted) this.slowHolders.observe(id);
    }
  }

  receive(from: NodeId, request: LeaseRequest): void {
    const { core } = this.replica;
    const previous = this.#requesters.get(from);
    if (previous !== undefined && !isNewer(request, previous.request)) return;
    if (request.isRelease) return this.#remove(from);
    const durationMs = Math.floor(Math.min(this.replica.leases.remainingMs(), this.#durationMsMax));
    const isGranted =
      durationMs > 0 &&
      !this.slowHolders.isSuspended(from) &&
      core.addLeaseHolder(from, previous?.requiredIndex ?? core.commitIndex());
    const expiresAtMs =
      isGranted || previous === undefined
        ? this.replica.monotonicMs() + this.#durationMsMax * CLOCK_MARGIN_FACTOR
        : previous.expiresAtMs;
    const requiredIndex = core.lastIndex();
    this.#requesters.set(from, { request, requiredIndex, expiresAtMs, isGranted });
    this.#reply(from, request, isGranted ? durationMs : 0);
  }

  /** A leadership transfer or a membership change ends the leader's lease, and then waits for the holders to release theirs. */
  revokeIfNeeded(): void {
    if (this.isIdle || this.replica.core.leaseTicksLeft() > 0) return;
    for (const [id, requester] of this.#requesters) {
      if (requester.isGranted) this.#reply(id, requester.request, 0);
      requester.isGranted = false;
    }
  }

  tick(nowMs: number): void {
    for (const [id, { expiresAtMs }] of this.#requesters) {
      if (nowMs >= expiresAtMs) this.#remove(id);
    }
  }

  #remove(id: NodeId): void {
    this.#requesters.delete(id);
    this.slowHolders.endWait(id);
    this.replica.core.removeLeaseHolder(id);
  }

  #reply(to: NodeId, { incarnation, sequence }: LeaseRequest, durationMs: number): void {
    const index = this.replica.core.lastIndex();
    this.replica.send(to, { kind: "leaseGrant", incarnation, sequence, index, durationMs });
  }
}

function isNewer(one: LeaseRequest, other: LeaseRequest): boolean {
  return (one.incarnation - other.incarnation || one.sequence - other.sequence) > 0;
}
