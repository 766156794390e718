/**
 * The state and services that all components of a replica share. Each component gets the replica itself under this type, and names
 * any other component that it needs in an interface that extends it.
 */
import {
  RaftCore,
  type Index,
  type NodeId,
  type RaftCoreApi,
  type RoleChange,
  type SnapshotMeta,
} from "@ferrite/raft";
import type {
  LogCursor,
  LogWriter,
  Shortage,
  SnapshotStore,
  TermLookup,
  TouchMemory,
} from "@ferrite/storage";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { PeerPayload, Transport } from "../transport.ts";
import { NO_POOL, type EntryPool } from "../../../engine/state-machine/entry-pool.ts";
import type { SafeMode } from "../safe-mode/safe-mode.ts";
import { isAloneIn } from "../../../engine/membership/configuration-roles.ts";
import type { WriteClient, WriteLookup } from "../../../engine/state-machine/write-client.ts";
import { MajorityClock } from "../clocks/majority-clock.ts";
import { raftOptions, type ReplicaOptions, type ReplicaLimits } from "../options.ts";
import { CacheMemory } from "./cache-memory.ts";
import { uuidBytes, NODE_ACTOR_ID } from "../../../engine/state-machine/batch.ts";
import { ServiceState } from "./service-state.ts";
import { BusyTime } from "../clocks/busy-time.ts";
import { InternalClient, type InternalOutcome } from "./internal-client.ts";
import { LogicalClock, type WatchedClock } from "../clocks/logical-clock.ts";

/** The upper bound of the random first request ID. It leaves more safe integers above it than a process can use. */
const REQUEST_ID_START_MAX = 2 ** 52;

/** Events for the surrounding application, which logs and counts them. */
export interface ContextEvents {
  roleChanged(change: RoleChange): void;
  commandThrew(command: string, error: unknown): void;
  /** Elements that were popped for a disconnected client may not have been put back. They are not retried. */
  requeueFailed?(errorText: string): void;
  keysExpired(count: number): void;
  keysEvicted?(count: number): void;
  /** See `ApplyListener.userRuns`. */
  userRuns?(userId: number | null): void;
  /** Apply starts to remove keys for this cause, or has finished (null). */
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

export interface ContextPorts {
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
  readonly transport: Transport & { flush(): void };
  /** The highest feature level that a peer supports, or null if it is not connected. */
  featureLevelOf(peer: NodeId): number | null;
  readonly commands: WriteLookup;
  /**
   * Handles commands that crash the process in apply. Without it, the replica never skips a command or votes on
   * skipping one.
   */
  readonly safeMode?: SafeMode;
  readonly events: ContextEvents;
}

/** The user on whose behalf a write runs, and the ACL revision under which it was authorized (by default the current one). */
export interface Author {
  readonly userId: number;
  readonly aclRevision?: number | undefined;
}

export const NODE_AUTHOR: Author = { userId: NODE_ACTOR_ID };

export abstract class ReplicaContext {
  readonly nodeId: NodeId;
  /** This node's ID in the form in which batches name their origin: 16 bytes in a byte string. */
  readonly ownKey: string;
  readonly incarnation: number;
  readonly limits: ReplicaLimits;
  readonly ports: ContextPorts;
  readonly core: RaftCoreApi;
  /** The current state machine. Installing a snapshot replaces it. */
  machine: StateMachine;
  /** Creates an empty state machine for a received snapshot. */
  readonly newMachine: () => StateMachine;
  readonly majorityClock: MajorityClock;
  /** The cluster's time, on which expiry and access times are based. */
  readonly clock: LogicalClock;
  readonly busy: BusyTime = new BusyTime(this);
  readonly service: ServiceState;
  readonly pool: EntryPool;
  readonly cacheMemory: CacheMemory;
  /** Differs at every start, so that replies to an earlier process are ignored. */
  readonly firstRequestId: number;
  isRoundPlanned = false;

  constructor(options: ReplicaOptions, ports: ContextPorts) {
    const { nodeId, limits, recovered } = options;
    this.nodeId = nodeId;
    this.ownKey = uuidBytes(nodeId).toString("latin1");
    this.incarnation = options.incarnation;
    this.limits = limits;
    this.ports = ports;
    this.machine = recovered.machine;
    this.newMachine = options.newMachine;
    this.majorityClock = new MajorityClock(this, ports.clock, ports.transport);
    this.clock = new LogicalClock(this.majorityClock);
    this.clock.applied(this.machine.timeMs);
    this.service = new ServiceState(limits, this);
    this.pool = ports.transport.pool ?? NO_POOL;
    this.cacheMemory = new CacheMemory(limits.logCacheBytesMax, ports.touchMemory, this.pool);
    const seed = Math.floor(ports.random() * 0xffffffff);
    this.core = new RaftCore(raftOptions(options, seed, this.cacheMemory));
    this.firstRequestId = 1 + Math.floor(ports.random() * REQUEST_ID_START_MAX);
  }

  /** Calls `done(null)` when a read started now is linearizable here, or with an error text. */
  abstract confirmRead(done: (errorText: string | null) => void): void;
  /** Submits a write, and returns an error reply if it is rejected. */
  abstract resubmit(record: Buffer, client: WriteClient, author: Author): string | null;
  /** Leader only. Appends a batch without an origin. Returns its index, or null if it cannot be appended now. */
  abstract append(batch: Buffer): Index | null;
  /** Stops the replica with a fatal error. */
  abstract fail(error: Error): void;
  protected abstract runRound(): void;

  monotonicMs(): number {
    return this.ports.clock.monotonicMs();
  }

  defer(run: () => void): void {
    this.ports.defer(run);
  }

  leader(): NodeId | null {
    return this.core.leader();
  }

  leads(): boolean {
    return this.core.role() === "leader";
  }

  /** Whether this node is the only member, so that no other node could lead or change the state. */
  isAlone(): boolean {
    return isAloneIn(this.machine.configuration, this.nodeId);
  }

  appliedIndex(): Index {
    return this.machine.appliedIndex;
  }

  connected(peer: NodeId): boolean {
    return this.ports.transport.connected(peer);
  }

  /** Queues a payload, which may be lost, and schedules the round that flushes it. */
  send(to: NodeId, payload: PeerPayload): void {
    this.ports.transport.send(to, payload);
    this.plan();
  }

  /** Submits an internal write. Returns false if it is rejected, in which case `done` has already been called. */
  propose(
    record: Buffer,
    done: (outcome: InternalOutcome) => void,
    author: Author = NODE_AUTHOR,
  ): boolean {
    const errorText = this.resubmit(record, new InternalClient(done), author);
    if (errorText !== null) done({ ok: false, errorText });
    return errorText === null;
  }

  /** Schedules a round (one pass of the replica's loop over all pending input), unless one is already scheduled. */
  plan(): void {
    if (this.isRoundPlanned || this.service.isStopped) return;
    this.isRoundPlanned = true;
    this.ports.defer(this.#round);
  }

  /** An exception in a round indicates a violated invariant, so it stops the replica. */
  readonly #round = (): void => {
    this.isRoundPlanned = false;
    if (this.service.isStopped) return;
    try {
      this.runRound();
    } catch (error) {
      this.fail(error as Error);
    }
  };
}

/** A component of a replica. `Context` names the other components that it uses. */
export abstract class ReplicaPart<Context = ReplicaContext> {
  protected readonly replica: Context;

  constructor(replica: Context) {
    this.replica = replica;
  }
}
