/**
 * Drives one Raft group on one node. It carries out the core's Ready output on the disk, network and state machine, and is the entry point
 * for the RESP server's reads and writes.
 *
 *   clients ─▶ proposals ─▶ core ─▶ log worker ─┐
 *      ▲                     │  └─▶ peers       │ durable
 *      └────── apply ◀── committed ◀────────────┘
 *
 * Work happens in rounds. Requests, messages, disk completions and ticks are recorded as they arrive, and one round soon afterwards
 * processes them together. That yields batching, group commit and coalesced socket writes.
 */
import type { Message, NodeId, Role } from "@ferrite/raft";
import type { KeyspaceApi, Shortage } from "@ferrite/storage";
import type { LookupCounters, ReadRun } from "../../engine/commands/command.ts";
import type { Consistency } from "../../engine/commands/arguments/consistency-levels.ts";
import type { DiskStallFacts } from "./disk/disk-watch.ts";
import type { Argv } from "../../engine/resp/argv.ts";
import type { Reply } from "../../engine/resp/reply.ts";
import { NODE_ACTOR_ID } from "../../engine/state-machine/batch.ts";
import { ReplicaError } from "../../engine/state-machine/errors.ts";
import { isInternalWrite } from "../../engine/state-machine/internal-writes.ts";
import type { KeyChangeListener } from "../../engine/state-machine/key-changes.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { NO_CHANGE } from "../../engine/state-machine/waiting-writes.ts";
import type { WriteClient } from "../../engine/state-machine/write-client.ts";
import type { AppliedState } from "./writes/applied-state.ts";
import type { LeaseReads } from "./reads/lease-reads.ts";
import type { ReplicaLimits, ReplicaOptions, ReplicaPorts } from "./options.ts";
import type { DurationCounts } from "../../platform/os/duration-counts.ts";
import type { Proposals } from "./writes/proposals.ts";
import type { ReadRunner } from "./reads/read-runner.ts";
import type { LinearizableReads } from "./reads/reads.ts";
import { InternalClient } from "./context/internal-client.ts";
import { isPubSubMessage } from "./peers/pubsub-relay.ts";
import { ReplicaParts } from "./components.ts";
import { leaderQuietMs, ticksUntilDue } from "./rounds/ticks.ts";
import type { Rounds } from "./rounds.ts";
import { rarelyNeedsRound, RoundWork } from "./rounds/rounds.ts";
import { LOADING } from "../../engine/commands/error-texts.ts";
import type { ServiceState } from "./context/service-state.ts";
import type { PeerPayload, TransportEvents } from "./transport.ts";
import { ANY_READER, type BlockedRequest, type Reader, type WritePath } from "./write-path.ts";
import { versionMarkEnd } from "../../engine/state-machine/command-record.ts";

const COMMAND_START = 0x2a;
const NOT_A_COMMAND = "ERR Protocol error: this is not a command";
const TIME_UNCONFIRMED =
  "CLUSTERDOWN a key of this read has just expired, and this node cannot write to the log to " +
  "confirm the expiry";

export class Replica implements WritePath, TransportEvents {
  readonly nodeId: NodeId;
  readonly core: ReplicaParts["core"];
  readonly service: ServiceState;
  readonly busy: ReplicaParts["busy"];
  readonly access: ReplicaParts["access"];
  readonly anchors: ReplicaParts["anchors"];
  readonly members: ReplicaParts["members"];
  readonly settings: ReplicaParts["settings"];
  readonly shards: ReplicaParts["shards"];
  readonly eviction: ReplicaParts["eviction"];
  readonly tiering: ReplicaParts["tiering"];
  readonly checks: ReplicaParts["checks"];
  readonly leadership: ReplicaParts["leadership"];
  readonly snapshots: ReplicaParts["snapshots"];
  readonly copies: ReplicaParts["copies"];
  readonly messages: ReplicaParts["messages"];
  readonly followerLease: ReplicaParts["followerLease"];
  readonly leaseGrants: ReplicaParts["leaseGrants"];
  readonly slowHolders: ReplicaParts["slowHolders"];
  readonly #ports: ReplicaPorts;
  readonly #parts: ReplicaParts;
  readonly #work: RoundWork;
  readonly #limits: ReplicaLimits;
  // Direct references for the hot path.
  readonly #rounds: Rounds;
  readonly #proposals: Proposals;
  readonly #applied: AppliedState;
  readonly #reads: LinearizableReads;
  readonly #leases: LeaseReads;
  readonly #readRunner: ReadRunner;
  /** The time spent in slow commands by which the timeouts of writes and reads have been postponed so far. */
  #postponedMs = 0;

  constructor(options: ReplicaOptions, ports: ReplicaPorts) {
    const parts = new ReplicaParts(options, ports, {
      work: () => work.run(),
      submit: (bytes, userId, client, aclRevision) =>
        this.#submit(bytes, { start: 0, end: bytes.length }, client, { userId, aclRevision }),
      confirmRead: (done) => this.confirmRead(done),
      fail: (error) => this.#fail(error),
    });
    const work = new RoundWork(parts, ports, options.limits.applyRecordsPerRound);
    this.#work = work;
    this.#ports = ports;
    this.#parts = parts;
    this.#limits = options.limits;
    this.nodeId = parts.nodeId;
    this.core = parts.core;
    this.service = parts.service;
    this.busy = parts.busy;
    this.access = parts.access;
    this.anchors = parts.anchors;
    this.members = parts.members;
    this.settings = parts.settings;
    this.shards = parts.shards;
    this.eviction = parts.eviction;
    this.tiering = parts.tiering;
    this.checks = parts.checks;
    this.leadership = parts.leadership;
    this.snapshots = parts.snapshots;
    this.copies = parts.copies;
    this.messages = parts.messages;
    this.followerLease = parts.followerLease;
    this.leaseGrants = parts.leaseGrants;
    this.slowHolders = parts.slowHolders;
    this.#rounds = parts.rounds;
    this.#proposals = parts.proposals;
    this.#applied = parts.applied;
    this.#reads = parts.reads;
    this.#leases = parts.leases;
    this.#readRunner = parts.readRunner;
    if (ports.cold?.shortage) parts.spaceChanged();
    this.#catchUp();
    this.#rounds.plan();
  }

  // ---- Write path -------------------------------------------------------------------------------------------

  submit(
    buffer: Buffer,
    start: number,
    end: number,
    client: WriteClient,
    userId: number,
  ): string | null {
    // A client's request must be a plain RESP array. Other first bytes denote internal writes or prefixes that only the
    // server may add.
    if (buffer[start] !== COMMAND_START) return NOT_A_COMMAND;
    return this.#submit(buffer, { start, end }, client, { userId });
  }

  submitRecord(...request: Parameters<WritePath["submitRecord"]>): string | null {
    const [buffer, start, end, client, userId] = request;
    if (isInternalWrite(buffer, start, end)) return NOT_A_COMMAND;
    return this.#submit(buffer, { start, end }, client, { userId });
  }

  resubmit(...[record, client, from]: Parameters<WritePath["resubmit"]>): string | null {
    return this.#submit(record, { start: 0, end: record.length }, client, from);
  }

  expectLongWrite(): void {
    this.#proposals.expectLongWrite();
  }

  shareBytes(): number {
    return this.#proposals.shareBytes;
  }

  submitBlocking(
    ...[{ buffer, start, end }, client, from]: Parameters<WritePath["submitBlocking"]>
  ): ReturnType<WritePath["submitBlocking"]> {
    if (buffer[versionMarkEnd(buffer, start)] !== COMMAND_START) return NOT_A_COMMAND;
    return this.#parts.blockedWrites.submit(buffer.subarray(start, end), client, from);
  }

  #submit(
    buffer: Buffer,
    range: { readonly start: number; readonly end: number },
    client: WriteClient,
    from: { readonly userId: number; readonly aclRevision?: number | undefined },
  ): string | null {
    const refusal = this.service.writeRefusal();
    if (refusal !== null) return refusal;
    const error = this.#proposals.submit(buffer, range.start, range.end, {
      client,
      clock: this.#ports.clock,
      userId: from.userId,
      aclRevision: from.aclRevision ?? this.#applied.machine.users.revision,
    });
    if (error === null) this.#rounds.plan();
    return error;
  }

  // ---- Read path --------------------------------------------------------------------------------------------

  confirmRead(done: (errorText: string | null) => void, level?: Consistency): void {
    if (this.service.isStopped) return done("CLUSTERDOWN this node is stopping");
    const index = level === "lease" ? this.#parts.leasedReadIndex() : Infinity;
    if (index === Infinity) this.#reads.add(done, this.#ports.clock.monotonicMs());
    else this.#reads.addLeased(done, index, this.#ports.clock.monotonicMs());
    this.#rounds.plan();
  }

  coldReads(): ReturnType<WritePath["coldReads"]> {
    return this.tiering?.isInUse === true ? this.tiering : null;
  }

  isNewLeader(): boolean {
    return this.machine.appliedTerm < this.core.term() && this.core.role() === "leader";
  }

  agreedTimeMs(): number {
    return this.#applied.machine.timeMs;
  }

  confirmTime(done: (errorText: string | null) => void): void {
    const client = new InternalClient(({ ok }) => done(ok ? null : TIME_UNCONFIRMED));
    const range = { start: 0, end: NO_CHANGE.length };
    const refusal = this.#submit(NO_CHANGE, range, client, { userId: NODE_ACTOR_ID });
    // `confirmRead` defers the callback, so that it does not run inside the caller.
    if (refusal !== null) this.confirmRead(() => done(TIME_UNCONFIRMED));
  }

  mayReadNow(level: Consistency, boundMs: number): boolean {
    if (level === "lease") return this.#parts.leasedReadIndex() <= this.machine.appliedIndex;
    if (level !== "bounded" || this.isNewLeader()) return false;
    return this.#leases.isWithinBound(this.#reads.freshAsOfMs + boundMs);
  }

  runRead(
    command: ReadRun,
    argv: Argv,
    reply: Reply,
    reader: Reader = ANY_READER,
    atMs: number = this.#parts.clock.nowMs(),
  ): void {
    // The read was admitted earlier, and the keys have since been dropped to free memory for a received snapshot.
    if (this.service.lacksKeys) return reply.error(LOADING);
    this.busy.commandBegins();
    this.#readRunner.run(command, argv, reply, reader, atMs);
  }

  runBlocking(...request: Parameters<WritePath["runBlocking"]>): BlockedRequest | null {
    this.busy.commandBegins();
    return this.#parts.blockedReads.run(...request);
  }

  /** Sets the counters for the keyspace hits and misses of reads. */
  countLookups(counters: LookupCounters): void {
    this.#readRunner.lookups = counters;
  }

  /** Gives reads the indexes that this node derives from its keyspace. */
  searchWith(...indexes: Parameters<ReadRunner["searchWith"]>): void {
    this.#readRunner.searchWith(...indexes);
  }

  readRefusal(): string | null {
    return this.service.readRefusal();
  }

  /** Sets the listener for key changes. */
  listenToKeys(changeListener: KeyChangeListener): void {
    this.#applied.keyChangeListener = changeListener;
  }

  // ---- Accessors --------------------------------------------------------------------------------------------

  get keyspace(): KeyspaceApi {
    return this.#applied.machine.keyspace;
  }

  /** See StoredEntries. */
  get logBytesRead(): number {
    return this.#parts.stored.readBytes;
  }

  get machine(): StateMachine {
    return this.#applied.machine;
  }

  role(): Role {
    return this.core.role();
  }

  /** See ReplicaView. */
  get expiresActively(): boolean {
    return this.#parts.entries.expiresActively;
  }

  set expiresActively(isActive: boolean) {
    this.#parts.entries.expiresActively = isActive;
  }

  /** The node's view of the leader's clock. */
  logicalNowMs(): number {
    return this.#parts.clock.nowMs();
  }

  /** The latency of writes through this node, from the first write of a batch until the batch is applied. */
  get writeDurations(): DurationCounts {
    return this.#parts.writeDurations;
  }

  /** The disk's stall status. */
  get disk(): DiskStallFacts {
    return this.#parts.disk.answers;
  }

  // ---- Ticks and lifecycle ----------------------------------------------------------------------------------

  /** Advances time by `count` ticks of `limits.tickMs`. `count` must not exceed `ticksUntilDue()`. */
  tick(count = 1): void {
    if (this.service.isStopped) return;
    const nowMs = this.#ports.clock.checkedMs();
    this.service.tick(nowMs);
    this.#parts.clocks.tick();
    this.#parts.stepDowns.watch(nowMs, this.#ports.events);
    this.#count(count);
    this.core.pushOverdueCommit();
    this.#postponeTimeouts(nowMs);
    this.#proposals.tick(nowMs, this.service.writeRefusal());
    this.#reads.tick(nowMs);
    this.followerLease.tick(nowMs);
    this.leaseGrants.tick(nowMs);
    this.access.tick();
    this.members.tick();
    this.checks.tick();
    this.#ports.safeMode?.tick();
    this.snapshots.tick();
    this.tiering?.tick(nowMs);
    this.#parts.stored.tick();
    this.#parts.retention.releaseIdleCache(this.machine.appliedIndex, nowMs);
    this.#parts.retention.trimDisk();
    this.copies.check();
    this.#parts.blockedWrites.tick();
    this.#parts.blockedReads.tick();
    this.eviction.notify();
    this.leadership.tick();
    if (this.service.isDiskFull) this.#parts.stepDowns.leaveFull(nowMs);
    else if (this.core.role() === "leader") this.#lead(nowMs);
    this.#rounds.plan();
  }

  #postponeTimeouts(nowMs: number): void {
    const totalMs = this.busy.totalMs();
    if (totalMs === this.#postponedMs) return;
    this.#proposals.postpone(totalMs - this.#postponedMs, nowMs);
    this.#reads.postpone(totalMs - this.#postponedMs, nowMs);
    this.#postponedMs = totalMs;
  }

  /** Advances time by idle ticks. Nothing was due in them, so only the core needs to count them. */
  idled(count: number): void {
    if (!this.service.isStopped) this.#count(count);
  }

  #count(ticks: number): void {
    if (!this.#parts.stepDowns.mayTick()) return;
    for (let tick = 0; tick < ticks; tick++) {
      this.#leases.ticks();
      this.core.tick();
    }
  }

  /** The first tick from now, counted from 1, at which there may be something to do. */
  ticksUntilDue(): number {
    return ticksUntilDue(this.#parts, this.#limits.tickMs);
  }

  /** How long the leader may be silent before the failure detector should probe it. */
  get leaderQuietMs(): number {
    return leaderQuietMs(this.#parts, this.#limits);
  }

  /** Appends the entries that a leader makes on its own initiative. */
  #lead(nowMs: number): void {
    this.#parts.entries.tick(nowMs);
    this.members.lead();
    this.#parts.absentNodes.tick();
  }

  /** Starts a leadership transfer if this node leads. Returns whether it started. */
  handOver(): boolean {
    const started = this.core.transferLeadership();
    this.#rounds.plan();
    return started;
  }

  /** Whether elements popped for disconnected clients may still have to be put back. */
  get mayOweElements(): boolean {
    return this.#parts.blockedWrites.giveBacks.mayOwe;
  }

  /** Rejects new requests and completes the pending ones. The log's owner closes the log. */
  stop(): void {
    if (this.service.isStopped) return;
    try {
      // The clients of a partly applied entry get their replies only if the entry is finished.
      this.#applied.endEntry();
    } catch (error) {
      return this.#fail(error as Error);
    }
    this.service.isStopped = true;
    this.snapshots.cancel();
    this.#ports.cold?.files.close();
    this.#parts.blockedWrites.stop(!this.#proposals.isIdle);
    this.#proposals.failAll();
    this.#parts.blockedReads.stop();
    this.access.stop();
    this.members.stop();
    this.leadership.stop();
    this.#reads.failAll("CLUSTERDOWN this node is stopping");
    this.#ports.events.roundDone();
  }

  /** The log reports which resource it lacks for further writes, or null once it has recovered. */
  diskLacks(shortage: Shortage | null): void {
    this.#parts.logShortage = shortage;
    this.#parts.disk.diskFull(shortage !== null);
    this.#parts.spaceChanged();
  }

  // ---- From the peers ---------------------------------------------------------------------------------------

  onPayload(from: NodeId, payload: PeerPayload, senderTimeMs: number): void {
    if (this.service.isStopped) return;
    this.busy.peerHeard(from);
    // Pub/Sub messages need no round.
    if (isPubSubMessage(payload)) return this.messages.received(from, payload);
    if (payload.kind === "raft") this.#receiveMessage(from, payload.message, senderTimeMs);
    else this.#parts.router.receive(from, payload);
    const needsRound = !rarelyNeedsRound(payload) || !this.copies.isIdle;
    if (needsRound || !this.#work.answer()) this.#rounds.plan();
  }

  #receiveMessage(from: NodeId, message: Message, senderTimeMs: number): void {
    if (this.#parts.stepDowns.isRefused(message)) return;
    if (message.kind === "voteRequest") this.#parts.clocks.notify(from);
    this.core.step(message);
    if (message.kind === "appendResponse") this.leaseGrants.progressed();
    if (from !== this.core.leader() || message.term !== this.core.term()) return;
    this.#parts.clock.heard(senderTimeMs);
    this.service.leaderHeard();
  }

  onConnected(peer: NodeId): void {
    // Batches sent over the old link may be lost. Apply drops any duplicates.
    if (peer === this.core.leader()) this.#proposals.sendAllAgain();
    this.#rounds.plan();
  }

  onDisconnected(peer: NodeId): void {
    this.core.peerUnreachable(peer);
    this.snapshots.disconnected(peer);
    this.messages.disconnected(peer);
    this.#rounds.plan();
  }

  /**
   * The failure detector has found that no member reaches the leader. This node stops rejecting votes on the leader's behalf and campaigns.
   * Each other voter decides by its own observations, so no election results while they still hear the leader.
   */
  leaderSuspected(leader: NodeId): void {
    if (this.service.isStopped) return;
    this.core.peerUnreachable(leader);
    this.#rounds.plan();
  }

  /**
   * A busy notice from the failure detector: `peer`, which is or follows `leader`, has been running commands for `busyMs`.
   * Returns whether that explains its silence.
   */
  peerBusy(peer: NodeId, leader: NodeId, busyMs: number): boolean {
    if (leader !== this.core.leader() || !this.busy.peerBusy(peer, busyMs)) return false;
    this.core.peerBusy(peer);
    if (peer === leader) this.service.leaderHeard();
    return true;
  }

  /**
   * After a restart, the node applies its log again as far as a leader reports it committed. The previous process may have applied entries
   * that are not even in the local log, so only a read index proves that this one has caught up. Until then, reads could go back in time.
   */
  #catchUp(): void {
    const done = (errorText: string | null): void => {
      if (errorText === null) this.service.isCaughtUp = true;
      else if (!this.service.isStopped) this.#catchUp();
    };
    this.#reads.add(done, this.#ports.clock.monotonicMs());
  }

  #fail(cause: Error): void {
    this.stop();
    const isOwn = cause instanceof ReplicaError;
    this.#ports.events.failed(isOwn ? cause : new ReplicaError("DEFECT", cause.message, { cause }));
  }
}
