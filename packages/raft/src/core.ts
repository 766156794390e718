/** The consensus core. It takes ticks, messages and requests, and returns the resulting work as a `Ready`. */
import { RaftError } from "./errors.ts";
import { NO_ENTRIES } from "./log.ts";
import { RoleManager } from "./role-manager.ts";
import { RaftState } from "./state.ts";
import { EntryKind } from "./types.ts";
import type { ProposeResult, RaftCoreApi, RaftOptions, RaftStatus } from "./core-api.ts";
import type { LogPosition } from "./damage-floor.ts";
import type { EntriesWanted, Ready } from "./ready.ts";
import type {
  Entry,
  Configuration,
  Index,
  Message,
  NodeId,
  Role,
  SnapshotMeta,
  SnapshotSource,
  Term,
} from "./types.ts";

const NO_PROGRESS: RaftStatus["progress"] = new Map();

/**
 * One node's Raft state machine. It is deterministic: the same options and calls produce the same Readys. See ready.ts for the driver's
 * contract. If it throws `InvariantError`, the node must stop.
 */
export class RaftCore implements RaftCoreApi {
  readonly #state: RaftState;
  readonly #roles: RoleManager;

  /** Throws `RaftError` ("optionInvalid") for options out of range, and `InvariantError` for inconsistent restored state. */
  constructor(options: RaftOptions) {
    validateOptions(options);
    this.#state = new RaftState(options);
    this.#roles = new RoleManager(this.#state);
  }

  tick(): void {
    this.#state.ticks += 1;
    this.#roles.holder.tick();
  }

  missTicks(count: number): void {
    this.#roles.leader?.missTicks(count);
  }

  ticksUntilDue(): number {
    return this.hasReady() ? 1 : this.#roles.holder.ticksUntilDue();
  }

  step(message: Message): void {
    this.#roles.step(message);
  }

  propose(data: Uint8Array, kind: EntryKind = EntryKind.Normal): ProposeResult {
    return this.#roles.holder.propose(data, kind);
  }

  readIndex(requestId: number): void {
    this.#roles.holder.readIndex(requestId);
  }

  wantLease(): void {
    this.#roles.leader?.lease.want();
  }

  leaseTicksLeft(): number {
    return this.#roles.leader?.lease.ticksLeft() ?? 0;
  }

  addLeaseHolder(peer: NodeId, requiredIndex: Index): boolean {
    return this.#roles.leader?.lease.addHolder(peer, requiredIndex) ?? false;
  }

  removeLeaseHolder(peer: NodeId): void {
    this.#roles.leader?.removeLeaseHolder(peer);
  }

  quorumStoredIndex(): Index {
    return this.#roles.leader?.quorumStoredIndex ?? 0;
  }

  storedIndexOf(peer: NodeId): Index {
    return this.#roles.leader?.replicator.matchOf(peer) ?? 0;
  }

  pushCommit(to?: NodeId): void {
    this.#roles.leader?.replicator.pushCommit(to);
  }

  pushOverdueCommit(): void {
    this.#roles.leader?.replicator.pushOverdueCommit();
  }

  transferLeadership(target?: NodeId): boolean {
    return this.#roles.leader?.transfer.begin(target) ?? false;
  }

  cancelTransfer(): boolean {
    return this.#roles.leader?.transfer.cancel() ?? false;
  }

  setPriorities(priorities: ReadonlyMap<NodeId, number>): void {
    const known = this.#state.priorities;
    const same = priorities.size === known.size;
    if (same && [...priorities].every(([id, priority]) => known.get(id) === priority)) {
      return;
    }
    this.#state.priorities = new Map(priorities);
    this.#state.yields = { count: 0, atTick: this.#state.ticks };
  }

  stepDown(): void {
    const { leader } = this.#roles;
    if (leader !== null) {
      leader.handOver();
      this.#roles.becomeFollower(this.#state.term, null);
    }
  }

  peerUnreachable(peer: NodeId): void {
    this.#roles.holder.peerUnreachable(peer);
  }

  peerBusy(peer: NodeId): void {
    const replicator = this.#roles.leader?.replicator;
    const progress = replicator?.get(peer);
    if (progress !== undefined) {
      replicator?.heard(progress);
    } else if (peer === this.#state.leader) {
      this.#state.clock.heardLeader();
    }
  }

  hasReady(): boolean {
    const state = this.#state;
    return (
      this.#roles.holder.hasWork() ||
      !state.outbox.isEmpty() ||
      state.durability.hasUnwritten(state.log) ||
      state.hasCommittedToDeliver() ||
      state.mustWriteHardState()
    );
  }

  ready(): Ready {
    const state = this.#state;
    this.#roles.holder.flush();
    const entries = state.durability.takeUnwritten(state.log);
    const hardState = state.takeHardState(entries.length > 0);
    return state.outbox.take(hardState, entries, state.takeCommitted());
  }

  persisted(position: { readonly index: Index; readonly term: Term }): void {
    if (this.#state.persisted(position)) {
      this.#roles.holder.durableAdvanced();
    }
  }

  applied(index: Index): void {
    this.#state.applied(index);
    this.#state.log.packTo(index);
  }

  ownEntryCommitted(index: Index): void {
    this.#state.lowerFloor(index);
  }

  compact(index: Index): void {
    const waitsFrom = this.#roles.leader?.replicator.spare.firstIndex ?? Infinity;
    this.#state.compact(Math.min(index, waitsFrom - 1));
  }

  takeReleased(): readonly Entry[] {
    const { log, outbox, durability } = this.#state;
    return outbox.isEmpty() ? log.takeReleased(durability.durableIndex) : NO_ENTRIES;
  }

  appliedEntries(after: Index, bytesMax: number): readonly Entry[] | null {
    const { log, appliedIndex } = this.#state;
    if (after < log.snapshotIndex) {
      return null;
    }
    return log.sliceBytes(after + 1, bytesMax).filter(({ index }) => index <= appliedIndex);
  }

  compactedTermAt(index: Index): Term | null {
    return this.#state.forgotten.termAt(index);
  }

  entriesRead(wanted: EntriesWanted, entries: readonly Entry[]): void {
    this.#roles.leader?.replicator.entriesRead(wanted, entries);
  }

  snapshotAvailable(to: NodeId, meta: SnapshotMeta, source: SnapshotSource | null = null): void {
    this.#roles.leader?.replicator.snapshotAvailable(to, meta, source);
  }

  snapshotUnavailable(to: NodeId): void {
    this.#roles.leader?.replicator.snapshotUnavailable(to);
  }

  snapshotChunkStored(meta: SnapshotMeta, nextOffsetBytes: number): void {
    this.#roles.receiver.chunkStored(meta, nextOffsetBytes);
  }

  snapshotInstalled(meta: SnapshotMeta): void {
    this.#roles.receiver.installed(meta);
    this.#roles.announce();
  }

  configurationAt(index: Index): Configuration {
    return this.#state.configurations.at(index);
  }

  logBytes(): number {
    return this.#state.log.dataBytes;
  }

  floor(): LogPosition | null {
    return this.#state.floor;
  }

  status(): RaftStatus {
    const state = this.#state;
    const { leader } = this.#roles;
    return {
      id: state.id,
      role: this.role(),
      term: state.term,
      vote: state.vote,
      leader: state.leader,
      commitIndex: state.commitIndex,
      appliedIndex: state.appliedIndex,
      firstIndex: state.log.firstIndex,
      lastIndex: state.log.lastIndex,
      durableIndex: state.durability.durableIndex,
      configuration: state.configuration,
      progress: leader?.replicator.describe() ?? NO_PROGRESS,
      transferTarget: leader?.transfer.target ?? null,
      floor: state.floor,
    };
  }

  role(): Role {
    return this.#roles.holder.role;
  }

  leader(): NodeId | null {
    return this.#state.leader;
  }

  term(): Term {
    return this.#state.term;
  }

  commitIndex(): Index {
    return this.#state.commitIndex;
  }

  durableIndex(): Index {
    return this.#state.durability.durableIndex;
  }

  lastIndex(): Index {
    return this.#state.log.lastIndex;
  }

  lastTerm(): Term {
    return this.#state.log.lastTerm;
  }
}

function validateOptions(options: RaftOptions): void {
  const positive = {
    electionTimeoutTicks: options.electionTimeoutTicks,
    heartbeatIntervalTicks: options.heartbeatIntervalTicks,
    inflightMessagesMax: options.inflightMessagesMax,
    inflightBytesMax: options.inflightBytesMax,
    appendBytesMax: options.appendBytesMax,
    uncommittedBytesMax: options.uncommittedBytesMax,
    snapshotChunkBytes: options.snapshotChunkBytes,
  };
  for (const [name, value] of Object.entries(positive)) {
    if (!Number.isSafeInteger(value) || value < 1) {
      throw new RaftError("optionInvalid", `${name} must be a whole number above 0, not ${value}`);
    }
  }
  if (options.heartbeatIntervalTicks >= options.electionTimeoutTicks) {
    throw new RaftError(
      "optionInvalid",
      `heartbeatIntervalTicks (${options.heartbeatIntervalTicks}) must be below ` +
        `electionTimeoutTicks (${options.electionTimeoutTicks})`,
    );
  }
}
