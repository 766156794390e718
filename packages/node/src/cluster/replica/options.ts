/** The identity and limits of a replica, and its ports to the clock, disk and network. */
import type {
  Configuration,
  Entry,
  HardState,
  Index,
  LogMemory,
  LogPosition,
  NodeId,
  RaftOptions,
  SnapshotMeta,
} from "@ferrite/raft";
import type {
  LeftEntries,
  LogCursor,
  LogWriter,
  Shortage,
  SnapshotStore,
  TermLookup,
  TouchMemory,
} from "@ferrite/storage";
import type { Genesis } from "../../engine/membership/member.ts";
import type { StateVerdict } from "./checks/state-verdict.ts";
import type { WatchedClock } from "./clocks/logical-clock.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import type { Transport } from "./transport.ts";
import type { WriteLookup } from "../../engine/state-machine/write-client.ts";
import type { ColdTier } from "./tiering/cold-tier.ts";
import type { SafeMode } from "./safe-mode/safe-mode.ts";
import type { NodeMemory } from "../../engine/state-machine/budget/memory-ceiling.ts";

export interface ProposalLimits {
  /** New writes are rejected once pending writes reach this size. The last accepted write may exceed it. */
  readonly queueBytesMax: number;
  /** A batch takes no more writes at this size, which bounds the work of one entry. */
  readonly batchBytesMax: number;
  readonly commandBytesMax: number;
  /** The limit on batches in flight. The default suffices for a round trip of 100 ms. */
  readonly inflightBatchesMax: number;
  /** The limit on bytes in flight. It applies only once four or more batches are in flight. */
  readonly inflightBatchBytesMax: number;
  /** While batches are in flight, the next one collects writes for at most this long after the last send. */
  readonly gatherMsMax: number;
  /** A batch of this size is sent without waiting for more writes. */
  readonly gatherBytesMax: number;
  /** A write without an outcome for this long fails with an error. */
  readonly timeoutMs: number;
  /** Batches without an outcome for this long, plus an allowance for their size, are resent. */
  readonly resendAfterMs: number;
}

export interface ReplicaLimits extends ProposalLimits {
  /** Length of one tick; elections and heartbeats are counted in ticks. */
  readonly tickMs: number;
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
  /** A leader steps down if a disk write takes longer than this. 0 means the election timeout. */
  readonly diskStallTimeoutMs: number;
  /** How often the leader starts a comparison of the members' states (checks/state-checks.ts). 0 disables it. */
  readonly stateCheckIntervalMs: number;
  /** Entry bytes in one message to a follower (at least one entry is sent). */
  readonly appendBytesMax: number;
  /** How many entries the leader may hold back from a follower that the quorum does not need. 0 sends each at once. */
  readonly waitingEntriesMax: number;
  /** The limits on append messages in flight to one follower, and on their bytes. */
  readonly inflightMessagesMax: number;
  readonly inflightBytesMax: number;
  /** The limit on the leader's uncommitted entries. Beyond it, writes wait on the clients' nodes. */
  readonly uncommittedBytesMax: number;
  readonly snapshotChunkBytes: number;
  /** Log bytes since the last snapshot that start the next one. */
  readonly snapshotLogBytes: number;
  /** Log bytes kept in memory for followers that lag. */
  readonly logCacheBytesMax: number;
  /** The number of records applied before yielding to the event loop. */
  readonly applyRecordsPerRound: number;
  /** Reads are refused when no leader was heard for this long (with serveStaleData off). */
  readonly maxStalenessMs: number;
  readonly serveStaleData: boolean;
  /**
   * Whether this node uses read leases (lease-reads). With `auto` it uses them while the cluster's default consistency
   * is `lease`, and holds none as a learner. It still always promises a leader that asks to elect no other node for a
   * while.
   */
  readonly leaseReads: boolean | "auto";
  /** A holder loses its lease for a while if most commits wait for it longer than this (lease-delay-max-ms). */
  readonly leaseDelayMsMax: number;
  /** The longest read lease of a follower, which bounds the write pause when a holder fails. 0 leaves leases to the leader. */
  readonly followerLeaseMsMax: number;
  /** `maxmemory`; 0 means no limit. */
  readonly maxMemoryBytes: number;
  readonly memory: NodeMemory;
  readonly maxMemorySamples: number;
  /** A node rejects all credentials if its ACL state was last confirmed longer ago than this (acl-max-staleness-ms). */
  readonly aclMaxStalenessMs: number;
}

export const DEFAULT_REPLICA_LIMITS: ReplicaLimits = {
  queueBytesMax: 64 * 1024 * 1024,
  batchBytesMax: 1024 * 1024,
  commandBytesMax: 72 * 1024 * 1024,
  inflightBatchesMax: 32,
  inflightBatchBytesMax: 4 * 1024 * 1024,
  gatherMsMax: 5,
  gatherBytesMax: 256 * 1024,
  timeoutMs: 10_000,
  resendAfterMs: 1000,
  tickMs: 10,
  heartbeatIntervalMs: 50,
  electionTimeoutMs: 500,
  diskStallTimeoutMs: 0,
  stateCheckIntervalMs: 0,
  appendBytesMax: 1024 * 1024,
  waitingEntriesMax: 8,
  inflightMessagesMax: 64,
  inflightBytesMax: 16 * 1024 * 1024,
  uncommittedBytesMax: 256 * 1024 * 1024,
  snapshotChunkBytes: 1024 * 1024,
  snapshotLogBytes: 64 * 1024 * 1024,
  logCacheBytesMax: 64 * 1024 * 1024,
  applyRecordsPerRound: 4096,
  maxStalenessMs: 10_000,
  serveStaleData: true,
  leaseReads: "auto",
  leaseDelayMsMax: 5,
  followerLeaseMsMax: 300,
  maxMemoryBytes: 0,
  memory: { processBytes: Infinity, heapBytes: Infinity },
  maxMemorySamples: 5,
  aclMaxStalenessMs: 10_000,
};

/** Events for the surrounding application, which logs and counts them. */
export interface ReplicaEvents {
  roleChanged(change: {
    readonly role: string;
    readonly term: number;
    readonly leader: NodeId | null;
  }): void;
  commandThrew(command: string, error: unknown): void;
  /** See GiveBackPorts. */
  giveBackFailed?(errorText: string): void;
  keysExpired(count: number): void;
  keysEvicted?(count: number): void;
  /** See ApplyListener. */
  removing?(cause: "expire-cycle" | "eviction-cycle" | null): void;
  snapshotTaken(meta: SnapshotMeta): void;
  snapshotInstalled(meta: SnapshotMeta): void;
  /** A snapshot could not be taken or received. The node continues and retries later. */
  snapshotFailed(error: Error): void;
  /** Entries could not be read for a follower, which gets a snapshot instead. */
  logUnreadable?(error: Error): void;
  diskSpace(lacks: Shortage | null): void;
  /** The wall clock jumped by `jumpMs` within one tick, and the machine was not suspended. */
  clockJumped?(jumpMs: number): void;
  /** The leader grants `holder` no lease for `durationMs`, because it keeps delaying commits. */
  leaseSuspended?(holder: NodeId, durationMs: number): void;
  /** The disk has stalled (true) or recovered (false). */
  diskStalled(stalled: boolean): void;
  /** The members' states were compared. */
  statesCompared?(verdict: StateVerdict): void;
  /** The replica has failed, for example on an unreadable entry or a log error. The node must stop. */
  failed(error: Error): void;
  /**
   * A round (one pass of the replica's loop over all pending input) has finished, so replies may be flushed to their
   * sockets.
   */
  roundDone(): void;
  /** True while replies of an earlier round are still being sent. Apply pauses meanwhile. */
  isSendingBehind?(): boolean;
}

export interface ReplicaPorts {
  readonly clock: WatchedClock;
  /** In [0, 1). */
  random(): number;
  /** Returns unguessable text. Without it, this node never gives the cluster a key for hashing names in audit logs. */
  readonly newSecret?: (() => string) | undefined;
  /** Runs soon, after the I/O that is ready now. */
  defer(run: () => void): void;
  /** A timer for delays shorter than a tick. */
  after(delayMs: number, run: () => void): void;
  /** Pre-touches new memory of the log cache, as for the keyspace. */
  readonly touchMemory?: TouchMemory;
  readonly log: LogWriter;
  /** Reads what `log` has written, from `index` on. */
  readonly logCursor: (index: Index, termAt: TermLookup) => LogCursor;
  readonly snapshots: SnapshotStore;
  /** The `coldValues` of the state machines. Without it, no value moves to disk. */
  readonly cold?: ColdTier;
  readonly transport: Transport & { flush(): void };
  /** The highest feature level that a peer supports, or null if it is not connected. */
  featureLevelOf(peer: NodeId): number | null;
  readonly commands: WriteLookup;
  /**
   * Handles commands that crash the process in apply. Without it, the replica never skips a command or votes on
   * skipping one.
   */
  readonly safeMode?: SafeMode;
  readonly events: ReplicaEvents;
}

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
    readonly left?: LeftEntries;
    readonly entries: readonly Entry[];
    /** The newest snapshot, or null when there is none yet. */
    readonly snapshot: SnapshotMeta | null;
    /** Where the log ended before corruption truncated it. Null or absent if the log is intact. */
    readonly floor?: LogPosition | null;
    /** The state at the snapshot, or an empty one. */
    readonly machine: StateMachine;
  };
  /** Creates an empty state machine for a received snapshot. */
  newMachine(): StateMachine;
}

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

/** A failover waits for the followers' promises, so they are shorter than the election timeout. */
const PROMISE_SHARE = 0.6;
/** A shorter promise would let the leases lapse between heartbeats. */
const PROMISE_HEARTBEATS_MIN = 6;

/** For how long a follower promises the leader to elect no other node (lease.ts in the core). */
export function promiseTicks(limits: ReplicaLimits): number {
  const timeoutTicks = electionTimeoutTicks(limits);
  const ticksMin = PROMISE_HEARTBEATS_MIN * heartbeatIntervalTicks(limits);
  return Math.min(timeoutTicks, Math.max(Math.round(PROMISE_SHARE * timeoutTicks), ticksMin));
}

/** The options of the Raft core, with durations converted to ticks. */
export function raftOptions(
  options: ReplicaOptions,
  start: { readonly hardState: HardState; readonly seed: number; readonly memory: LogMemory },
): RaftOptions {
  const { limits, recovered } = options;
  return {
    id: options.nodeId,
    seed: start.seed,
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
    memory: start.memory,
    restored: {
      hardState: start.hardState,
      snapshot: startOfLog(options),
      entries: recovered.entries,
      floor: recovered.floor ?? null,
    },
  };
}

/** The position after which the in-memory log begins. A new node starts with the genesis configuration. */
function startOfLog({ recovered, genesis }: ReplicaOptions): SnapshotMeta {
  const { left, snapshot, machine } = recovered;
  if (left !== undefined) {
    return { ...left.ends.at(-1)!, configuration: machine.configuration, sizeBytes: 0 };
  }
  return (
    snapshot ?? { index: 0, term: 0, configuration: initialConfiguration(genesis), sizeBytes: 0 }
  );
}

/** The upper bound of the random first request ID. It leaves more safe integers above it than a process can use. */
export const REQUEST_ID_START_MAX: number = 2 ** 52;
