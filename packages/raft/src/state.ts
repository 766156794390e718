/**
 * The state that all roles share (paper, figure 2: persistent and volatile state on all servers). Except for the plain fields, roles
 * change it only through these methods, which keep its parts consistent.
 */
import { ConfigurationHistory } from "./configuration-history.ts";
import { decodeConfiguration } from "./configuration.ts";
import { isAtLeast, type LogPosition } from "./damage-floor.ts";
import { Durability } from "./durability.ts";
import { ElectionClock } from "./election-clock.ts";
import { invariant } from "./errors.ts";
import { ForgottenTerms } from "./forgotten-terms.ts";
import { RaftLog } from "./log.ts";
import { Outbox } from "./outbox.ts";
import { Prng } from "./prng.ts";
import { isVoter } from "./quorum.ts";
import { EntryKind } from "./types.ts";
import type {
  Configuration,
  Entry,
  HardState,
  Index,
  NodeId,
  SnapshotMeta,
  Term,
} from "./types.ts";
import type { RaftOptions } from "./core-api.ts";

/** The most committed entries in one Ready. A longer backlog, as after a restart, is spread over several. */
export const committedEntriesPerReadyMax: number = 1024;

export class RaftState {
  readonly id: NodeId;
  /** Omits `restored`, so that its entries can be garbage-collected once the log is compacted. */
  readonly options: Omit<RaftOptions, "restored">;
  readonly log: RaftLog;
  /** The terms of compacted entries, up to the start of the log. */
  forgotten: ForgottenTerms;
  readonly configurations: ConfigurationHistory;
  readonly durability: Durability;
  readonly clock: ElectionClock;
  readonly outbox: Outbox = new Outbox();

  /** The leader of the current term, if known. */
  leader: NodeId | null = null;
  /** Election priorities. Unlisted nodes have the default (priorities.ts). */
  priorities: ReadonlyMap<NodeId, number> = new Map();
  /** Leader only: the members that may be serving reads under a part of its lease (lease.ts). */
  readonly leaseHolders: Set<NodeId> = new Set();
  /** Ticks since the start. */
  ticks = 0;
  /** The number of consecutive priority-driven leadership transfers, and the tick of the last (preferred-leader.ts). */
  yields: { readonly count: number; readonly atTick: number } = { count: 0, atTick: 0 };

  #term: Term;
  #vote: NodeId | null;
  #commitIndex: Index;
  /** The last index delivered in `Ready.committed`. It lies between the applied index and the commit index. */
  #deliveredIndex: Index;
  #appliedIndex: Index;
  #reportedHardState: HardState;
  #floor: LogPosition | null;

  constructor({ restored, ...options }: RaftOptions) {
    const { hardState, snapshot, entries } = restored;
    this.id = options.id;
    this.options = options;
    this.forgotten = new ForgottenTerms(snapshot);
    this.log = new RaftLog(snapshot, options.memory);
    this.configurations = new ConfigurationHistory(snapshot.index, snapshot.configuration);
    for (const entry of entries) {
      this.append(entry);
    }
    this.durability = new Durability(this.log.lastIndex);
    this.clock = new ElectionClock(
      options.electionTimeoutTicks,
      new Prng(options.seed, options.id),
      options.leases === true && hardState.term > 0 ? options.electionTimeoutTicks : 0,
    );
    this.#floor = restored.floor ?? null;
    this.#leaveFloorWhenWhole();
    const end = this.#floor?.index ?? this.log.lastIndex;
    invariant(
      hardState.commit <= Math.max(end, this.log.lastIndex),
      "restoredStateInconsistent",
      "the disk has lost entries that it says are committed",
    );
    // A snapshot is persisted separately from the log, so its term may be ahead of the hard state. No vote was cast in that term.
    this.#term = Math.max(hardState.term, snapshot.term);
    this.#vote = this.#term === hardState.term ? hardState.vote : null;
    invariant(
      this.#term >= Math.max(this.log.lastTerm, this.#floor?.term ?? 0),
      "restoredStateInconsistent",
      "the log has a term that the hard state does not know of",
    );
    this.#commitIndex = Math.max(Math.min(hardState.commit, this.log.lastIndex), snapshot.index);
    this.#deliveredIndex = snapshot.index;
    this.#appliedIndex = snapshot.index;
    this.#reportedHardState = hardState;
  }

  get term(): Term {
    return this.#term;
  }

  get vote(): NodeId | null {
    return this.#vote;
  }

  get commitIndex(): Index {
    return this.#commitIndex;
  }

  get appliedIndex(): Index {
    return this.#appliedIndex;
  }

  get configuration(): Configuration {
    return this.configurations.current();
  }

  /**
   * The floor: where the log ended before its tail was lost to corruption. Null once the durable log has reached that
   * position again.
   */
  get floor(): LogPosition | null {
    return this.#floor;
  }

  /**
   * The election restriction (paper, section 5.4.1). Entries lost to corruption may have been acknowledged, so the candidate's log must
   * reach the floor as well as the end of this node's log.
   */
  isUpToDate(lastIndex: Index, lastTerm: Term): boolean {
    return (
      this.log.isUpToDate(lastIndex, lastTerm) &&
      (this.#floor === null || isAtLeast({ index: lastIndex, term: lastTerm }, this.#floor))
    );
  }

  /** Records that a batch is on disk. Returns true if the durable index advanced. */
  persisted(position: LogPosition): boolean {
    const advanced = this.durability.persisted(position);
    if (advanced) {
      this.#leaveFloorWhenWhole();
    }
    return advanced;
  }

  isVoter(): boolean {
    return isVoter(this.configuration, this.id);
  }

  /** Enters a later term, with no vote and no known leader. */
  enterTerm(term: Term): void {
    invariant(term > this.#term, "termBackwards", "a term was entered that is not a later one");
    this.#term = term;
    this.#vote = null;
    this.leader = null;
  }

  /** At most one vote per term (paper, section 5.2). */
  voteFor(candidate: NodeId): void {
    invariant(
      this.#vote === null || this.#vote === candidate,
      "voteChanged",
      "a second candidate would get this term's vote",
    );
    this.#vote = candidate;
  }

  /** Appends one entry. Returns true if it is a configuration, which takes effect immediately. */
  append(entry: Entry): boolean {
    this.log.append(entry);
    if (entry.kind !== EntryKind.Configuration) {
      return false;
    }
    this.configurations.record(entry.index, decodeConfiguration(entry.data));
    return true;
  }

  /** Truncates the log from `index` on, and reverts any configuration in the removed entries. */
  cutFrom(index: Index): void {
    invariant(index > this.#commitIndex, "committedEntryCut", "a committed entry would be cut");
    this.log.cutFrom(index);
    this.durability.cutFrom(index);
    this.configurations.cutFrom(index);
  }

  /** Moves the commit index forward; an index that is already committed changes nothing. */
  commitTo(index: Index): boolean {
    if (index <= this.#commitIndex) {
      return false;
    }
    invariant(index <= this.log.lastIndex, "commitBeyondLog", "the commit index passes the log");
    this.#commitIndex = index;
    return true;
  }

  applied(index: Index): void {
    invariant(
      index <= this.#deliveredIndex,
      "appliedOutOfRange",
      "applied what was not told committed",
    );
    this.#appliedIndex = Math.max(this.#appliedIndex, index);
  }

  compact(index: Index): void {
    invariant(index <= this.#appliedIndex, "compactBeyondApplied", "not applied yet");
    if (this.options.readsStoredEntries === true) {
      this.forgotten.keep(this.log, index);
    } else if (index > this.log.snapshotIndex) {
      this.forgotten = new ForgottenTerms({ index, term: this.log.termAt(index)! });
    }
    this.log.compactTo(index);
    this.configurations.compactTo(index);
  }

  /** Called after the driver has replaced the state machine and the stored log with this snapshot. */
  installSnapshot(meta: SnapshotMeta): void {
    invariant(meta.index > this.#commitIndex, "snapshotBehindCommit", "a snapshot went backwards");
    this.log.reset(meta.index, meta.term);
    this.forgotten = new ForgottenTerms(meta);
    this.configurations.reset(meta.index, meta.configuration);
    this.durability.reset(meta.index);
    this.#commitIndex = meta.index;
    this.#deliveredIndex = meta.index;
    this.#appliedIndex = meta.index;
    this.#leaveFloorWhenWhole();
  }

  hasCommittedToDeliver(): boolean {
    return this.#deliveredIndex < this.#commitIndex;
  }

  takeCommitted(): readonly Entry[] {
    const from = this.#deliveredIndex + 1;
    const to = Math.min(this.#commitIndex, this.#deliveredIndex + committedEntriesPerReadyMax);
    this.#deliveredIndex = to;
    return this.log.slice(from, to);
  }

  /** Whether the term or vote has changed since it was last handed to the driver. */
  mustWriteHardState(): boolean {
    return (
      this.#term !== this.#reportedHardState.term || this.#vote !== this.#reportedHardState.vote
    );
  }

  /**
   * Returns the hard state to write, or null. A new commit index alone causes no write; it is written with the next entries. The
   * written value never exceeds the durable index, so a restored commit index beyond the log proves that entries were lost.
   */
  takeHardState(withEntries: boolean): HardState | null {
    const commit = Math.max(
      this.#reportedHardState.commit,
      Math.min(this.#commitIndex, this.durability.durableIndex),
    );
    const commitMoved = withEntries && commit > this.#reportedHardState.commit;
    if (!this.mustWriteHardState() && !commitMoved) {
      return null;
    }
    this.#reportedHardState = { term: this.#term, vote: this.#vote, commit };
    return this.#reportedHardState;
  }

  /**
   * Lowers an overestimated floor (see `RaftCoreApi.ownEntryCommitted`). Only an entry of the floor's term qualifies,
   * because an earlier leader's entry says nothing about what this node acknowledged later.
   */
  lowerFloor(index: Index): void {
    const floor = this.#floor;
    if (floor === null || index >= floor.index || this.log.termAt(index) !== floor.term) return;
    this.#floor = { index, term: floor.term };
    this.#leaveFloorWhenWhole();
  }

  /**
   * Clears the floor once the durable log has reached it. Other entries do not count, or a crash could leave the node
   * with neither the entries nor the floor.
   */
  #leaveFloorWhenWhole(): void {
    const index = this.durability.durableIndex;
    const end = { index, term: this.log.termAt(index) ?? 0 };
    if (this.#floor !== null && isAtLeast(end, this.#floor)) {
      this.#floor = null;
    }
  }
}
