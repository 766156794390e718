/**
 * A simulated node: the real replica, state machine, log format and snapshots on virtual time, disk and network. It can
 * be paused, killed (losing unsynced writes) and restarted. With a new disk, it gets a new id under the same name. A
 * "life" is one process, from start to exit.
 */
import {
  DiskHistory,
  FEATURE_LEVEL_MAX,
  withStart,
  initialConfiguration,
  sha1,
  type Member,
  type Replica,
  tickingOf,
} from "@ferrite/node/simulation";
import type { Entry } from "@ferrite/raft";
import { StorageError, type RepairPaths } from "@ferrite/storage";
import type { EntryMark, NodeFacts } from "../invariants/observer.ts";
import type { NodeSemanticCache } from "./answers/node-answers.ts";
import type { NodeAtRest } from "./at-rest/node-at-rest.ts";
import { CrashLoop } from "./crash-loop.ts";
import { VoteLostError, repairIsOver, type OpenedDisk } from "./disk-opening.ts";
import { NodeEdge } from "./edge/node-edge.ts";
import type { ClientEvents, VirtualStream } from "./edge/virtual-stream.ts";
import { MachineClock } from "./life-clock.ts";
import { startMembership } from "./membership/node-membership.ts";
import { Mirror } from "./mirror.ts";
import { DATA_DIRECTORY, NodeHome, type DiskCopy } from "./node-home.ts";
import { isDamage, isDiskFault, nextIncarnation, ObservedMachine } from "./node-life.ts";
import { loadState, newReplica, newTicker, openNodeDisk, replicaLimits } from "./node-replica.ts";
import type { Prng } from "./prng.ts";
import { every, type Scheduler } from "./scheduler.ts";
import type { SimNodeOptions } from "./sim-node-options.ts";
import { NodeCold } from "./tiering/node-cold.ts";
import type { VirtualDisk } from "./virtual-disk.ts";
import { VirtualLogWriter } from "./virtual-log-writer.ts";

/** The interval of client maintenance, as in production. */
const HOUSEKEEPING_MS = 250;
/** A graceful stop is aborted after this time. */
const STOP_WITHIN_MS = 1000;
const CLOSING_MS_MAX = 100;

export class SimNode {
  readonly #home: NodeHome;
  readonly crashLoop: CrashLoop = new CrashLoop();
  mirror: Mirror = new Mirror();
  readonly clock: MachineClock;
  readonly cold: NodeCold;
  /** Incremented at each start and exit. Events of an earlier life are dropped. */
  life = 0;
  replica: Replica | null = null;
  /** If false, entries that have left the cache cannot be read for followers, as if their segments were compacted. */
  findsStoredEntries = true;
  #edge: NodeEdge | null = null;
  #connections = 0;
  /** The feature level of the running version. */
  #featureLevel = FEATURE_LEVEL_MAX;
  readonly #options: SimNodeOptions;
  #writer: VirtualLogWriter | null = null;
  #paused = false;
  /** True time at which the machine was suspended, or null while it is awake. */
  #asleepSinceMs: number | null = null;
  #stopping = false;
  #isRepairing = false;
  #heldBack: (() => void)[] = [];

  constructor(options: SimNodeOptions) {
    this.#options = options;
    this.clock = new MachineClock(options.scheduler);
    this.#home = new NodeHome(options);
    this.cold = new NodeCold(this, options);
  }

  get diskSpeed(): SimNodeOptions["diskSpeed"] {
    return this.#options.diskSpeed;
  }

  get member(): Member {
    return this.#home.member;
  }

  /** The node's name, with a suffix that is unique to its disk. */
  get label(): string {
    return this.#home.label;
  }

  get disk(): VirtualDisk {
    return this.#home.disk;
  }

  get atRest(): NodeAtRest {
    return this.#home.atRest;
  }

  get places(): RepairPaths {
    return this.#home.places;
  }

  get isUp(): boolean {
    return this.replica !== null;
  }

  get isPaused(): boolean {
    return this.#paused;
  }

  facts(): NodeFacts | null {
    const core = this.replica?.core;
    if (core === undefined) return null;
    return {
      name: this.label,
      role: core.role(),
      term: core.term(),
      commitIndex: core.commitIndex(),
      appliedIndex: this.replica!.machine.appliedIndex,
      lastIndex: core.lastIndex(),
      followerLease: this.replica!.followerLease,
      servesReads: this.replica!.readRefusal() === null,
    };
  }

  /** Ids of the users that the server would accept now. Empty while it rejects all credentials. */
  acceptedUsers(): number[] {
    const { replica } = this;
    if (replica === null || this.#paused) return [];
    if (!this.#options.canary.honourStale && replica.access.credentialsRefusal() !== null)
      return [];
    const nowMs = replica.logicalNowMs();
    return replica.access
      .users()
      .all()
      .filter(({ id, isEnabled, expiresAtMs }) => {
        return id > 0 && isEnabled && (expiresAtMs === 0 || expiresAtMs > nowMs);
      })
      .map(({ id }) => id);
  }

  /** The value of a key without its first `skipBytes` bytes. */
  valueFrom(key: string, skipBytes: number): string {
    const keyspace = this.replica?.machine.keyspace;
    const bytes = Buffer.from(key);
    const ref = keyspace?.find(bytes, 0, bytes.length, 0) ?? 0;
    if (keyspace === undefined || ref === 0) return "";
    const start = keyspace.valueStart(ref);
    const end = start + keyspace.valueLength(ref);
    const value = this.cold.peek(() => keyspace.valueBuffer(ref));
    return Buffer.from(value.subarray(start + skipBytes, end)).toString("latin1");
  }

  /** The semantic cache of this process, or null if the node is not listening. */
  get answers(): NodeSemanticCache | null {
    return this.#edge === null || this.#stopping ? null : this.#edge.answers;
  }

  /** Opens a loopback connection, or returns null if the node is not listening. */
  connect(client: ClientEvents, prng: Prng): VirtualStream | null {
    const edge = this.#edge;
    if (edge === null || this.#stopping) return null;
    const { life } = this;
    const { scheduler } = this.#options;
    const inNode = (run: () => void): void => this.#gate(life, run);
    return edge.connect({ scheduler, inNode, prng }, client, 1024 + this.#connections++);
  }

  /** Installs an empty disk, which gives the node a new id. The node must be down. */
  replaceDisk(): void {
    this.#home.replaceDisk();
    this.#options.events.identityChanged?.(this);
  }

  copyDisk(): DiskCopy {
    return this.#home.copyDisk();
  }

  /** The latest state of a peer's disk that this node has stored. */
  markOf({ member }: SimNode): { readonly token: string; readonly keptIndex: number } | undefined {
    return this.#home.history?.seen.find(({ nodeId }) => nodeId === member.id);
  }

  get isOlderCopy(): boolean {
    return this.#home.isOlderCopy;
  }

  /** Starts the node from its disk. It stays down after a disk fault, such as a full disk. */
  start(): void {
    try {
      this.#start();
    } catch (error) {
      this.life++;
      if (isDiskFault(error)) this.#options.events.diskFailed(this, error as Error);
      else if (error instanceof StorageError && this.#options.events.givenUp !== undefined)
        this.#options.events.givenUp(this, error);
      else throw error;
    }
  }

  #start(): void {
    const life = ++this.life;
    this.#featureLevel = this.#options.featureLevel?.() ?? FEATURE_LEVEL_MAX;
    this.disk.makeDirectory(DATA_DIRECTORY);
    const schedule = this.#lifeScheduler(life);
    let opened: OpenedDisk;
    try {
      opened = openNodeDisk(this, this.#options, schedule);
    } catch (error) {
      if (!(error instanceof VoteLostError)) throw error;
      this.#home.renew();
      this.#options.events.identityChanged?.(this);
      opened = openNodeDisk(this, this.#options, schedule);
    }
    this.cold.open(schedule, (error) => this.#failed(error));
    const incarnation = nextIncarnation(this.disk, DATA_DIRECTORY);
    this.#home.history = withStart(this.#home.history, { incarnation, token: String(life) });
    this.#isRepairing = opened.isRepairing;
    const machine = this.#newMachine(life);
    if (opened.snapshot === null) this.#options.restore?.(machine);
    const finish = (): void => {
      this.mirror = new Mirror(this.crashLoop.checksum);
      this.mirror.reset(machine.appliedIndex);
      for (const entry of opened.recovered.entries) this.mirror.write(entry);
      this.#run({ life, opened, machine, incarnation });
    };
    const safeMode = this.crashLoop.open(this, this.#options, machine, schedule);
    opened = { ...opened, recovered: safeMode.planReplay(opened.recovered) };
    loadState({ node: this, options: this.#options, opened, machine, schedule }, (error) => {
      if (life !== this.life) return;
      if (error === null) finish();
      else if (this.cold.explains(error)) this.#failed(error);
      else this.#options.events.failed(this, error);
    });
  }

  /** Power failure: memory is lost, and unsynced writes may be lost. */
  kill(): void {
    this.#writer?.kill();
    this.#end();
    this.disk.crash();
  }

  /** Kills the process (kill -9). The machine and its page cache survive. */
  killProcess(): void {
    this.#writer?.end();
    this.#end();
    this.disk.processEnded();
  }

  /** Stops gracefully: replies to clients, closes the log, exits, and then calls `stopped`. */
  stop(stopped: () => void): void {
    if (this.#stopping) return;
    this.#stopping = true;
    const { life } = this;
    const end = (): void => {
      if (life !== this.life) return;
      this.killProcess();
      stopped();
    };
    const { scheduler, prng } = this.#options;
    this.replica!.stop();
    this.atRest.detach();
    // A real process takes time to exit after closing its log, and pending work continues meanwhile.
    this.#writer!.close(() => scheduler.after(prng.next() * CLOSING_MS_MAX, end));
    // The log cannot close on a full disk. Exiting is safe, because the pending writes were never acknowledged.
    scheduler.after(STOP_WITHIN_MS, end);
  }

  #end(): void {
    this.life++;
    this.#stopping = false;
    this.#writer = null;
    this.replica = null;
    this.#edge = null;
    this.atRest.detach();
    this.#paused = false;
    this.#heldBack = [];
    this.#options.network.detach(this.member.id);
    this.#options.links?.detach(this.member.id);
  }

  /** Pauses the process. `isAsleep` suspends the whole machine, including its monotonic clock. */
  pause(isAsleep = false): void {
    this.#paused = true;
    this.#asleepSinceMs = isAsleep ? this.#options.scheduler.nowMs : null;
  }

  resume(): void {
    this.#paused = false;
    const { scheduler } = this.#options;
    if (this.#asleepSinceMs !== null) this.clock.woke(scheduler.nowMs - this.#asleepSinceMs);
    this.#asleepSinceMs = null;
    const held = this.#heldBack;
    this.#heldBack = [];
    for (const run of held) run();
  }

  #run(parts: {
    readonly life: number;
    readonly opened: OpenedDisk;
    readonly machine: ObservedMachine;
    readonly incarnation: number;
  }): void {
    const { life, opened, machine, incarnation } = parts;
    const options = this.#options;
    const { network, prng, events } = options;
    const schedule = this.#lifeScheduler(life);
    const failed = (error: Error): void => this.#failed(error);
    const writer = this.#newWriter(opened, schedule);
    this.#writer = writer;
    const { tickMs } = replicaLimits(options);
    const ticker = newTicker(tickMs, this.clock, schedule);
    const replica = newReplica({
      node: this,
      options,
      opened,
      writer,
      machine,
      incarnation,
      clock: this.clock,
      schedule,
      ticker,
      newMachine: () => this.#newMachine(life),
      failed,
      server: () => this.#edge?.server,
    });
    this.replica = replica;
    const heard = ticker.events(replica);
    network.attach(this.member.id, {
      timeMs: () => replica.logicalNowMs(),
      history: new DiskHistory(this.member.id, replica.core, this.#home.history!, (next) => {
        this.#home.history = next;
      }),
      onOlderCopy: (evidence) => this.#foundOlderCopy(evidence),
      events: {
        onPayload: (from, payload, timeMs) =>
          this.#gate(life, () => heard.onPayload(from, payload, timeMs)),
        onConnected: (peer) => this.#gate(life, () => heard.onConnected(peer)),
        onDisconnected: (peer, reason) =>
          this.#gate(life, () => heard.onDisconnected(peer, reason)),
      },
    });
    this.#openEdge(replica, schedule);
    startMembership(this, options, schedule);
    replica.access.onUsersChanged((change, index) => {
      if (change !== null && life === this.life) events.usersChanged(change, index);
    });
    const { snapshots } = opened;
    const cold = this.cold.store;
    this.atRest.attach({ log: writer, snapshots, cold, replica, schedule, onFailed: failed });
    if (life > 1) events.restarted(this);
    const ticking = tickingOf(replica, (count) => {
      replica.tick(count);
      this.#checkRepair(replica);
    });
    schedule.after(prng.next() * tickMs, () => ticker.start(ticking));
  }

  #newWriter(opened: OpenedDisk, scheduler: Pick<Scheduler, "after">): VirtualLogWriter {
    const { prng, diskSpeed, canary } = this.#options;
    return new VirtualLogWriter({
      log: opened.log,
      disk: this.disk,
      scheduler,
      prng: prng.fork(),
      speed: diskSpeed,
      canary,
      observer: {
        logWritten: (entries) => this.#logWritten(entries),
        logReset: (index) => this.mirror.reset(index),
      },
      events: {
        onFailure: (error) => this.#failed(error),
        onSpace: (lacks) => this.replica?.diskLacks(lacks),
      },
    });
  }

  #openEdge(replica: Replica, schedule: Pick<Scheduler, "after">): void {
    const { edge, genesis, prng, shards } = this.#options;
    if (edge === undefined) return;
    const opened = new NodeEdge(edge, {
      replica,
      genesis,
      shards: shards?.(replica, schedule),
      self: this.member,
      wallClockMs: this.clock.wallMs,
      monotonicMs: this.clock.runningMs,
      prng: prng.fork(),
      defer: (run) => schedule.after(0, run),
      after: (milliseconds, run) => schedule.after(milliseconds, run),
    });
    this.#edge = opened;
    every(schedule, HOUSEKEEPING_MS, () => opened.server.runMaintenance());
  }

  get featureLevel(): number {
    return this.#featureLevel;
  }

  #checkRepair(replica: Replica): void {
    if (!this.#isRepairing || replica.core.floor() !== null) return;
    this.#isRepairing = false;
    repairIsOver(this.disk, this.places);
    this.#options.events.repaired?.(this, "repair finished");
  }

  #newMachine(life: number): ObservedMachine {
    const machine = new ObservedMachine({
      commands: this.#options.table,
      sha1,
      observer: this.crashLoop,
      coldValues: this.cold.values,
      hashSeed: this.#options.hashSeed ?? 7,
      configuration: initialConfiguration(this.#options.genesis),
      members: this.#options.genesis.members,
      access: this.#options.access,
      supportedLevel: this.#featureLevel,
    });
    machine.onApply = (entry) => {
      if (life !== this.life) return;
      this.#options.tiering?.watch.applied(this, entry, machine);
      this.#options.events.applied(this, entry.index, {
        term: entry.term,
        sum: this.crashLoop.checksum(entry),
      });
    };
    return machine;
  }

  #logWritten(entries: readonly Entry[]): void {
    const before = this.mirror;
    const marks = entries.map((entry, position): EntryMark => {
      const mark = before.markOf(entry);
      const previous = entries[position - 1];
      return previous === undefined ? mark : { ...mark, previousTerm: previous.term };
    });
    this.#options.events.logWritten(this, entries, marks);
    for (const entry of entries) before.write(entry);
  }

  #lifeScheduler(life: number): Pick<Scheduler, "after"> {
    return {
      after: (delayMs, run) => this.#options.scheduler.after(delayMs, () => this.#gate(life, run)),
    };
  }

  /** Runs the work now, or after the pause. Drops it if its life has ended. */
  #gate(life: number, run: () => void): void {
    if (life !== this.life) return;
    if (!this.#paused) {
      this.#options.events.touched?.(this);
      run();
    } else {
      this.#heldBack.push(() => this.#gate(life, run));
    }
  }

  /** The process ends, and the next one has a new ID. A false alarm fails the run. */
  #foundOlderCopy(evidence: string): void {
    const { events } = this.#options;
    if (!this.isOlderCopy) return events.failed(this, new Error(`a peer has seen ${evidence}`));
    this.killProcess();
    events.olderCopyFound?.(this);
  }

  /** A disk fault ends the process, as in production. Any other error fails the run. */
  #failed(error: Error): void {
    const hasLostSnapshot = this.replica?.service.lacksKeys === true && isDamage(error.cause);
    if (!isDiskFault(error) && !hasLostSnapshot && !this.cold.explains(error)) {
      this.#options.events.failed(this, error);
      return;
    }
    this.cold.stopsAfter(error);
    this.replica?.stop();
    this.atRest.detach();
    this.#options.events.diskFailed(this, error);
    this.#options.events.ended(this);
  }
}
