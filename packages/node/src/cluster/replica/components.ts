/** Constructs the components of a replica. Each gets the replica as its context, and must not use a later one in its constructor. */
import type { Index } from "@ferrite/raft";
import type { Shortage } from "@ferrite/storage";
import { uuidBytes } from "../../engine/state-machine/batch.ts";
import { AppliedState } from "./writes/applied-state.ts";
import { BlockedReads } from "./blocking/blocked-reads.ts";
import { BlockedWrites } from "./blocking/blocked-writes.ts";
import { ReplicatedAnchors } from "./metadata/replicated-anchors.ts";
import { LogRetention } from "./backlog/log-retention.ts";
import { StoredEntries } from "./backlog/stored-entries.ts";
import { CopyCounts } from "./writes/copy-counts.ts";
import { DiskStepDowns } from "./disk/disk-step-downs.ts";
import { DiskWatch, diskWatchOptions } from "./disk/disk-watch.ts";
import { EntryWriter } from "./writes/entry-writer.ts";
import { TransferRequests } from "./members/transfer-requests.ts";
import { FollowerLease } from "./reads/follower-lease.ts";
import { LeaseGrants } from "./reads/lease-grants.ts";
import { LeaseReads } from "./reads/lease-reads.ts";
import { PubSubRelay } from "./peers/pubsub-relay.ts";
import { Outgoing } from "./peers/outgoing.ts";
import { DurationCounts } from "../../platform/os/duration-counts.ts";
import { Proposals } from "./writes/proposals.ts";
import { LinearizableReads } from "./reads/reads.ts";
import { ReadRunner } from "./reads/read-runner.ts";
import { Evictor } from "./eviction/evictor.ts";
import { ReplicatedSettings } from "./metadata/replicated-settings.ts";
import { ReplicatedMembers } from "./members/replicated-members.ts";
import { SnapshotManager } from "./snapshots/snapshot-manager.ts";
import { StateChecks } from "./checks/state-checks.ts";
import { tieringOf, type Tiering } from "./tiering/tiering.ts";
import { UsersAccess } from "./users/users-access.ts";
import { readCeiling } from "../../engine/state-machine/budget/budget.ts";
import { ReplicatedShards } from "./metadata/replicated-shards.ts";
import { ReplicaContext, type ContextEvents, type ContextPorts } from "./context/context.ts";
import type { ColdTier } from "./tiering/cold-tier.ts";
import type { StateVerdict } from "./checks/state-verdict.ts";
import type { ReplicaOptions } from "./options.ts";

export interface ReplicaEvents extends ContextEvents {
  /** The members' states were compared. */
  statesCompared?(verdict: StateVerdict): void;
}

export interface ReplicaPorts extends ContextPorts {
  /** The storage for the cold values of the state machines. Without it, no value moves to disk. */
  readonly cold?: ColdTier;
  readonly events: ReplicaEvents;
}

export abstract class ReplicaComponents extends ReplicaContext {
  // The disk.
  readonly diskWatch: DiskWatch;
  readonly stepDowns: DiskStepDowns;
  readonly retention: LogRetention = new LogRetention(this);
  readonly stored: StoredEntries = new StoredEntries(this);
  readonly snapshots: SnapshotManager;
  readonly tiering: Tiering | undefined;
  /** What the log lacks for further writes. The cold tier can lack space too. */
  #logShortage: Shortage | null = null;
  // Writes, from the clients to the state.
  readonly proposals: Proposals;
  /** The latency of writes through this node, from the first write of a batch until the batch is applied. */
  readonly writeDurations: DurationCounts = new DurationCounts();
  readonly entries: EntryWriter = new EntryWriter(this);
  readonly eviction: Evictor = new Evictor(this);
  readonly applied: AppliedState;
  readonly copies: CopyCounts = new CopyCounts(this);
  // Reads.
  readonly reads: LinearizableReads;
  readonly leases: LeaseReads;
  readonly leaseGrants: LeaseGrants;
  readonly followerLease: FollowerLease;
  readonly readRunner: ReadRunner;
  // Blocked clients.
  readonly blockedWrites: BlockedWrites = new BlockedWrites(this);
  readonly blockedReads: BlockedReads;
  // The other nodes.
  readonly outgoing: Outgoing = new Outgoing(this);
  readonly messages: PubSubRelay = new PubSubRelay(this);
  readonly leadership: TransferRequests = new TransferRequests(this);
  // The replicated state besides the keys.
  readonly access: UsersAccess = new UsersAccess(this);
  readonly members: ReplicatedMembers = new ReplicatedMembers(this);
  readonly settings: ReplicatedSettings = new ReplicatedSettings(this);
  readonly shards: ReplicatedShards = new ReplicatedShards(this);
  readonly anchors: ReplicatedAnchors = new ReplicatedAnchors(this);
  readonly checks: StateChecks;

  /** No closure created here may capture `options`, or the initial state and log would stay in memory for the node's lifetime. */
  constructor(options: ReplicaOptions, ports: ReplicaPorts) {
    super(options, ports);
    const { core, limits, pool, incarnation, firstRequestId } = this;
    const monotonicMs = (): number => this.monotonicMs();
    this.diskWatch = new DiskWatch(ports.log, diskWatchOptions(limits, monotonicMs));
    this.stepDowns = new DiskStepDowns(this, this.diskWatch);
    this.proposals = new Proposals({
      nodeBytes: uuidBytes(this.nodeId),
      incarnation,
      limits,
      pool,
      onTaken: (sinceMs, writes) =>
        this.writeDurations.add((monotonicMs() - sinceMs) / 1000, writes),
    });
    this.tiering = ports.cold && tieringOf(ports.cold, this);
    this.applied = new AppliedState(this);
    const { timeoutMs, resendAfterMs: askAgainAfterMs, leaseReads } = limits;
    this.reads = new LinearizableReads({ timeoutMs, askAgainAfterMs, firstRequestId });
    this.leases = new LeaseReads(
      {
        core,
        clock: ports.clock,
        appliedIndex: () => this.appliedIndex(),
        isEnabled: () =>
          leaseReads === "auto" ? this.settings.defaultConsistency === "lease" : leaseReads,
        events: { clockJumped: (jumpMs) => this.#clockJumped(jumpMs) },
      },
      limits,
    );
    this.leaseGrants = new LeaseGrants(this);
    this.followerLease = new FollowerLease(this);
    this.readRunner = new ReadRunner(
      this.machine,
      () => ports.random(),
      () => readCeiling(this.eviction.limits.own, limits.memory),
    );
    this.blockedReads = new BlockedReads(this.readRunner, this);
    this.machine.changes.reads = this.blockedReads;
    this.snapshots = new SnapshotManager(this, options.recovered.snapshot);
    this.snapshots.logGrew(options.recovered.olderEntries?.sizeBytes ?? 0);
    this.checks = new StateChecks(this, (verdict) => ports.events.statesCompared?.(verdict));
  }

  append(batch: Buffer): Index | null {
    return this.entries.append(batch);
  }

  /** The log reports which resource it lacks for further writes, or null once it has recovered. */
  diskLacks(shortage: Shortage | null): void {
    this.#logShortage = shortage;
    this.diskWatch.diskFull(shortage !== null);
    this.spaceChanged();
  }

  spaceChanged(): void {
    this.service.shortage = this.#logShortage ?? this.tiering?.tier.shortage ?? null;
    this.ports.events.diskSpace(this.service.shortage);
    if (this.service.isDiskFull) this.stepDowns.leaveFull(this.monotonicMs());
    this.plan();
  }

  #clockJumped(jumpMs: number): void {
    if (jumpMs > 0) {
      this.reads.distrustClock(this.monotonicMs());
      this.access.renew();
    }
    this.ports.events.clockJumped?.(jumpMs);
  }

  /** An index that covers every committed entry, or Infinity without a lease. */
  leasedReadIndex(): number {
    if (this.core.role() !== "leader") return this.followerLease.readIndex();
    return this.leases.remainingMs() > 0 ? this.core.commitIndex() : Infinity;
  }
}
