/** Coordinates a group's snapshots: when to take one, which node serves one to a follower, and how a received one is installed. */
import type {
  Configuration,
  Index,
  NodeId,
  SnapshotChunk,
  SnapshotMeta,
  SnapshotWanted,
} from "@ferrite/raft";
import type { SnapshotStore } from "@ferrite/storage";
import type { LogRetention } from "../backlog/log-retention.ts";
import type { ColdTier } from "../tiering/cold-tier.ts";
import { Backups, type BackupsPorts } from "./backups.ts";
import { Saves, type SnapshotCallback } from "./saves.ts";
import { SnapshotInstaller } from "./snapshot-installer.ts";
import { SnapshotTaker } from "./snapshot-taker.ts";
import { isSnapshotDue, snapshotTurn, type SnapshotTurn } from "./snapshot-turns.ts";
import { ReplicaError } from "../../../engine/state-machine/errors.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { Tiering } from "../tiering/tiering.ts";
import type { AppliedState } from "../writes/applied-state.ts";
import { ReplicaPart, type ReplicaContext } from "../context/context.ts";
import type { StateChecks } from "../checks/state-checks.ts";
import type { Evictor } from "../eviction/evictor.ts";
import { SnapshotFetcher, type SnapshotFetcherPorts } from "./snapshot-fetcher.ts";
import { SnapshotSources, type SnapshotSourcesPorts } from "./snapshot-sources.ts";
import { SnapshotServer, type SnapshotServerPorts } from "./snapshot-server.ts";

/** After a failure the next attempt waits this long. */
const RETRY_MS = 5000;
/** The delay before a snapshot that could not be stored is requested again. */
const RECEIVE_AGAIN_MS = 1000;

interface SnapshotsContext extends ReplicaContext {
  readonly retention: LogRetention;
  readonly tiering: Tiering | undefined;
  readonly applied: AppliedState;
  readonly checks: StateChecks;
  readonly eviction: Evictor;
}

export class SnapshotManager extends ReplicaPart<SnapshotsContext> {
  readonly backups: Backups;
  readonly saves: Saves;
  /** The roles in a transfer that a follower serves: the leader, the source and the receiver. */
  readonly sources: SnapshotSources;
  readonly server: SnapshotServer;
  readonly fetcher: SnapshotFetcher;
  /** The number of snapshots taken since startup. */
  takenCount = 0;
  readonly #cold: ColdTier | undefined;
  /** Ends the protection of the segments that the running snapshot names. */
  #releaseSegments: (() => void) | undefined;
  readonly #installer: SnapshotInstaller;
  #latest: SnapshotMeta | null;
  /** The number of keys in the latest snapshot. Null if an earlier process took it. */
  #latestKeys: number | null = null;
  #taker: SnapshotTaker | null = null;
  /** A snapshot was requested in the middle of an entry, and starts in the next round. */
  #takesSoon = false;
  #logBytesSince = 0;
  /** This node's position in the order in which members take turns at snapshots, cached per configuration. */
  #turn: (SnapshotTurn & { readonly configuration: Configuration }) | null = null;
  #waiting: Map<NodeId, number> = new Map();
  #sentBytes = 0;
  #retryAtMs = 0;
  /** A snapshot whose transfer failed, and when to request it again. */
  #askAgain: { readonly meta: SnapshotMeta; readonly atMs: number } | null = null;

  /** `latest` is the newest snapshot on disk at startup. */
  constructor(replica: SnapshotsContext, latest: SnapshotMeta | null) {
    super(replica);
    const { snapshots, transport, safeMode } = replica.ports;
    const monotonicMs = (): number => replica.monotonicMs();
    this.#cold = replica.tiering?.tier;
    this.#latest = latest;
    this.#logBytesSince = replica.core.logBytes();
    this.#installer = new SnapshotInstaller(
      snapshots,
      replica.newMachine,
      {
        onStored: (meta, nextOffsetBytes) => {
          this.replica.core.snapshotChunkStored(meta, nextOffsetBytes);
          this.replica.plan();
        },
        onDurable: (meta) => this.#freeMemoryFor(meta),
        onRestored: (meta, machine) => {
          this.#giveUpTaking();
          this.#latest = meta;
          this.#latestKeys = machine.keyspace.size;
          this.#takesSoon = false;
          this.#logBytesSince = 0;
          this.replica.ports.snapshots.prune(1);
          replica.applied.adopt(meta, machine);
          this.saves.answerRequests({ meta, keys: this.#latestKeys ?? 0 });
        },
        onFailed: (meta, error) => {
          if (this.replica.service.lacksKeys) return replica.fail(nothingToServe(error));
          this.#askAgain = { meta, atMs: this.replica.monotonicMs() + RECEIVE_AGAIN_MS };
          this.replica.ports.events.snapshotFailed(error);
        },
      },
      this.#cold,
    );
    this.saves = new Saves({ monotonicMs, ask: (done) => this.ask(done) });
    this.backups = new Backups({
      store: snapshots,
      monotonicMs,
      confirm: (done) => replica.confirmRead(done),
      appliedEntries: (after, bytesMax) => replica.core.appliedEntries(after, bytesMax),
      logCursor: (index) =>
        replica.ports.logCursor(index, (at) => replica.core.compactedTermAt(at)),
      admit: (entries) => safeMode?.admitAll(entries) ?? entries,
      latest: () => this.#latest,
      take: (done) => this.ask(done),
      cold: backupPort(this.#cold),
    });
    const peers: SnapshotSourcesPorts & SnapshotServerPorts & SnapshotFetcherPorts = {
      core: replica.core,
      store: { read: (...request) => this.#readForPeer(...request) },
      incarnation: replica.incarnation,
      electionTimeoutMs: replica.limits.electionTimeoutMs,
      monotonicMs,
      connected: (peer) => transport.connected(peer),
      send: (to, payload) => {
        this.replica.plan();
        return transport.send(to, payload);
      },
      latest: () => this.#latest,
      take: (asker, minimumIndex) => this.#takeFor(asker, minimumIndex),
      readFailed: (meta, error) => this.#readFailed(meta, error),
      received: (chunk) => replica.core.step(chunk),
    };
    this.sources = new SnapshotSources(peers, replica.firstRequestId);
    this.server = new SnapshotServer(peers);
    this.fetcher = new SnapshotFetcher(peers, replica.firstRequestId);
  }

  get latestIndex(): number {
    return this.#latest?.index ?? 0;
  }

  /** The log size between two snapshots. It is at least the size of the last one, so snapshots are at most half of all disk writes. */
  get thresholdBytes(): number {
    return Math.max(this.replica.limits.snapshotLogBytes, this.#latest?.sizeBytes ?? 0);
  }

  /** The snapshot bytes that this node has served to others. */
  get sentBytes(): number {
    return this.#sentBytes + this.server.servedBytes;
  }

  get isTaking(): boolean {
    return this.#taker !== null;
  }

  /** Whether a slice can be done in the next round. */
  get isRunnable(): boolean {
    return this.#taker?.isRunnable ?? false;
  }

  logGrew(sizeBytes: number): void {
    this.#logBytesSince += sizeBytes;
  }

  /** Once a round: starts a snapshot when it is time, and does a slice of the one that runs. */
  work(): void {
    const machine = this.replica.machine;
    if (this.#askAgain !== null && this.replica.monotonicMs() >= this.#askAgain.atMs) {
      this.replica.core.snapshotChunkStored(this.#askAgain.meta, 0);
      this.#askAgain = null;
    }
    // Short commands that read many cold values take as long to replay as a long log.
    this.#logBytesSince += this.replica.tiering?.gate.takeUsedBytes() ?? 0;
    this.#installer.caughtUp(machine.appliedIndex);
    // Starting a snapshot is enough work for one round.
    if (this.#taker !== null) this.#taker.step();
    else if (this.#isDue(machine)) this.#take();
  }

  tick(): void {
    this.sources.tick();
    this.backups.tick();
  }

  disconnected(peer: NodeId): void {
    this.fetcher.disconnected(peer);
    for (const to of this.sources.disconnected(peer)) this.replica.core.snapshotUnavailable(to);
  }

  /** Starts a snapshot regardless of the log size, unless one is being taken or received. */
  takeNow(): void {
    if (this.#taker !== null || this.#installer.isReceiving) return;
    if (this.replica.applied.isWithinEntry) this.#takesSoon = true;
    else if (this.replica.machine.appliedIndex > this.latestIndex) this.#take();
    this.replica.plan();
  }

  /** Calls `done` once: when a snapshot with everything applied so far is durable, or with an error. */
  ask(done: (answer: SnapshotCallback) => void): void {
    const index = this.replica.applied.reachedIndex;
    const latest = this.#latest;
    if (latest !== null && latest.index >= index) {
      const keys = this.#latestKeys ?? this.replica.machine.keyspace.size;
      return done({ ok: true, snapshot: { meta: latest, keys } });
    }
    this.saves.requests.push({ minimumIndex: index, done });
    this.takeNow();
  }

  /** Finds a snapshot for a follower that is behind the log, preferably from another follower. */
  provide(wanted: SnapshotWanted): void {
    const { to } = wanted;
    // The following entries must be on disk, because those only in memory may be evicted before the transfer finishes.
    const minimumIndex = Math.max(wanted.minimumIndex, this.replica.retention.removedIndex);
    const mayTake = this.latestIndex < minimumIndex;
    this.sources.find({ to, minimumIndex, mayTake }, (lent) => {
      if (lent === null) return this.#provideOwn(to, minimumIndex);
      this.replica.core.snapshotAvailable(to, lent.meta, lent.source);
      this.replica.plan();
    });
  }

  /** Sends a chunk of this node's snapshot, or announces a chunk that a follower serves. */
  sendChunk(chunk: SnapshotChunk, send: (filled: SnapshotChunk) => void): void {
    const source = chunk.source ?? null;
    if (source !== null) {
      if (!this.sources.announce({ ...chunk, source }))
        this.replica.core.snapshotUnavailable(chunk.to);
      return;
    }
    const range = { offsetBytes: chunk.offsetBytes, lengthBytes: chunk.lengthBytes };
    this.#readForPeer(chunk.meta, range, (error, data) => {
      if (error === null && data.length === chunk.lengthBytes) {
        this.#sentBytes += data.length;
        send({ ...chunk, data });
        return;
      }
      // The core then requests another snapshot.
      this.replica.core.snapshotUnavailable(chunk.to);
      if (error !== null) this.#readFailed(chunk.meta, error);
      this.replica.plan();
    });
  }

  /** The peer will also need the snapshot's segments. Those of an older snapshot may be gone, so no transfer of one begins. */
  #readForPeer(...[meta, range, onRead]: Parameters<SnapshotStore["read"]>): void {
    if (this.replica.machine.keyspace.cold.segments.openId > 1) {
      if (range.offsetBytes === 0 && meta.index < this.latestIndex) {
        return this.replica.defer(() =>
          onRead(new Error("the snapshot is outdated"), new Uint8Array(0)),
        );
      }
      this.#cold?.peerHolds.snapshotRead(meta.index);
    }
    this.replica.ports.snapshots.read(meta, range, onRead);
  }

  receive(chunk: SnapshotChunk): void {
    // The transfer has restarted anyway. Requesting it again midway would reset the core's offset but not the installer's.
    if (chunk.offsetBytes === 0) this.#askAgain = null;
    this.#installer.chunk(chunk);
  }

  cancel(): void {
    this.#giveUpTaking();
    this.#installer.cancel();
    this.saves.failRequests("the node is being stopped");
  }

  /** Drops the old keys before a snapshot is loaded, if both states together would exceed `maxmemory`. */
  #freeMemoryFor(received: SnapshotMeta): void {
    const maxMemoryBytes = this.replica.eviction.limits.own;
    const { keyspace } = this.replica.machine;
    // Short keys take much more space in memory than in a file.
    const comingBytes = Math.max(received.sizeBytes, keyspace.dataBytes);
    if (maxMemoryBytes === 0 || keyspace.dataBytes + comingBytes <= maxMemoryBytes) return;
    this.replica.applied.endEntry();
    this.#giveUpTaking();
    this.replica.checks.giveUp();
    this.#latestKeys ??= keyspace.size;
    this.replica.applied.dropKeys();
  }

  #isDue(machine: StateMachine): boolean {
    // A received snapshot is ahead of the applied index until it has replaced the state.
    if (machine.appliedIndex <= this.latestIndex) return false;
    if (this.#installer.isReceiving) return false;
    if (this.saves.requests.length > 0 || this.#takesSoon) return true;
    const due = isSnapshotDue(this.#turnIn(machine.configuration), {
      latestIndex: this.latestIndex,
      appliedIndex: machine.appliedIndex,
      loggedBytes: this.#logBytesSince,
      thresholdBytes: this.thresholdBytes,
    });
    const freesSegments = this.replica.tiering?.wantsSnapshot === true;
    // After this snapshot, no start replays entries under the rules of an earlier release.
    const isUpgraded = machine.upgradeIndex > this.latestIndex;
    return (due || freesSegments || isUpgraded) && this.replica.monotonicMs() >= this.#retryAtMs;
  }

  #turnIn(configuration: Configuration): SnapshotTurn {
    if (this.#turn?.configuration !== configuration) {
      this.#turn = { configuration, ...snapshotTurn(configuration, this.replica.nodeId) };
    }
    return this.#turn;
  }

  #provideOwn(to: NodeId, minimumIndex: Index): void {
    const latest = this.#latest;
    if (latest !== null && latest.index >= minimumIndex) {
      this.replica.core.snapshotAvailable(to, latest);
    } else if (this.replica.machine.appliedIndex < minimumIndex) {
      // The follower had started on another follower's snapshot, which is ahead of this node's state. The core retries later.
      this.replica.core.snapshotUnavailable(to);
    } else {
      this.#waiting.set(to, minimumIndex);
      if (this.#taker === null) this.#take();
    }
    this.replica.plan();
  }

  #takeFor(asker: NodeId, minimumIndex: Index): Index | null {
    const hasFailed = this.replica.monotonicMs() < this.#retryAtMs;
    const isBehind = this.replica.machine.appliedIndex < minimumIndex;
    if (hasFailed || isBehind || asker !== this.replica.core.leader()) return null;
    if (this.#taker === null) this.replica.applied.finishEntry();
    this.takeNow();
    return this.#taker?.index ?? null;
  }

  /** A read error is not reported if the snapshot has been pruned meanwhile. */
  #readFailed(meta: SnapshotMeta, error: Error): void {
    if (meta.index >= this.latestIndex) this.replica.ports.events.snapshotFailed(error);
  }

  #take(): void {
    // Pending requests are completed with the snapshot that is being loaded.
    if (this.replica.service.lacksKeys) return;
    this.replica.applied.finishEntry();
    this.#takesSoon = this.replica.machine.awaited !== null;
    if (this.#takesSoon) return;
    this.replica.checks.giveUp();
    this.saves.began();
    const loggedBefore = this.#logBytesSince;
    const keys = this.replica.machine.keyspace.size;
    const cold = this.#cold;
    const segments = cold?.segments() ?? [];
    this.#releaseSegments = cold?.files.hold(segments);
    this.#taker = new SnapshotTaker(this.replica.machine, this.replica.ports.snapshots, {
      beforeCommit: (done) => (cold === undefined ? done(null) : cold.files.whenWritten(done)),
      // Without a round, an idle node would pause for up to 250 ms after every 8 MiB.
      onRunnable: () => this.replica.plan(),
      onTaken: (meta) => {
        this.#taker = null;
        cold?.files.snapshotSaved(segments);
        this.#releaseSegments?.();
        this.#latest = meta;
        this.#latestKeys = keys;
        this.takenCount++;
        this.saves.written();
        this.#logBytesSince -= loggedBefore;
        this.replica.retention.covered(meta.index);
        this.replica.ports.snapshots.prune(1);
        this.replica.ports.events.snapshotTaken(meta);
        this.#answerWaiting();
        this.saves.answerRequests({ meta, keys: this.#latestKeys ?? 0 });
        this.replica.plan();
      },
      onFailed: (error) => {
        this.#taker = null;
        this.#releaseSegments?.();
        this.saves.failed();
        this.#failed(error);
      },
    });
  }

  #giveUpTaking(): void {
    this.#taker?.cancel();
    this.#taker = null;
    this.#releaseSegments?.();
    this.saves.givenUp();
  }

  #answerWaiting(): void {
    const waiting = this.#waiting;
    this.#waiting = new Map();
    for (const [to, minimumIndex] of waiting) this.#provideOwn(to, minimumIndex);
  }

  #failed(error: Error): void {
    this.#retryAtMs = this.replica.monotonicMs() + RETRY_MS;
    for (const to of this.#waiting.keys()) this.replica.core.snapshotUnavailable(to);
    this.#waiting.clear();
    this.saves.failRequests(`the snapshot could not be written: ${error.message}`);
    this.replica.ports.events.snapshotFailed(error);
    this.replica.plan();
  }
}

function backupPort(cold: ColdTier | undefined): BackupsPorts["cold"] {
  return {
    holdSnapshot: () => {
      const segments = cold?.files.ofSnapshot ?? [];
      return { segments, release: cold?.files.hold(segments) ?? ((): void => undefined) };
    },
    readSegment: (segment, done) => cold?.readSegment(segment, done),
  };
}

function nothingToServe(cause: Error): ReplicaError {
  return new ReplicaError(
    "BAD_SNAPSHOT",
    `a received snapshot cannot be read (${cause.message}), and the keys in memory were already ` +
      "discarded for it. Start the node again: nothing was removed from its disk",
    { cause },
  );
}
