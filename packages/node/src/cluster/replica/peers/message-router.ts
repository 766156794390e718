/** Routes peer messages, other than those of Raft and Pub/Sub, to their handlers. */
import type { NodeId } from "@ferrite/raft";
import type { CopyCounts } from "../writes/copy-counts.ts";
import type { Evictor } from "../eviction/evictor.ts";
import type { EntryWriter } from "../writes/entry-writer.ts";
import type { FollowerLease } from "../reads/follower-lease.ts";
import type { LeaseGrants } from "../reads/lease-grants.ts";
import type { TransferRequests } from "../members/transfer-requests.ts";
import type { MajorityClock } from "../clocks/majority-clock.ts";
import type { Proposals } from "../writes/proposals.ts";
import type { SnapshotManager } from "../snapshots/snapshot-manager.ts";
import type { ColdTier } from "../tiering/cold-tier.ts";
import type { MessageWord, PeerPayload } from "../transport.ts";
import type { UsersAccess } from "../users/users-access.ts";
import type { SafeMode } from "../safe-mode/safe-mode.ts";

/** The delay before a batch that the leader refused is forwarded again. */
const REFUSED_PAUSE_MS = 20;

export interface PeerMessageHandlers {
  readonly entries: EntryWriter;
  readonly proposals: Proposals;
  readonly copies: CopyCounts;
  readonly access: UsersAccess;
  readonly leadership: TransferRequests;
  readonly eviction: Evictor;
  readonly leaseGrants: LeaseGrants;
  readonly followerLease: FollowerLease;
  readonly clocks: MajorityClock;
  readonly safeMode: SafeMode | undefined;
  readonly cold: ColdTier | undefined;
  snapshots(): SnapshotManager;
  monotonicMs(): number;
}

export class PeerMessageRouter {
  readonly #receivers: PeerMessageHandlers;

  constructor(receivers: PeerMessageHandlers) {
    this.#receivers = receivers;
  }

  receive(
    from: NodeId,
    payload: Exclude<PeerPayload, MessageWord | { readonly kind: "raft" }>,
  ): void {
    const { entries, proposals, copies, access, leadership } = this.#receivers;
    switch (payload.kind) {
      case "forward":
        return entries.receive(from, payload.batch);
      case "forwardRefused":
        return proposals.refused(payload, this.#receivers.monotonicMs() + REFUSED_PAUSE_MS);
      case "copiesQuery":
        return copies.answer(from, payload);
      case "copiesAnswer":
        return copies.answered(payload);
      case "leadershipAsk":
      case "leadershipAnswer":
        return leadership.receive(from, payload);
      case "snapshotAsk":
      case "snapshotOffer":
      case "chunkNotice":
      case "chunkRead":
      case "chunkBytes":
        return this.#receivers.snapshots().receiveDelegation(from, payload);
      case "memoryLimit":
      case "popularValues":
      case "useQuestion":
      case "useAnswer":
        return this.#receivers.eviction.receive(from, payload);
      case "segmentRead":
      case "segmentBytes":
        return this.#receivers.cold?.receive(from, payload);
      case "skipState":
        return this.#receivers.safeMode?.receive(from, payload);
      case "leaseRequest":
        return this.#receivers.leaseGrants.receive(from, payload);
      case "leaseGrant":
        return this.#receivers.followerLease.receive(payload);
      case "wallClock":
        return this.#receivers.clocks.heard(from, payload.wallMs);
      default:
        return access.receive(from, payload);
    }
  }
}
