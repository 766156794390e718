/** The identity, limits and recovered state with which a replica starts. */
import type {
  Configuration,
  Entry,
  HardState,
  LogMemory,
  LogPosition,
  NodeId,
  RaftOptions,
  SnapshotMeta,
} from "@ferrite/raft";
import type { LeftEntries } from "@ferrite/storage";
import type { Genesis } from "../../engine/membership/member.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import type { NodeMemory } from "../../engine/state-machine/budget/budget.ts";

export type ReplicaLimits = Readonly<typeof DEFAULT_REPLICA_LIMITS>;

export type ProposalLimits = Readonly<typeof DEFAULT_PROPOSAL_LIMITS>;

const DEFAULT_PROPOSAL_LIMITS = {
  /** New writes are rejected once pending writes reach this size. The last accepted write may exceed it. */
  queueBytesMax: 64 * 1024 * 1024,
  /** A batch takes no more writes at this size, which bounds the work of one entry. */
  batchBytesMax: 1024 * 1024,
  commandBytesMax: 72 * 1024 * 1024,
  /** The limit on batches in flight. The default suffices for a round trip of 100 ms. */
  inflightBatchesMax: 32,
  /** The limit on bytes in flight. It applies only once four or more batches are in flight. */
  inflightBatchBytesMax: 4 * 1024 * 1024,
  /** While batches are in flight, the next one collects writes for at most this long after the last send. */
  gatherMsMax: 5,
  /** A batch of this size is sent without waiting for more writes. */
  gatherBytesMax: 256 * 1024,
  /** A write without an outcome for this long fails with an error. */
  timeoutMs: 10_000,
  /** Batches without an outcome for this long, plus an allowance for their size, are resent. */
  resendAfterMs: 1000,
};

export const DEFAULT_REPLICA_LIMITS = {
  ...DEFAULT_PROPOSAL_LIMITS,
  /** Length of one tick; elections and heartbeats are counted in ticks. */
  tickMs: 10,
  heartbeatIntervalMs: 50,
  electionTimeoutMs: 500,
  /** A leader steps down if a disk write takes longer than this. 0 means the election timeout. */
  diskStallTimeoutMs: 0,
  /** How often the leader starts a comparison of the members' states (checks/state-checks.ts). 0 disables it. */
  stateCheckIntervalMs: 0,
  /** Entry bytes in one message to a follower (at least one entry is sent). */
  appendBytesMax: 1024 * 1024,
  /** How many entries the leader may hold back from a follower that the quorum does not need. 0 sends each at once. */
  waitingEntriesMax: 8,
  /** The limits on append messages in flight to one follower, and on their bytes. */
  inflightMessagesMax: 64,
  inflightBytesMax: 16 * 1024 * 1024,
  /** The limit on the leader's uncommitted entries. Beyond it, writes wait on the clients' nodes. */
  uncommittedBytesMax: 256 * 1024 * 1024,
  snapshotChunkBytes: 1024 * 1024,
  /** Log bytes since the last snapshot that start the next one. */
  snapshotLogBytes: 64 * 1024 * 1024,
  /** Log bytes kept in memory for followers that lag. */
  logCacheBytesMax: 64 * 1024 * 1024,
  /** The number of records applied before yielding to the event loop. */
  applyRecordsPerRound: 4096,
  /** Reads are refused when no leader was heard for this long (with serveStaleData off). */
  maxStalenessMs: 10_000,
  serveStaleData: true,
  /**
   * The setting `lease-reads`: whether this node serves reads under a lease. With `auto`, it does so while the cluster's default
   * consistency is `lease` and it is not a learner. In every mode, it still honours the lease of its leader.
   */
  leaseReads: "auto" as boolean | "auto",
  /** A follower loses its read lease for a while if most commits wait for it longer than this (lease-delay-max-ms). */
  leaseDelayMsMax: 5,
  /** The longest read lease of a follower, which bounds the write pause if it fails. With 0, only the leader has a lease. */
  followerLeaseMsMax: 300,
  /** `maxmemory`; 0 means no limit. */
  maxMemoryBytes: 0,
  memory: { processBytes: Infinity, heapBytes: Infinity } as NodeMemory,
  maxMemorySamples: 5,
  /** A node rejects all credentials if its ACL state was last confirmed longer ago than this (acl-max-staleness-ms). */
  aclMaxStalenessMs: 10_000,
};

export interface ReplicaOptions {
  readonly nodeId: NodeId;
  readonly genesis: Genesis;
  /** Higher at every start of this data directory (see incarnation in app/startup/identity/identity.ts). */
  readonly incarnation: number;
  readonly limits: ReplicaLimits;
  /** The state recovered from disk. */
  readonly recovered: {
    readonly hardState: HardState | null;
    /** The entries between the snapshot and `entries`, which stay on disk. `machine` has applied them. */
    readonly olderEntries?: LeftEntries | undefined;
    readonly entries: readonly Entry[];
    /** The newest snapshot, or null when there is none yet. */
    readonly snapshot: SnapshotMeta | null;
    /** Where the log ended before corruption truncated it. Null or absent if the log is intact. */
    readonly formerLogEnd?: LogPosition | null;
    /** The state at the snapshot, or an empty one. */
    readonly machine: StateMachine;
  };
  /** Creates an empty state machine for a received snapshot. */
  readonly newMachine: () => StateMachine;
}

/** The term and vote of a node that has stored none. */
export const NO_HARD_STATE: HardState = { term: 0, vote: null, commit: 0 };

/** The configuration a cluster begins with. */
export function initialConfiguration(genesis: Genesis): Configuration {
  return {
    voters: genesis.members.map((member) => member.id),
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
  };
}

function electionTimeoutTicks(limits: ReplicaLimits): number {
  return Math.max(2, Math.round(limits.electionTimeoutMs / limits.tickMs));
}

function heartbeatIntervalTicks(limits: ReplicaLimits): number {
  return Math.max(1, Math.round(limits.heartbeatIntervalMs / limits.tickMs));
}

/** The length of a promise (see `promiseTicks`) as a share of the election timeout. A failover waits for it to expire. */
const PROMISE_SHARE = 0.6;
/** A promise lasts at least this many heartbeats, so that the leases do not lapse between two of them. */
const PROMISE_HEARTBEATS_MIN = 6;

/** The ticks for which a follower promises its leader to vote for no other node. Read leases rest on this promise. */
export function promiseTicks(limits: ReplicaLimits): number {
  const timeoutTicks = electionTimeoutTicks(limits);
  const ticksMin = PROMISE_HEARTBEATS_MIN * heartbeatIntervalTicks(limits);
  return Math.min(timeoutTicks, Math.max(Math.round(PROMISE_SHARE * timeoutTicks), ticksMin));
}

/** The options of the Raft core, with durations converted to ticks. */
export function raftOptions(options: ReplicaOptions, seed: number, memory: LogMemory): RaftOptions {
  const { limits, recovered } = options;
  return {
    id: options.nodeId,
    seed,
    electionTimeoutTicks: electionTimeoutTicks(limits),
    heartbeatIntervalTicks: heartbeatIntervalTicks(limits),
    waitingEntriesMax: limits.waitingEntriesMax,
    inflightMessagesMax: limits.inflightMessagesMax,
    inflightBytesMax: limits.inflightBytesMax,
    appendBytesMax: limits.appendBytesMax,
    uncommittedBytesMax: limits.uncommittedBytesMax,
    snapshotChunkBytes: limits.snapshotChunkBytes,
    readsStoredEntries: true,
    leases: limits.leaseReads !== false,
    promiseTicks: promiseTicks(limits),
    memory,
    restored: {
      hardState: recovered.hardState ?? NO_HARD_STATE,
      snapshot: startOfLog(options),
      entries: recovered.entries,
      floor: recovered.formerLogEnd ?? null,
    },
  };
}

/** The position after which the in-memory log begins. A new node starts with the genesis configuration. */
function startOfLog({ recovered, genesis }: ReplicaOptions): SnapshotMeta {
  const { olderEntries, snapshot, machine } = recovered;
  if (olderEntries !== undefined) {
    return { ...olderEntries.ends.at(-1)!, configuration: machine.configuration, sizeBytes: 0 };
  }
  return (
    snapshot ?? { index: 0, term: 0, configuration: initialConfiguration(genesis), sizeBytes: 0 }
  );
}
