/** The leader role (paper, figure 2, "leaders"). It accepts proposals, replicates and commits them, and confirms reads. */
import { commitRule } from "./commit-rule.ts";
import {
  decodeConfiguration,
  encodeConfiguration,
  isJoint,
  leaveJoint,
  validateTransition,
} from "./configuration.ts";
import { invariant } from "./errors.ts";
import { LeadershipTransfer } from "./leadership-transfer.ts";
import { LeaderLease } from "./lease.ts";
import { PreferredLeader } from "./preferred-leader.ts";
import { isQuorum, quorumIndex } from "./quorum.ts";
import { ReadOnly, type ReadRequest } from "./read-only.ts";
import { Replicator } from "./replicator.ts";
import { EntryKind, type Index, type Message, type NodeId } from "./types.ts";
import type { ProposeResult } from "./core-api.ts";
import type { Progress } from "./progress.ts";
import type { RoleBehaviour, Transitions } from "./role.ts";
import type { RaftState } from "./state.ts";

const NO_DATA: Uint8Array = new Uint8Array(0);

/** An idle leader multiplies its heartbeat interval by this factor. */
const IDLE_FACTOR = 3;
/** An idle leader still sends at least this many heartbeats per election timeout. */
const IDLE_HEARTBEATS_MIN = 4;

/** The heartbeat interval of an idle leader. The arguments and the result share one unit, ticks or milliseconds. */
export function idleHeartbeatInterval(heartbeatInterval: number, electionTimeout: number): number {
  const idleInterval = Math.min(
    IDLE_FACTOR * heartbeatInterval,
    Math.floor(electionTimeout / IDLE_HEARTBEATS_MIN),
  );
  return Math.max(heartbeatInterval, idleInterval);
}

export class Leader implements RoleBehaviour {
  readonly role = "leader";
  readonly replicator: Replicator;
  readonly transfer: LeadershipTransfer;
  readonly lease: LeaderLease;
  readonly #preferred: PreferredLeader;
  readonly #state: RaftState;
  readonly #transitions: Transitions;
  readonly #reads: ReadOnly = new ReadOnly();
  /**
   * The highest index that a quorum has stored. Commits also wait for the followers that share the lease (lease
   * holders), so it may be above the commit index.
   */
  quorumStoredIndex: Index = 0;
  #heartbeatElapsedTicks = 0;
  #uncommittedBytes: number;

  constructor(state: RaftState, transitions: Transitions) {
    this.#state = state;
    this.#transitions = transitions;
    this.#uncommittedBytes = state.log.dataBytesOf(state.commitIndex + 1, state.log.lastIndex);
    this.replicator = new Replicator(state);
    this.transfer = new LeadershipTransfer(state, this.replicator);
    this.lease = new LeaderLease(state, this.replicator, this.transfer);
    this.#preferred = new PreferredLeader(state, this.replicator, this.transfer);
  }

  /**
   * A leader commits the entries of earlier terms by committing one of its own term (paper, sections 5.4.2 and 8). The appends that
   * carry this no-op also serve as the first heartbeat.
   */
  begin(): void {
    this.#append(NO_DATA, EntryKind.NoOp);
  }

  tick(): void {
    this.replicator.tick();
    this.transfer.tick();
    this.lease.tick();
    if (!this.#hearsQuorum()) {
      // Check-quorum: the other nodes may have elected a new leader, which clients cannot reach through this node.
      this.#transitions.becomeFollower(this.#state.term, null);
      return;
    }
    this.#preferred.tick();
    this.#heartbeatElapsedTicks += 1;
    if (this.#heartbeatElapsedTicks >= this.#heartbeatIntervalTicks()) {
      this.#broadcastHeartbeat();
    }
  }

  missTicks(count: number): void {
    this.#heartbeatElapsedTicks += count;
  }

  ticksUntilDue(): number {
    if (this.transfer.target !== null || this.replicator.owesCommit() || !this.#hearsQuorum()) {
      return 1;
    }
    const preferredTicks = this.#preferred.ticksUntilDue();
    if (this.replicator.isAlone) {
      return preferredTicks;
    }
    const heartbeatTicks = this.#heartbeatIntervalTicks() - this.#heartbeatElapsedTicks;
    const peersTicks = this.replicator.ticksUntilDue();
    return Math.max(1, Math.min(heartbeatTicks, peersTicks, preferredTicks));
  }

  step(message: Message): void {
    if (message.kind === "readIndexRequest") {
      // Learners and nodes outside the current configuration may read too.
      this.#reads.ask({ from: message.from, requestId: message.requestId });
      this.replicator.expedite(message.from);
    }
    const progress = this.replicator.get(message.from);
    if (progress === undefined) {
      return;
    }
    this.replicator.heard(progress);
    switch (message.kind) {
      case "appendResponse":
        this.#afterProgress(progress, this.replicator.appendAnswered(progress, message));
        return;
      case "snapshotResponse":
        this.#afterProgress(progress, this.replicator.snapshotAnswered(progress, message));
        return;
      case "heartbeatResponse":
        this.replicator.heartbeatAnswered(progress);
        this.#readRoundAnswered(progress, message.readRound);
        this.lease.promised(progress.id, message.leaseTick ?? 0);
        this.transfer.proceed(progress.id);
        return;
      default:
        // Late vote responses and messages meant for followers are ignored.
        return;
    }
  }

  propose(data: Uint8Array, kind: EntryKind): ProposeResult {
    const { id, log, options, term } = this.#state;
    if (this.transfer.target !== null) {
      return { accepted: false, reason: "transferring", leader: id };
    }
    if (kind === EntryKind.Configuration) {
      if (this.#configurationIsPending()) {
        return { accepted: false, reason: "configurationPending", leader: id };
      }
      validateTransition(this.#state.configuration, decodeConfiguration(data));
    } else if (
      data.byteLength > 0 &&
      this.#uncommittedBytes > 0 &&
      this.#uncommittedBytes + data.byteLength > options.uncommittedBytesMax
    ) {
      return { accepted: false, reason: "overloaded", leader: id };
    }
    this.#append(data, kind);
    return { accepted: true, index: log.lastIndex, term };
  }

  readIndex(requestId: number): void {
    this.#reads.ask({ from: this.#state.id, requestId });
  }

  peerUnreachable(peer: NodeId): void {
    this.replicator.unreachable(peer);
  }

  durableAdvanced(): void {
    this.#advanceCommit();
  }

  removeLeaseHolder(peer: NodeId): void {
    if (!this.#state.leaseHolders.delete(peer)) {
      return;
    }
    if (this.transfer.target !== null) {
      this.transfer.proceed(this.transfer.target);
    }
    this.#advanceCommit();
  }

  hasWork(): boolean {
    return this.replicator.hasWork() || this.#canBeginRound();
  }

  flush(): void {
    if (this.#canBeginRound()) {
      this.#beginRound();
    }
    this.replicator.flush();
  }

  leave(): void {
    this.lease.leave();
    for (const request of this.#reads.drain()) {
      this.#answerRead(request, 0);
    }
  }

  /** Asks the best successor to campaign now, so that the cluster need not wait for an election timeout. */
  handOver(): void {
    const successor = this.transfer.mostCaughtUp();
    if (successor !== null) {
      this.transfer.sendTimeoutNow(successor);
    }
  }

  #append(data: Uint8Array, kind: EntryKind): void {
    const { log, term } = this.#state;
    const isConfiguration = this.#state.append({ index: log.lastIndex + 1, term, kind, data });
    this.#uncommittedBytes += data.byteLength;
    this.replicator.logGrew();
    if (isConfiguration) {
      this.replicator.syncMembers();
      // The quorum has changed. Pending read rounds (heartbeats that confirm ReadIndex requests) may already satisfy
      // it, and removed voters will never respond.
      this.#confirmReads();
    }
  }

  #afterProgress(progress: Progress, advanced: boolean): void {
    this.transfer.proceed(progress.id);
    if (advanced) {
      this.#advanceCommit();
    }
  }

  /** Only entries of the current term are committed by counting replicas. Earlier ones commit with them (paper, section 5.4.2). */
  #advanceCommit(): void {
    const { log, term, configuration } = this.#state;
    const stored = quorumIndex(configuration, (voter) => this.replicator.matchOf(voter));
    this.quorumStoredIndex = stored;
    const agreed = Math.min(stored, this.lease.commitIndexMax());
    const before = this.#state.commitIndex;
    if (agreed <= before || !commitRule.allows(log, agreed, term)) {
      return;
    }
    invariant(agreed <= log.lastIndex, "commitBeyondLog", "a quorum has more than the leader");
    this.#state.commitTo(agreed);
    this.#uncommittedBytes -= log.dataBytesOf(before + 1, agreed);
    this.#afterConfigurationCommit();
  }

  #afterConfigurationCommit(): void {
    const { configuration, configurations, commitIndex } = this.#state;
    if (configurations.currentIndex() > commitIndex) {
      return;
    }
    if (isJoint(configuration)) {
      // The current leader leaves a committed joint configuration, even if another leader entered it.
      this.#append(encodeConfiguration(leaveJoint(configuration)), EntryKind.Configuration);
      this.#advanceCommit();
      return;
    }
    if (!this.#state.isVoter()) {
      // Thesis, section 4.2.2: a leader that is not in the new configuration steps down once that is committed.
      this.replicator.pushCommit(undefined);
      this.replicator.flush();
      this.handOver();
      this.#transitions.becomeFollower(this.#state.term, null);
    }
  }

  /** Allows one change at a time, and none before this term's no-op is committed (the single-server membership bug of 2015). */
  #configurationIsPending(): boolean {
    const { configuration, configurations, commitIndex } = this.#state;
    return (
      configurations.currentIndex() > commitIndex ||
      isJoint(configuration) ||
      !this.#hasCommittedInTerm()
    );
  }

  #hasCommittedInTerm(): boolean {
    return this.#state.log.matches(this.#state.commitIndex, this.#state.term);
  }

  #hearsQuorum(): boolean {
    const { configuration, id } = this.#state;
    return isQuorum(configuration, (voter) => {
      const progress = this.replicator.get(voter);
      return voter === id || (progress !== undefined && this.replicator.isActive(progress));
    });
  }

  /**
   * Heartbeats are most of an idle cluster's work. They are sent less often while every follower is caught up and has responded to the
   * last one.
   */
  #heartbeatIntervalTicks(): number {
    const { heartbeatIntervalTicks, electionTimeoutTicks } = this.#state.options;
    const idleTicks = idleHeartbeatInterval(heartbeatIntervalTicks, electionTimeoutTicks);
    const isLeaderIdle =
      idleTicks > heartbeatIntervalTicks &&
      this.#reads.pendingRound() === 0 &&
      this.lease.offer() === undefined &&
      this.replicator.isLeaderIdle(this.#heartbeatElapsedTicks + idleTicks);
    return isLeaderIdle ? idleTicks : heartbeatIntervalTicks;
  }

  #broadcastHeartbeat(): void {
    this.#heartbeatElapsedTicks = 0;
    const { outbox, id, term, commitIndex } = this.#state;
    const readRound = this.#reads.pendingRound();
    const lease = this.lease.offer();
    for (const progress of this.replicator.peers()) {
      outbox.send({
        kind: "heartbeat",
        from: id,
        to: progress.id,
        term,
        commit: Math.min(commitIndex, progress.matchIndex),
        readRound,
        ...(lease === undefined ? {} : { lease }),
      });
    }
  }

  /** Until this term's no-op is committed, the commit index may lag behind writes that an earlier leader acknowledged. */
  #canBeginRound(): boolean {
    return this.#reads.canBegin() && this.#hasCommittedInTerm();
  }

  #beginRound(): void {
    this.#reads.begin(this.#state.commitIndex);
    this.#confirmReads();
    if (this.#reads.pendingRound() > 0) {
      this.#broadcastHeartbeat();
    }
  }

  #readRoundAnswered(progress: Progress, round: number): void {
    // A round that has not started cannot have a valid response. Accepting one would confirm future reads.
    if (round > progress.readRoundConfirmed && round <= this.#reads.lastRound) {
      progress.readRoundConfirmed = round;
      this.#confirmReads();
    }
  }

  #confirmReads(): void {
    const { configuration, id } = this.#state;
    const confirmed = quorumIndex(configuration, (voter) =>
      voter === id ? Infinity : (this.replicator.get(voter)?.readRoundConfirmed ?? 0),
    );
    this.#reads.confirm(confirmed, (request, index) => this.#answerRead(request, index));
  }

  /** An `index` of 0 means that the read could not be confirmed. */
  #answerRead(request: ReadRequest, index: Index): void {
    const { outbox, id, term } = this.#state;
    if (request.from !== id) {
      const { from: to, requestId } = request;
      outbox.send({ kind: "readIndexResponse", from: id, to, term, requestId, index });
    } else if (index === 0) {
      outbox.readFailed(request.requestId);
    } else {
      outbox.readConfirmed(request.requestId, index);
    }
  }
}
