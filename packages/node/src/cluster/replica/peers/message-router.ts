/** Routes peer messages, other than those of Raft and Pub/Sub, to their handlers. */
import type { NodeId } from "@ferrite/raft";
import type { CopyCounts } from "../writes/copy-counts.ts";
import type { Evictor } from "../eviction/evictor.ts";
import type { EntryWriter } from "../writes/entry-writer.ts";
import type { FollowerLease } from "../reads/follower-lease.ts";
import type { LeaseGrants } from "../reads/lease-grants.ts";
import type { TransferRequests } from "../members/transfer-requests.ts";
import type { Proposals } from "../writes/proposals.ts";
import type { SnapshotManager } from "../snapshots/snapshot-manager.ts";
import type { MessageWord, PeerPayload } from "../transport.ts";
import type { UsersAccess } from "../users/users-access.ts";
import type { ReplicaContext } from "../context/context.ts";
import type { Tiering } from "../tiering/tiering.ts";

/** The delay before a batch that the leader refused is forwarded again. */
const REFUSED_PAUSE_MS = 20;

interface Handlers extends ReplicaContext {
  readonly entries: EntryWriter;
  readonly proposals: Proposals;
  readonly copies: CopyCounts;
  readonly access: UsersAccess;
  readonly leadership: TransferRequests;
  readonly eviction: Evictor;
  readonly leaseGrants: LeaseGrants;
  readonly followerLease: FollowerLease;
  readonly tiering: Tiering | undefined;
  readonly snapshots: SnapshotManager;
}

export function routeMessage(
  replica: Handlers,
  from: NodeId,
  payload: Exclude<PeerPayload, MessageWord | { readonly kind: "raft" }>,
): void {
  switch (payload.kind) {
    case "forward":
      return replica.entries.receive(from, payload.batch);
    case "forwardRefused":
      return replica.proposals.refused(payload, replica.monotonicMs() + REFUSED_PAUSE_MS);
    case "copiesQuery":
      return replica.copies.answer(from, payload);
    case "copiesAnswer":
      return replica.copies.answered(payload);
    case "leadershipAsk":
    case "leadershipAnswer":
      return replica.leadership.receive(from, payload);
    case "snapshotAsk":
      return replica.snapshots.server.asked(from, payload);
    case "snapshotOffer":
      return replica.snapshots.sources.answered(from, payload);
    case "chunkNotice":
      return replica.snapshots.fetcher.announced(payload.chunk);
    case "chunkRead":
      return replica.snapshots.server.read(from, payload);
    case "chunkBytes":
      return replica.snapshots.fetcher.answered(from, payload);
    case "memoryLimit":
    case "memoryCapacity":
    case "popularValues":
    case "useQuestion":
    case "useAnswer":
      return replica.eviction.receive(from, payload);
    case "segmentRead":
    case "segmentBytes":
      return replica.tiering?.tier.receive(from, payload);
    case "skipState":
      return replica.ports.safeMode?.receive(from, payload);
    case "leaseRequest":
      return replica.leaseGrants.receive(from, payload);
    case "leaseGrant":
      return replica.followerLease.receive(payload);
    case "wallClock":
      return replica.majorityClock.heard(from, payload.wallMs);
    default:
      return replica.access.receive(from, payload);
  }
}
