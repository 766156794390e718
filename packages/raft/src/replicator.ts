/** Replicates the leader's log to the other members: the sender's side of AppendEntries (paper, figure 2). */
import { invariant } from "./errors.ts";
import { Progress } from "./progress.ts";
import { allMembers } from "./quorum.ts";
import { SnapshotTransfer } from "./snapshot-transfer.ts";
import { SpareFollowers } from "./spare-followers.ts";
import type { PeerProgress } from "./core-api.ts";
import type { EntriesWanted } from "./ready.ts";
import type { RaftState } from "./state.ts";
import type {
  AppendResponse,
  Entry,
  Index,
  NodeId,
  SnapshotMeta,
  SnapshotResponse,
  SnapshotSource,
} from "./types.ts";

/**
 * The most entry bytes in a probe, the append that searches for the point where the logs match. If the first entry is
 * larger, the probe is empty.
 */
export const probeBytesMax: number = 64 * 1024;

export class Replicator {
  readonly #state: RaftState;
  readonly #peers: Map<NodeId, Progress> = new Map<NodeId, Progress>();
  #now = 0;
  /** Set when an append may have become possible. It is checked once per Ready, so that proposals share messages. */
  #due = true;
  /** The commit index at the last call of `pushOverdueCommit`. */
  #commitSeen: Index = 0;
  readonly spare: SpareFollowers;

  constructor(state: RaftState) {
    this.#state = state;
    this.spare = new SpareFollowers(state, this.#peers, (progress) => this.isActive(progress));
    this.syncMembers();
  }

  get(peer: NodeId): Progress | undefined {
    return this.#peers.get(peer);
  }

  peers(): IterableIterator<Progress> {
    return this.#peers.values();
  }

  /** Adds and removes peers to match the current configuration. */
  syncMembers(): void {
    const members = new Set(allMembers(this.#state.configuration));
    for (const known of this.#peers.keys()) {
      if (!members.has(known)) {
        this.#peers.delete(known);
      }
    }
    const { log, options, id } = this.#state;
    for (const member of members) {
      if (member !== id && !this.#peers.has(member)) {
        this.#peers.set(
          member,
          new Progress({
            id: member,
            nextIndex: log.lastIndex + 1,
            heardAtTick: this.#now,
            limits: {
              messagesMax: options.inflightMessagesMax,
              bytesMax: options.inflightBytesMax,
            },
          }),
        );
      }
    }
    this.#due = true;
  }

  tick(): void {
    this.#now += 1;
    for (const progress of this.#peers.values()) {
      progress.snapshot?.tick(this.isActive(progress));
    }
    this.spare.tick();
    this.#due ||= this.spare.firstIndex < Infinity;
  }

  heard(progress: Progress): void {
    progress.heardAtTick = this.#now;
  }

  isActive(progress: Progress): boolean {
    return this.#now - progress.heardAtTick < this.#state.options.electionTimeoutTicks;
  }

  /** Whether this node is the only member. */
  get isAlone(): boolean {
    return this.#peers.size === 0;
  }

  /**
   * The ticks until a follower may become inactive, or until a snapshot transfer or entries that are held back for
   * batching (spare-followers.ts) need a tick.
   */
  ticksUntilDue(): number {
    if (this.spare.firstIndex < Infinity) {
      return 1;
    }
    let dueTicks = Infinity;
    for (const progress of this.#peers.values()) {
      if (progress.snapshot !== null) {
        return 1;
      }
      if (this.isActive(progress)) {
        const silentAtTick = progress.heardAtTick + this.#state.options.electionTimeoutTicks;
        dueTicks = Math.min(dueTicks, silentAtTick - this.#now);
      }
    }
    return dueTicks;
  }

  /** Whether every follower has the full log and the commit index, and was heard from within `withinTicks`. */
  isLeaderIdle(withinTicks: number): boolean {
    const { commitIndex, log } = this.#state;
    for (const progress of this.#peers.values()) {
      const hasAll = progress.matchIndex === log.lastIndex && progress.commitSent >= commitIndex;
      const hasAnswered = this.#now - progress.heardAtTick <= withinTicks;
      if (!hasAll || !hasAnswered || progress.state !== "replicate") {
        return false;
      }
    }
    return true;
  }

  /** Whether any follower in the replicate state has not been sent the current commit index. */
  owesCommit(): boolean {
    for (const progress of this.#peers.values()) {
      if (progress.state === "replicate" && progress.commitSent < this.#state.commitIndex) {
        return true;
      }
    }
    return false;
  }

  /** The highest index that `voter` is known to have on disk. For the leader itself, this is its durable index. */
  matchOf(voter: NodeId): Index {
    if (voter === this.#state.id) {
      return this.#state.durability.durableIndex;
    }
    return this.#peers.get(voter)?.matchIndex ?? 0;
  }

  logGrew(): void {
    this.#due = true;
  }

  /** Sends `peer` its held-back entries at the next flush. */
  expedite(peer: NodeId): void {
    const progress = this.#peers.get(peer);
    if (progress !== undefined) {
      progress.isExpedited = true;
      this.#due = true;
    }
  }

  pushCommit(to: NodeId | undefined): void {
    for (const progress of this.#peers.values()) {
      if (to === undefined || progress.id === to) {
        progress.commitPushDue = true;
        this.expedite(progress.id);
      }
    }
  }

  pushOverdueCommit(): void {
    for (const progress of this.#peers.values()) {
      if (progress.commitSent < this.#commitSeen) {
        this.pushCommit(progress.id);
      }
    }
    this.#commitSeen = this.#state.commitIndex;
  }

  hasWork(): boolean {
    return this.#due;
  }

  flush(): void {
    if (!this.#due) {
      return;
    }
    this.#due = false;
    for (const progress of this.#peers.values()) {
      if (!this.spare.waits(progress)) {
        this.#fillWindow(progress);
      }
      progress.isExpedited = false;
      this.#sendCommit(progress);
    }
  }

  /** Returns true if the follower's match index advanced. */
  appendAnswered(progress: Progress, response: AppendResponse): boolean {
    this.#due = true;
    if (response.success) {
      return this.#accepted(progress, response.matchIndex);
    }
    if (response.lowersMatch === true && response.matchIndex < progress.matchIndex) {
      this.#lowerMatch(progress, response.matchIndex);
    } else {
      this.#refused(progress, response);
    }
    return false;
  }

  /**
   * Detects lost appends. An append response waits for the disk and a heartbeat response does not, so an append counts as lost only at
   * the second heartbeat response. A probe is then resent. If a pipeline has made no progress although the follower is behind, its tail
   * may be lost, and an empty append tests that.
   */
  heartbeatAnswered(progress: Progress): void {
    progress.snapshot?.heard();
    if (progress.state === "probe") {
      progress.probeInFlight = progress.probeInFlight && !progress.probeOverdue;
      progress.probeOverdue = true;
      this.#due = true;
    } else if (progress.state === "replicate") {
      const behind = progress.matchIndex < this.#state.log.lastIndex;
      if (behind && progress.matchAtHeartbeat === progress.matchIndex) {
        this.#send(progress, []);
      }
    }
    progress.matchAtHeartbeat = progress.matchIndex;
  }

  /** The link broke, so in-flight messages are lost. The next probe waits until the follower responds again. */
  unreachable(peer: NodeId): void {
    const progress = this.#peers.get(peer);
    if (progress === undefined) {
      return;
    }
    if (progress.snapshot !== null) {
      progress.snapshot.stall();
      return;
    }
    progress.becomeProbe(progress.matchIndex + 1);
    progress.waitForSignOfLife();
  }

  entriesRead({ to, index }: EntriesWanted, entries: readonly Entry[]): void {
    const progress = this.#peers.get(to);
    if (progress?.readingIndex !== index) {
      return;
    }
    progress.readingIndex = 0;
    this.#due = true;
    if (progress.state !== "replicate" || progress.nextIndex !== index) {
      return;
    }
    const { forgotten } = this.#state;
    const isOwn = (entry: Entry, at: number): boolean =>
      entry.index === index + at && entry.term === forgotten.termAt(entry.index);
    if (entries.length > 0 && entries.every(isOwn)) {
      this.#send(progress, entries);
    } else {
      this.#beginSnapshot(progress);
    }
  }

  snapshotAvailable(to: NodeId, meta: SnapshotMeta, source: SnapshotSource | null): void {
    this.#peers.get(to)?.snapshot?.available(meta, source);
  }

  snapshotUnavailable(to: NodeId): void {
    this.#peers.get(to)?.snapshot?.unavailable();
  }

  /** Returns true if the follower's match index advanced. */
  snapshotAnswered(progress: Progress, response: SnapshotResponse): boolean {
    if (!response.installed) {
      progress.snapshot?.answered(response);
      return false;
    }
    const advanced = response.index > progress.matchIndex;
    progress.matchIndex = Math.max(progress.matchIndex, response.index);
    if (progress.snapshot !== null) {
      progress.becomeProbe(progress.matchIndex + 1);
    }
    this.#due = true;
    return advanced;
  }

  describe(): ReadonlyMap<NodeId, PeerProgress> {
    const { learners, voters, votersOutgoing } = this.#state.configuration;
    const described = new Map<NodeId, PeerProgress>();
    for (const progress of this.#peers.values()) {
      const votes = voters.includes(progress.id) || votersOutgoing.includes(progress.id);
      described.set(progress.id, {
        matchIndex: progress.matchIndex,
        nextIndex: progress.nextIndex,
        state: progress.state,
        active: this.isActive(progress),
        inflightMessages: progress.inflights.count,
        inflightBytes: progress.inflights.bytes,
        learner: !votes && learners.includes(progress.id),
      });
    }
    return described;
  }

  #accepted(progress: Progress, matchIndex: Index): boolean {
    invariant(
      matchIndex <= this.#state.log.lastIndex,
      "matchBeyondLog",
      "a follower acknowledged what the leader does not have",
    );
    const advanced = matchIndex > progress.matchIndex;
    progress.matchIndex = Math.max(progress.matchIndex, matchIndex);
    progress.nextIndex = Math.max(progress.nextIndex, matchIndex + 1);
    progress.inflights.freeTo(matchIndex);
    const state = progress.state;
    if (state === "probe") {
      progress.becomeReplicate();
    } else if (state === "snapshot" && progress.matchIndex >= this.#state.log.snapshotIndex) {
      progress.becomeProbe(progress.matchIndex + 1);
    }
    return advanced;
  }

  /**
   * The follower lost acknowledged entries to corruption. Entries committed with those acknowledgements stay committed,
   * because the follower votes for no candidate that lacks them. Lowering the match index is safe whatever messages arrive late.
   */
  #lowerMatch(progress: Progress, matchIndex: Index): void {
    progress.matchIndex = matchIndex;
    if (progress.state !== "snapshot") {
      progress.becomeProbe(matchIndex + 1);
    }
  }

  /** Handles a rejected append. Rejections of appends that predate the current progress are stale and ignored. */
  #refused(progress: Progress, response: AppendResponse): void {
    const { rejectedIndex, hintIndex, hintTerm } = response;
    if (rejectedIndex <= progress.matchIndex || progress.state === "snapshot") {
      return;
    }
    if (progress.state === "replicate") {
      // A pipelined append was lost or reordered, so probe from the last known match.
      progress.becomeProbe(progress.matchIndex + 1);
      return;
    }
    if (rejectedIndex !== progress.nextIndex - 1) {
      return;
    }
    const { log, forgotten } = this.#state;
    const agreeing =
      log.lastIndexOfTermAtMost(hintIndex, hintTerm) ??
      forgotten.lastIndexOfTermAtMost(hintIndex, hintTerm);
    // Null means that the logs diverge before all known terms. The term before `oldestIndex` is unknown too, so a snapshot follows.
    const nextIndex = agreeing === null ? forgotten.oldestIndex : agreeing + 1;
    progress.becomeProbe(Math.min(rejectedIndex, nextIndex));
  }

  #fillWindow(progress: Progress): void {
    const { log, forgotten, options } = this.#state;
    if (progress.state === "probe" && !progress.probeInFlight) {
      this.#send(progress, this.#probeEntriesFor(progress));
      return;
    }
    while (
      progress.state === "replicate" &&
      progress.nextIndex <= log.lastIndex &&
      !progress.inflights.isFull()
    ) {
      if (progress.nextIndex < log.firstIndex && progress.nextIndex > forgotten.oldestIndex) {
        this.#wantEntries(progress);
        return;
      }
      this.#send(progress, this.#entriesFor(progress, options.appendBytesMax));
    }
  }

  #wantEntries(progress: Progress): void {
    if (progress.readingIndex === 0) {
      progress.readingIndex = progress.nextIndex;
      this.#state.outbox.wantEntries({ to: progress.id, index: progress.nextIndex });
    }
  }

  #sendCommit(progress: Progress): void {
    if (!progress.commitPushDue || progress.state !== "replicate") {
      return;
    }
    progress.commitPushDue = false;
    if (progress.commitSent < this.#state.commitIndex) {
      this.#send(progress, []);
    }
  }

  /** A probe may be rejected or resent, so large entries wait until the logs are known to match. */
  #probeEntriesFor(progress: Progress): readonly Entry[] {
    const entries = this.#entriesFor(
      progress,
      Math.min(this.#state.options.appendBytesMax, probeBytesMax),
    );
    return sizeBytesOf(entries) > probeBytesMax ? [] : entries;
  }

  #entriesFor(progress: Progress, bytesMax: number): readonly Entry[] {
    if (progress.nextIndex < this.#state.log.firstIndex) {
      return [];
    }
    return this.#state.log.sliceBytes(progress.nextIndex, bytesMax);
  }

  #send(progress: Progress, entries: readonly Entry[]): void {
    const { log, outbox, id, term, commitIndex } = this.#state;
    const previousIndex = progress.nextIndex - 1;
    const previousTerm = log.termAt(previousIndex) ?? this.#state.forgotten.termAt(previousIndex);
    if (previousTerm === null) {
      this.#beginSnapshot(progress);
      return;
    }
    outbox.send({
      kind: "append",
      from: id,
      to: progress.id,
      term,
      previousIndex,
      previousTerm,
      entries,
      commit: commitIndex,
    });
    progress.commitSent = Math.max(progress.commitSent, commitIndex);
    if (progress.state === "probe") {
      progress.probeInFlight = true;
      progress.probeOverdue = false;
    } else if (entries.length > 0) {
      progress.nextIndex += entries.length;
      progress.inflights.add(progress.nextIndex - 1, sizeBytesOf(entries));
    }
  }

  /** Snapshots are expensive, so the leader prepares none for an inactive follower. */
  #beginSnapshot(progress: Progress): void {
    if (this.isActive(progress)) {
      progress.becomeSnapshot(new SnapshotTransfer(this.#state, progress));
    } else {
      progress.becomeProbe(progress.nextIndex);
      progress.waitForSignOfLife();
    }
  }
}

function sizeBytesOf(entries: readonly Entry[]): number {
  let sizeBytes = 0;
  for (const entry of entries) {
    sizeBytes += entry.data.byteLength;
  }
  return sizeBytes;
}
