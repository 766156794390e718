/** Constructs and wires the components of a replica. Their control flow is in replica.ts (external events) and round-work.ts (rounds). */
import { RaftCore, type HardState, type NodeId } from "@ferrite/raft";
import type { Shortage } from "@ferrite/storage";
import { isAloneIn } from "../../engine/membership/configuration-roles.ts";
import { uuidBytes, uuidText } from "../../engine/state-machine/batch.ts";
import { NO_POOL, type EntryPool } from "../../engine/state-machine/entry-pool.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import type { WriteClient } from "../../engine/state-machine/write-client.ts";
import { AppliedState } from "./writes/applied-state.ts";
import { departing } from "../../engine/membership/member-record.ts";
import { AbsentNodes } from "./blocking/absent-nodes.ts";
import { BlockedReads } from "./blocking/blocked-reads.ts";
import { BlockedWrites } from "./blocking/blocked-writes.ts";
import { ReplicatedAnchors } from "./metadata/replicated-anchors.ts";
import { AppendBackpressure } from "./backlog/append-backpressure.ts";
import { LogRetention } from "./backlog/log-retention.ts";
import { StoredEntries } from "./backlog/stored-entries.ts";
import { BusyTime } from "./clocks/busy-time.ts";
import { CacheMemory } from "./context/cache-memory.ts";
import { CopyCounts } from "./writes/copy-counts.ts";
import { DiskStepDowns } from "./disk/disk-step-downs.ts";
import { DiskWatch, diskWatchOptions } from "./disk/disk-watch.ts";
import { EntryWriter } from "./writes/entry-writer.ts";
import { TransferRequests } from "./members/transfer-requests.ts";
import { FollowerLease } from "./reads/follower-lease.ts";
import { LeaseGrants } from "./reads/lease-grants.ts";
import { LeaseReads } from "./reads/lease-reads.ts";
import { SlowHolders } from "./reads/slow-holders.ts";
import { LogicalClock } from "./clocks/logical-clock.ts";
import { MajorityClock } from "./clocks/majority-clock.ts";
import { PubSubRelay } from "./peers/pubsub-relay.ts";
import {
  raftOptions,
  REQUEST_ID_START_MAX,
  type ReplicaOptions,
  type ReplicaPorts,
} from "./options.ts";
import { Outgoing } from "./peers/outgoing.ts";
import { PeerMessageRouter } from "./peers/message-router.ts";
import { DurationCounts } from "../../platform/os/duration-counts.ts";
import { Proposals } from "./writes/proposals.ts";
import { LinearizableReads } from "./reads/reads.ts";
import { ReadRunner } from "./reads/read-runner.ts";
import { ReadyWrites } from "./writes/ready-writes.ts";
import { newStateChecks } from "./replica-checks.ts";
import { Evictor } from "./eviction/evictor.ts";
import { ReplicatedSettings } from "./metadata/replicated-settings.ts";
import { ReplicatedMembers } from "./members/replicated-members.ts";
import { Rounds } from "./rounds.ts";
import { ServiceState } from "./context/service-state.ts";
import { SnapshotManager } from "./snapshots/snapshot-manager.ts";
import type { StateChecks } from "./checks/state-checks.ts";
import { tieringOf, type Tiering } from "./tiering/tiering.ts";
import type { PeerPayload } from "./transport.ts";
import { UsersAccess } from "./users/users-access.ts";
import { readCeiling, writeCeiling } from "../../engine/state-machine/budget/memory-ceiling.ts";
import { ReplicatedShards } from "./metadata/replicated-shards.ts";

/** Callbacks from the components to the replica. */
export interface ReplicaCalls {
  /** Runs one round: one pass of the replica's loop over all pending input. */
  work(): void;
  /** Submits an internal write. Returns an error reply if it is rejected. */
  readonly submit: (
    bytes: Buffer,
    userId: number,
    client: WriteClient,
    aclRevision?: number,
  ) => string | null;
  /** Calls `done(null)` when a read started now is linearizable here, or with an error text. */
  confirmRead(done: (errorText: string | null) => void): void;
  /** Stops the replica with a fatal error. */
  fail(error: Error): void;
}

export class ReplicaParts {
  readonly nodeId: NodeId;
  readonly core: RaftCore;
  readonly clock: LogicalClock;
  readonly clocks: MajorityClock;
  /** Whether this node may serve. */
  readonly service: ServiceState;
  readonly rounds: Rounds;
  readonly busy: BusyTime;
  readonly monotonicMs: () => number;
  // Writes, from the clients to the state.
  readonly pool: EntryPool;
  readonly proposals: Proposals;
  /** The latency from the first write of a batch until the batch is applied. */
  readonly writeDurations: DurationCounts = new DurationCounts();
  readonly entries: EntryWriter;
  readonly eviction: Evictor;
  readonly tiering: Tiering | undefined;
  readonly writes: ReadyWrites;
  readonly applied: AppliedState;
  // Reads.
  readonly reads: LinearizableReads;
  readonly leases: LeaseReads;
  readonly leaseGrants: LeaseGrants;
  readonly slowHolders: SlowHolders;
  readonly followerLease: FollowerLease;
  readonly readRunner: ReadRunner;
  // Blocked clients.
  readonly blockedWrites: BlockedWrites;
  readonly blockedReads: BlockedReads;
  readonly absentNodes: AbsentNodes;
  // The other nodes.
  readonly outgoing: Outgoing;
  readonly router: PeerMessageRouter;
  readonly copies: CopyCounts;
  /** Pub/Sub traffic, which bypasses the log. */
  readonly messages: PubSubRelay;
  readonly leadership: TransferRequests;
  readonly snapshots: SnapshotManager;
  readonly retention: LogRetention;
  readonly stored: StoredEntries;
  // The disk.
  readonly disk: DiskWatch;
  readonly stepDowns: DiskStepDowns;
  /** What the log lacks for further writes. The cold tier can lack space too. */
  logShortage: Shortage | null = null;
  readonly spaceChanged: () => void;
  // The replicated state besides the keys.
  readonly access: UsersAccess;
  readonly members: ReplicatedMembers;
  readonly settings: ReplicatedSettings;
  readonly shards: ReplicatedShards;
  readonly anchors: ReplicatedAnchors;
  readonly checks: StateChecks;

  /** No closure created here may capture `recovered`, or the initial state and log would stay in memory for the node's lifetime. */
  constructor({ recovered, ...options }: ReplicaOptions, ports: ReplicaPorts, calls: ReplicaCalls) {
    const { limits } = options;
    this.rounds = new Rounds({
      defer: (run) => ports.defer(run),
      isStopped: () => this.service.isStopped,
      work: () => calls.work(),
      failed: (error) => calls.fail(error),
    });
    this.nodeId = options.nodeId;
    const plan = (): void => this.rounds.plan();
    this.clocks = new MajorityClock({
      nodeId: options.nodeId,
      clock: ports.clock,
      members: () => [...this.machine.configuration.voters, ...this.machine.configuration.learners],
      voters: () => this.machine.configuration.voters,
      notify: (to, wallMs) => {
        ports.transport.send(to, { kind: "wallClock", wallMs: Math.max(0, Math.floor(wallMs)) });
      },
    });
    this.clock = new LogicalClock(this.clocks);
    this.clock.applied(recovered.machine.timeMs);
    const monotonicMs = (): number => ports.clock.monotonicMs();
    this.monotonicMs = monotonicMs;
    this.busy = new BusyTime({
      monotonicMs,
      defer: (run) => ports.defer(run),
      leader: () => this.core.leader(),
    });
    const leads = (): boolean => this.core.role() === "leader";
    this.service = new ServiceState(limits, { monotonicMs, leads });
    const hardState: HardState = recovered.hardState ?? { term: 0, vote: null, commit: 0 };
    const seed = Math.floor(ports.random() * 0xffffffff);
    const pool = ports.transport.pool ?? NO_POOL;
    this.pool = pool;
    const memory = new CacheMemory(limits.logCacheBytesMax, ports.touchMemory, pool);
    this.core = new RaftCore(raftOptions({ ...options, recovered }, { hardState, seed, memory }));
    const isAlone = (): boolean => isAloneIn(this.machine.configuration, this.nodeId);
    this.disk = new DiskWatch(ports.log, diskWatchOptions(limits, monotonicMs));
    const { electionTimeoutMs } = limits;
    this.stepDowns = new DiskStepDowns(this.disk, { core: this.core, electionTimeoutMs, isAlone });
    this.spaceChanged = () => {
      this.service.shortage = this.logShortage ?? ports.cold?.shortage ?? null;
      ports.events.diskSpace(this.service.shortage);
      if (this.service.isDiskFull) this.stepDowns.leaveFull(monotonicMs());
      plan();
    };
    this.proposals = new Proposals({
      nodeBytes: uuidBytes(options.nodeId),
      incarnation: options.incarnation,
      limits,
      pool,
      onTaken: (sinceMs, writes) => {
        this.writeDurations.add((monotonicMs() - sinceMs) / 1000, writes);
      },
    });
    this.blockedWrites = new BlockedWrites({
      ownKey: () => this.entries.ownKey,
      machine: () => this.machine,
      commands: ports.commands,
      monotonicMs,
      isCaughtUp: () => !this.service.isLoading,
      isDeparting: () => departing(this.machine.members.change) === this.nodeId,
      submit: calls.submit,
      giveBackFailed: (errorText) => ports.events.giveBackFailed?.(errorText),
      sendCommit: (nodeKey) => {
        if (leads()) this.core.pushCommit(uuidText(nodeKey));
      },
    });
    this.absentNodes = new AbsentNodes({
      nodeId: this.nodeId,
      core: this.core,
      machine: () => this.machine,
      monotonicMs,
      connected: (peer) => ports.transport.connected(peer),
      submit: calls.submit,
    });
    this.tiering = ports.cold && tieringOf(ports.cold, this, ports.commands);
    this.applied = new AppliedState(recovered.machine, {
      gate: this.tiering?.gate,
      safeMode: ports.safeMode,
      core: this.core,
      clock: this.clock,
      awaitsMessage: (originKey) => this.messages.logged(uuidText(originKey)),
      proposals: this.proposals,
      service: this.service,
      log: this.disk,
      events: ports.events,
      ownKey: () => this.entries.ownKey,
      usersChanged: (change, index) => this.access.changed(change, index),
      stateWrite: (words, origin, index) => this.checks.applied(words, origin, index),
      doubtState: () => this.checks.doubt(),
      membersChanged: () => this.members.changed(),
      stateAdvanced: () => this.shards.stateAdvanced(),
      waiting: this.blockedWrites,
      keyspaceReplaced: () => {
        this.readRunner.machine = this.machine;
      },
      plan,
    });
    this.outgoing = new Outgoing({
      safeMode: ports.safeMode,
      throttle: new AppendBackpressure({
        unappliedBytesMax: Math.min(limits.logCacheBytesMax, limits.inflightBytesMax),
        unappliedBytes: () => this.applied.waitingBytes,
        commitIndex: () => this.core.commitIndex(),
      }),
      nodeId: options.nodeId,
      core: this.core,
      transport: ports.transport,
      snapshots: () => this.snapshots,
      plan,
    });
    this.entries = new EntryWriter({
      nodeId: options.nodeId,
      core: this.core,
      clock: this.clock,
      pool,
      machine: () => this.machine,
      isMember: (id) => this.machine.members.get(id) !== undefined,
      hasSpace: () => !this.service.isDiskFull,
      memoryCeilingBytes: () => writeCeiling(this.eviction.limits.own, limits.memory),
      holds: (sizeBytes, appendedBytes) => this.eviction.holds(sizeBytes, appendedBytes),
      random: () => ports.random(),
      send: (to, payload) => ports.transport.send(to, payload),
      monotonicMs: () => ports.clock.monotonicMs(),
      after: (delayMs, run) => ports.after(delayMs, run),
      planRound: () => this.rounds.plan(),
    });
    const firstRequestId = 1 + Math.floor(ports.random() * REQUEST_ID_START_MAX);
    this.eviction = new Evictor(
      {
        nodeId: options.nodeId,
        machine: () => this.machine,
        leader: () => this.core.leader(),
        monotonicMs,
        nowMs: () => this.clock.nowMs(),
        random: () => ports.random(),
        connected: (peer) => ports.transport.connected(peer),
        send: (to, payload) => {
          this.outgoing.send(to, payload);
          plan();
        },
        append: (batch) => this.entries.append(batch),
        compactor: this.tiering?.compactor,
        loader: this.tiering?.tier.loader,
        plan,
      },
      { maxMemoryBytes: limits.maxMemoryBytes, samples: limits.maxMemorySamples, firstRequestId },
    );
    const { timeoutMs, resendAfterMs: askAgainAfterMs } = limits;
    this.reads = new LinearizableReads({ timeoutMs, askAgainAfterMs, firstRequestId });
    const appliedIndex = (): number => this.machine.appliedIndex;
    const clockJumped = (jumpMs: number): void => {
      if (jumpMs > 0) {
        this.reads.distrustClock(monotonicMs());
        this.access.renew();
      }
      ports.events.clockJumped?.(jumpMs);
    };
    const { leaseReads } = limits;
    const isEnabled = (): boolean =>
      leaseReads === "auto" ? this.settings.defaultConsistency === "lease" : leaseReads;
    this.leases = new LeaseReads(
      { core: this.core, clock: ports.clock, appliedIndex, isEnabled, events: { clockJumped } },
      limits,
    );
    this.readRunner = new ReadRunner(
      this.machine,
      () => ports.random(),
      () => readCeiling(this.eviction.limits.own, limits.memory),
    );
    this.blockedReads = new BlockedReads(this.readRunner, {
      monotonicMs,
      nowMs: () => this.clock.nowMs(),
    });
    this.applied.awaitedReads = this.blockedReads;
    this.writes = new ReadyWrites(this.disk, hardState, {
      written: (entries) => {
        for (const entry of entries) this.snapshots.logGrew(entry.data.length);
        this.blockedWrites.foresee(entries);
      },
      durable: (messages, last) => {
        if (this.service.isStopped) return;
        this.outgoing.release(messages);
        if (last !== undefined) this.core.persisted({ index: last.index, term: last.term });
        this.leaseGrants.progressed();
        // Usually this only releases an acknowledgement, which the link sends without a round.
        if (this.core.hasReady() || !this.copies.isIdle) plan();
      },
    });
    const send = (to: NodeId, payload: PeerPayload): void => {
      this.outgoing.send(to, payload);
      plan();
    };
    const followerLeaseMs = Math.min(limits.followerLeaseMsMax, this.leases.lengthMs);
    this.slowHolders = new SlowHolders(
      {
        core: this.core,
        monotonicMs,
        suspended: (holder, durationMs) => ports.events.leaseSuspended?.(holder, durationMs),
      },
      limits.leaseDelayMsMax,
    );
    this.leaseGrants = new LeaseGrants(
      {
        core: this.core,
        slowHolders: this.slowHolders,
        monotonicMs,
        leaderLeaseMs: () => this.leases.remainingMs(),
        send,
      },
      followerLeaseMs,
    );
    this.followerLease = new FollowerLease(
      {
        core: this.core,
        clock: ports.clock,
        incarnation: options.incarnation,
        mayHold: () => leaseReads === true || (isEnabled() && this.core.role() !== "learner"),
        send,
      },
      followerLeaseMs,
    );
    this.leadership = new TransferRequests(
      { nodeId: this.nodeId, core: this.core, monotonicMs, send, plan },
      firstRequestId,
    );
    const expedite = (): void => {
      this.core.pushCommit();
      plan();
    };
    this.copies = new CopyCounts({ core: this.core, monotonicMs, send, expedite }, firstRequestId);
    const submit = calls.submit;
    this.access = new UsersAccess(
      {
        nodeId: options.nodeId,
        core: this.core,
        monotonicMs,
        checkedMs: () => ports.clock.checkedMs(),
        busyMs: () => this.busy.totalMs(),
        users: () => this.machine.users,
        appliedIndex,
        isCaughtUp: () => this.service.isCaughtUp,
        lacksKeys: () => this.service.lacksKeys,
        isAlone,
        defer: (run) => ports.defer(run),
        confirm: (done) => calls.confirmRead(done),
        submit,
        send,
        plan,
      },
      { maxStalenessMs: limits.aclMaxStalenessMs, firstRequestId },
    );
    this.router = new PeerMessageRouter({
      safeMode: ports.safeMode,
      entries: this.entries,
      proposals: this.proposals,
      copies: this.copies,
      access: this.access,
      leadership: this.leadership,
      eviction: this.eviction,
      cold: ports.cold,
      clocks: this.clocks,
      leaseGrants: this.leaseGrants,
      followerLease: this.followerLease,
      snapshots: () => this.snapshots,
      monotonicMs,
    });
    this.messages = new PubSubRelay({
      nodeId: options.nodeId,
      incarnation: options.incarnation,
      transport: ports.transport,
      machine: () => this.machine,
      leads,
      submit,
      monotonicMs,
      appliedIndex,
      reachedIndex: () => this.applied.reachedIndex,
      confirmRead: (done) => calls.confirmRead(done),
      defer: (run) => ports.defer(run),
    });
    this.anchors = new ReplicatedAnchors({ anchors: () => this.machine.anchors, submit });
    this.members = new ReplicatedMembers({
      nodeId: options.nodeId,
      core: this.core,
      machine: () => this.machine,
      electionTimeoutMs,
      monotonicMs,
      timeMs: () => this.clock.nowMs(),
      connected: (peer) => ports.transport.connected(peer),
      featureLevelOf: (peer) => ports.featureLevelOf(peer),
      append: (kind, record) => this.entries.lead(kind, record),
      newSecret: ports.newSecret,
      submit,
    });
    this.settings = new ReplicatedSettings({ machine: () => this.machine, submit });
    this.shards = new ReplicatedShards({
      machine: () => this.machine,
      submit,
      wakeReads: () => {
        this.blockedReads.allChanged();
        this.blockedReads.serve(null);
      },
      expectLongWrite: () => this.proposals.expectLongWrite(),
    });
    this.stored = new StoredEntries({
      core: this.core,
      logCursor: ports.logCursor,
      events: ports.events,
      appendBytesMax: limits.appendBytesMax,
      isStopped: () => this.service.isStopped,
      plan,
    });
    this.retention = new LogRetention({
      core: this.core,
      log: ports.log,
      cacheBytesMax: limits.logCacheBytesMax,
      memory,
      snapshotLogBytes: () => this.snapshots.thresholdBytes,
      isDiskFull: () => this.service.isDiskFull,
    });
    this.snapshots = new SnapshotManager({
      retention: this.retention,
      tiering: this.tiering,
      replica: options,
      latest: recovered.snapshot,
      core: this.core,
      ports,
      firstRequestId,
      machine: () => this.machine,
      onRestored: (meta, machine) => this.applied.adopt(meta, machine),
      onChunk: (chunk) => this.core.step(chunk),
      entries: this.applied,
      endOtherWalks: () => this.checks.giveUp(),
      maxMemoryBytes: () => this.eviction.limits.own,
      fail: (error) => calls.fail(error),
      confirmRead: (done) => calls.confirmRead(done),
      schedule: plan,
    });
    this.snapshots.logGrew(recovered.left?.sizeBytes ?? 0);
    this.checks = newStateChecks(
      this,
      { ports, submit, fail: (error) => calls.fail(error) },
      limits,
    );
  }

  /** An index that covers every committed entry, or Infinity without a lease. */
  leasedReadIndex(): number {
    if (this.core.role() !== "leader") return this.followerLease.readIndex();
    return this.leases.remainingMs() > 0 ? this.core.commitIndex() : Infinity;
  }

  /** The current state machine. Installing a snapshot replaces it. */
  get machine(): StateMachine {
    return this.applied.machine;
  }
}
