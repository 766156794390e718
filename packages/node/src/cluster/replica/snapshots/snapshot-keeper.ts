/**
 * All that concerns snapshots in one group: when to take one, which one
 * a follower gets and from whom, and what becomes of one that the leader sends.
 */
import type {
  Configuration,
  Index,
  NodeId,
  RaftCoreApi,
  SnapshotChunk,
  SnapshotMeta,
  SnapshotWanted,
} from "@ferrite/raft";
import type { LogRetention } from "../backlog/log-retention.ts";
import type { ReplicaLimits, ReplicaOptions, ReplicaPorts } from "../options.ts";
import { AskedSnapshots, type SnapshotAnswer } from "./asked-snapshots.ts";
import { Backups } from "./backups.ts";
import { Saves } from "./saves.ts";
import { SnapshotInstaller } from "./snapshot-installer.ts";
import { SnapshotLoans } from "./snapshot-loans.ts";
import { SnapshotTaker } from "./snapshot-taker.ts";
import { isSnapshotDue, snapshotTurn, type SnapshotTurn } from "./snapshot-turns.ts";
import { ReplicaError } from "../../../engine/state-machine/errors.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { SnapshotLoan } from "../transport.ts";

/** After a failure the next attempt waits this long. */
const RETRY_MS = 5000;
/** After a received snapshot could not be written. */
const RECEIVE_AGAIN_MS = 1000;

export interface SnapshotKeeperOptions {
  readonly core: RaftCoreApi;
  readonly ports: ReplicaPorts;
  readonly retention: LogRetention;
  readonly replica: Pick<ReplicaOptions, "incarnation" | "limits" | "newMachine">;
  /** On disk at the start. */
  readonly latest: SnapshotMeta | null;
  readonly firstRequestId: number;
  /** The one that serves. */
  machine(): StateMachine;
  onRestored(meta: SnapshotMeta, machine: StateMachine): void;
  /** A chunk that the leader announced is whole: it is to be taken in as if it had come from the leader. */
  onChunk(chunk: SnapshotChunk): void;
  /** See AppliedSide. */
  readonly entries: {
    readonly isWithinEntry: boolean;
    readonly reachedIndex: Index;
    readonly lacksKeys: boolean;
    finishEntry(): void;
    dropKeys(): void;
  };
  /** Of this node; 0: there is no limit. */
  maxMemoryBytes(): number;
  /** The replica can not go on. */
  fail(error: Error): void;
  /** Something else may be walking the keyspace, and has to give way. */
  endOtherWalks(): void;
  /** See WritePath. */
  confirmRead(done: (errorText: string | null) => void): void;
  /** There is work for a round. */
  schedule(): void;
}

export class SnapshotKeeper {
  readonly backups: Backups;
  readonly saves: Saves;
  readonly #core: RaftCoreApi;
  readonly #ports: ReplicaPorts;
  readonly #retention: LogRetention;
  readonly #limits: ReplicaLimits;
  readonly #entries: SnapshotKeeperOptions["entries"];
  readonly #endOtherWalks: () => void;
  readonly #schedule: () => void;
  readonly #machine: () => StateMachine;
  readonly #installer: SnapshotInstaller;
  readonly #loans: SnapshotLoans;
  #latest: SnapshotMeta | null;
  /** In the latest one; null: this process has not taken it. */
  #latestKeys: number | null = null;
  readonly #asked = new AskedSnapshots();
  #taker: SnapshotTaker | null = null;
  /** One was to be taken in the middle of an entry. */
  #takesSoon = false;
  #logBytesSince = 0;
  /** Of this node in the configuration that was last looked at. */
  #turn: (SnapshotTurn & { readonly configuration: Configuration }) | null = null;
  #waiting: Map<NodeId, number> = new Map();
  #sentBytes = 0;
  #takenCount = 0;
  #retryAtMs = 0;
  /** A snapshot that could not be received, and when the leader is asked for it again. */
  #askAgain: { readonly meta: SnapshotMeta; readonly atMs: number } | null = null;

  constructor(options: SnapshotKeeperOptions) {
    this.#core = options.core;
    this.#ports = options.ports;
    this.#retention = options.retention;
    const { replica } = options;
    this.#limits = replica.limits;
    this.#latest = options.latest;
    this.#entries = options.entries;
    this.#endOtherWalks = () => options.endOtherWalks();
    this.#schedule = () => options.schedule();
    this.#machine = () => options.machine();
    this.#logBytesSince = options.core.logBytes();
    this.#installer = new SnapshotInstaller(options.ports.snapshots, () => replica.newMachine(), {
      onStored: (meta, nextOffsetBytes) => {
        this.#core.snapshotChunkStored(meta, nextOffsetBytes);
        this.#schedule();
      },
      onDurable: (meta) => this.#makeRoom(meta, options.maxMemoryBytes()),
      onRestored: (meta, machine) => {
        this.#giveUpTaking();
        this.#latest = meta;
        this.#latestKeys = machine.keyspace.size;
        this.#takesSoon = false;
        this.#logBytesSince = 0;
        this.#ports.snapshots.prune(1);
        options.onRestored(meta, machine);
        this.#answerAsked(meta);
      },
      onFailed: (meta, error) => {
        if (this.#entries.lacksKeys) return options.fail(nothingToServe(error));
        this.#askAgain = { meta, atMs: this.#ports.clock.monotonicMs() + RECEIVE_AGAIN_MS };
        this.#ports.events.snapshotFailed(error);
      },
    });
    const { clock, snapshots, transport } = options.ports;
    this.saves = new Saves({
      monotonicMs: () => clock.monotonicMs(),
      ask: (done) => this.ask(done),
    });
    const { safeMode } = options.ports;
    this.backups = new Backups({
      store: snapshots,
      monotonicMs: () => clock.monotonicMs(),
      confirm: (done) => options.confirmRead(done),
      appliedEntries: (after, bytesMax) => {
        options.retention.isArchived = true;
        const entries = this.#core.appliedEntries(after, bytesMax);
        return entries && (safeMode?.admitAll(entries) ?? entries);
      },
      take: (done) => this.ask(done),
    });
    this.#loans = new SnapshotLoans({
      core: options.core,
      store: snapshots,
      incarnation: replica.incarnation,
      electionTimeoutMs: replica.limits.electionTimeoutMs,
      firstRequestId: options.firstRequestId,
      monotonicMs: () => clock.monotonicMs(),
      connected: (peer) => transport.connected(peer),
      lendsSnapshots: (peer) => transport.lendsSnapshots(peer),
      send: (to, payload) => {
        this.#schedule();
        return transport.send(to, payload);
      },
      latest: () => this.#latest,
      take: (asker, minimumIndex) => this.#takeFor(asker, minimumIndex),
      readFailed: (meta, error) => this.#readFailed(meta, error),
      received: (chunk) => options.onChunk(chunk),
    });
  }

  get latestIndex(): number {
    return this.#latest?.index ?? 0;
  }

  /** Of log between two snapshots. A large state is written no more often than the log grows by its size: at most half of all writing is snapshots. */
  get thresholdBytes(): number {
    return Math.max(this.#limits.snapshotLogBytes, this.#latest?.sizeBytes ?? 0);
  }

  /** Bytes of snapshots that other nodes got from this one. */
  get sentBytes(): number {
    return this.#sentBytes + this.#loans.lentBytes;
  }

  /** Since the start. */
  get takenCount(): number {
    return this.#takenCount;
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
    const machine = this.#machine();
    if (this.#askAgain !== null && this.#ports.clock.monotonicMs() >= this.#askAgain.atMs) {
      this.#core.snapshotChunkStored(this.#askAgain.meta, 0);
      this.#askAgain = null;
    }
    this.#installer.caughtUp(machine.appliedIndex);
    // To begin one is work enough for a round.
    if (this.#taker !== null) this.#taker.step();
    else if (this.#isDue(machine)) this.#take();
  }

  tick(): void {
    this.#loans.tick();
    this.backups.tick();
  }

  /** A snapshot of now, however little was written since the last one; nothing when one is on its way. */
  takeNow(): void {
    if (this.#taker !== null || this.#installer.isReceiving) return;
    if (this.#entries.isWithinEntry) this.#takesSoon = true;
    else if (this.#machine().appliedIndex > this.latestIndex) this.#take();
    this.#schedule();
  }

  /** `done` is called once: when a snapshot with all that is applied now is durable, or with why there will be none. */
  ask(done: (answer: SnapshotAnswer) => void): void {
    const index = this.#entries.reachedIndex;
    const latest = this.#latest;
    if (latest !== null && latest.index >= index) {
      const keys = this.#latestKeys ?? this.#machine().keyspace.size;
      return done({ ok: true, snapshot: { meta: latest, keys } });
    }
    this.#asked.add(index, done);
    this.takeNow();
  }

  /** A follower is behind the log: another one lends a snapshot, or it gets this node's. */
  provide(wanted: SnapshotWanted): void {
    const { to } = wanted;
    // What is in memory alone may be gone before the follower has its snapshot.
    const minimumIndex = Math.max(wanted.minimumIndex, this.#retention.removedIndex);
    const mayTake = this.latestIndex < minimumIndex;
    this.#loans.find({ to, minimumIndex, mayTake }, (lent) => {
      if (lent === null) return this.#provideOwn(to, minimumIndex);
      this.#core.snapshotAvailable(to, lent.meta, lent.source);
      this.#schedule();
    });
  }

  /** Sends a chunk with its bytes, or says where they are. */
  sendChunk(chunk: SnapshotChunk, send: (filled: SnapshotChunk) => void): void {
    const source = chunk.source ?? null;
    if (source !== null) return this.#loans.announce({ ...chunk, source });
    const range = { offsetBytes: chunk.offsetBytes, lengthBytes: chunk.lengthBytes };
    this.#ports.snapshots.read(chunk.meta, range, (error, data) => {
      if (error === null && data.length === chunk.lengthBytes) {
        this.#sentBytes += data.length;
        send({ ...chunk, data });
        return;
      }
      // The core asks for another one.
      this.#core.snapshotUnavailable(chunk.to);
      if (error !== null) this.#readFailed(chunk.meta, error);
      this.#schedule();
    });
  }

  /** About a snapshot that a follower lends. */
  receiveLoan(from: NodeId, payload: SnapshotLoan): void {
    this.#loans.receive(from, payload);
  }

  disconnected(peer: NodeId): void {
    this.#loans.disconnected(peer);
  }

  leaderChanged(): void {
    this.#loans.leaderChanged();
  }

  receive(chunk: SnapshotChunk): void {
    // It comes again by itself. Asked for in the middle of it, the core would begin anew under the installer's feet.
    if (chunk.offsetBytes === 0) this.#askAgain = null;
    this.#installer.chunk(chunk);
  }

  cancel(): void {
    this.#giveUpTaking();
    this.#installer.cancel();
    this.#asked.failed("the node is being stopped");
  }

  /** The old keys serve until the new ones are there, unless both together would pass maxmemory. */
  #makeRoom(received: SnapshotMeta, maxMemoryBytes: number): void {
    const { keyspace } = this.#machine();
    // Short keys take much more in memory than in a file.
    const comingBytes = Math.max(received.sizeBytes, keyspace.dataBytes);
    if (maxMemoryBytes === 0 || keyspace.dataBytes + comingBytes <= maxMemoryBytes) return;
    this.#entries.finishEntry();
    this.#giveUpTaking();
    this.#endOtherWalks();
    this.#latestKeys ??= keyspace.size;
    this.#entries.dropKeys();
  }

  #isDue(machine: StateMachine): boolean {
    // One that was received is ahead until it has taken the place of the state.
    if (machine.appliedIndex <= this.latestIndex) return false;
    if (this.#installer.isReceiving) return false;
    if (this.#asked.isWaiting || this.#takesSoon) return true;
    const due = isSnapshotDue(this.#turnIn(machine.configuration), {
      latestIndex: this.latestIndex,
      appliedIndex: machine.appliedIndex,
      loggedBytes: this.#logBytesSince,
      thresholdBytes: this.thresholdBytes,
    });
    return due && this.#ports.clock.monotonicMs() >= this.#retryAtMs;
  }

  #turnIn(configuration: Configuration): SnapshotTurn {
    if (this.#turn?.configuration !== configuration) {
      const nodeId = this.#core.status().id;
      this.#turn = { configuration, ...snapshotTurn(configuration, nodeId) };
    }
    return this.#turn;
  }

  #provideOwn(to: NodeId, minimumIndex: Index): void {
    const latest = this.#latest;
    if (latest !== null && latest.index >= minimumIndex) {
      this.#core.snapshotAvailable(to, latest);
    } else if (this.#machine().appliedIndex < minimumIndex) {
      // It had begun with a lent one that is ahead of this node's state, which will be there when the core asks again.
      this.#core.snapshotUnavailable(to);
    } else {
      this.#waiting.set(to, minimumIndex);
      if (this.#taker === null) this.#take();
    }
    this.#schedule();
  }

  #takeFor(asker: NodeId, minimumIndex: Index): Index | null {
    const hasFailed = this.#ports.clock.monotonicMs() < this.#retryAtMs;
    const isBehind = this.#machine().appliedIndex < minimumIndex;
    if (hasFailed || isBehind || asker !== this.#core.leader()) return null;
    if (this.#taker === null) this.#entries.finishEntry();
    this.takeNow();
    return this.#taker?.index ?? null;
  }

  /** That one was pruned meanwhile is nothing to report. */
  #readFailed(meta: SnapshotMeta, error: Error): void {
    if (meta.index >= this.latestIndex) this.#ports.events.snapshotFailed(error);
  }

  #take(): void {
    // Who has asked for one is answered with the one that is being read.
    if (this.#entries.lacksKeys) return;
    this.#entries.finishEntry();
    this.#takesSoon = false;
    this.#endOtherWalks();
    this.saves.began();
    const loggedBefore = this.#logBytesSince;
    const keys = this.#machine().keyspace.size;
    this.#taker = new SnapshotTaker(this.#machine(), this.#ports.snapshots, {
      // Or it would stand until something else happens: on a node at rest up to a quarter of a second, for every 8 MiB.
      onRunnable: () => this.#schedule(),
      onTaken: (meta) => {
        this.#taker = null;
        this.#latest = meta;
        this.#latestKeys = keys;
        this.#takenCount++;
        this.saves.written();
        this.#logBytesSince -= loggedBefore;
        this.#retention.covered(meta.index);
        this.#ports.snapshots.prune(1);
        this.#ports.events.snapshotTaken(meta);
        this.#answerWaiting();
        this.#answerAsked(meta);
        this.#schedule();
      },
      onFailed: (error) => {
        this.#taker = null;
        this.saves.failed();
        this.#failed(error);
      },
    });
  }

  #giveUpTaking(): void {
    this.#taker?.cancel();
    this.#taker = null;
    this.saves.givenUp();
  }

  #answerWaiting(): void {
    const waiting = this.#waiting;
    this.#waiting = new Map();
    for (const [to, minimumIndex] of waiting) this.#provideOwn(to, minimumIndex);
  }

  #answerAsked(meta: SnapshotMeta): void {
    this.#asked.taken({ meta, keys: this.#latestKeys ?? 0 });
  }

  #failed(error: Error): void {
    this.#retryAtMs = this.#ports.clock.monotonicMs() + RETRY_MS;
    for (const to of this.#waiting.keys()) this.#core.snapshotUnavailable(to);
    this.#waiting.clear();
    this.#asked.failed(`the snapshot could not be written: ${error.message}`);
    this.#ports.events.snapshotFailed(error);
    this.#schedule();
  }
}

function nothingToServe(cause: Error): ReplicaError {
  return new ReplicaError(
    "BAD_SNAPSHOT",
    `a received snapshot cannot be read (${cause.message}), and the keys in memory were already ` +
      "discarded for it. Start the node again: nothing was removed from its disk",
    { cause },
  );
}
