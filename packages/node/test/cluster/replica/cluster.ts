/** Replicas on virtual time, joined by a network in memory whose links can be cut one way at a time. */
import type { UsersOutcome } from "../../../src/security/access-state.ts";
import type { UsersProposal } from "../../../src/engine/state-machine/internal-writes.ts";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import { FEATURE_LEVEL_MAX } from "../../../src/engine/feature-level.ts";
import {
  DEFAULT_REPLICA_LIMITS,
  initialConfiguration,
  type ReplicaLimits,
} from "../../../src/cluster/replica/options.ts";
import { Replica } from "../../../src/cluster/replica/replica.ts";
import { restoreSnapshot } from "../../../src/cluster/replica/snapshots/snapshot-installer.ts";
import { inDatabase } from "../../../src/engine/state-machine/command-record.ts";
import { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import { Ticker, tickingOf } from "../../../src/cluster/replica/rounds/ticker.ts";
import type { PeerPayload, TransportEvents } from "../../../src/cluster/replica/transport.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import { accessPorts } from "../../../src/app/startup/boot/access-ports.ts";
import { MemoryDisk } from "./memory-disk.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";

const TABLE = createCommandTable();
const ACCESS = accessPorts(TABLE);
const LATENCY_MS = 1;

interface Event {
  readonly atMs: number;
  readonly number: number;
  readonly run: () => void;
}

/** The result of an asynchronous operation. */
export interface Pending<T> {
  outcome: T | null;
  endedAtMs: number;
}

export class TestNode {
  readonly id: string;
  readonly disk: MemoryDisk = new MemoryDisk();
  readonly #cluster: TestCluster;
  replica!: Replica;
  /** The listener for the transport's events. */
  links!: TransportEvents;
  /** Runs before each tick of the replica. */
  onTick: () => void = () => undefined;
  isSendingBehind: () => boolean = () => false;
  isUp = false;
  /** The disk stall events: true for a stall, false for a recovery. */
  readonly stalls: boolean[] = [];
  readonly failedGiveBacks: string[] = [];
  /** Incremented at each start and kill. Events of an earlier process are dropped. */
  life = 0;
  /** The feature level that its version supports. */
  supportedLevel = FEATURE_LEVEL_MAX;
  /** Offset of the node's wall clock. */
  clockOffsetMs = 0;

  constructor(cluster: TestCluster, id: string) {
    this.#cluster = cluster;
    this.id = id;
  }

  get appliedIndex(): number {
    return this.replica.machine.appliedIndex;
  }

  userNames(): string[] {
    return this.replica.access
      .users()
      .all()
      .map(({ name }) => name);
  }

  start(): void {
    const life = ++this.life;
    const cluster = this.#cluster;
    const later = (run: () => void): void => cluster.after(1, () => life === this.life && run());
    const snapshots = this.disk.snapshots(later);
    const newMachine = (): StateMachine => cluster.newMachine(this.supportedLevel);
    const machine = newMachine();
    const { tickMs } = cluster.limits;
    const ticker = new Ticker({
      tickMs,
      runningMs: () => cluster.nowMs,
      after: (delayMs, run) => cluster.timer(delayMs, () => life === this.life && run()),
    });
    const open = (): void => {
      this.isUp = true;
      this.replica = new Replica(
        {
          nodeId: this.id,
          genesis: cluster.genesis,
          incarnation: life * 65_536,
          limits: cluster.limits,
          recovered: {
            hardState: this.disk.hardState,
            entries: this.disk.entries.filter(
              ({ index }) => index > (snapshots.latest()?.index ?? 0),
            ),
            snapshot: snapshots.latest(),
            machine,
          },
          newMachine,
        },
        {
          clock: {
            nowMs: () => 1_700_000_000_000 + cluster.nowMs + this.clockOffsetMs,
            monotonicMs: () => cluster.nowMs,
            checkedMs: () => cluster.nowMs,
          },
          random: () => cluster.random(),
          defer: (run) => cluster.after(0.01, () => life === this.life && ticker.run(run)),
          after: (delayMs, run) => cluster.after(delayMs, () => life === this.life && run()),
          log: this.disk.log(later),
          logCursor: (index, termAt) => this.disk.cursor(index, termAt, later),
          snapshots,
          transport: cluster.transport(this.id),
          featureLevelOf: (peer) => cluster.levelOf(this.id, peer),
          commands: TABLE,
          events: {
            roleChanged: () => undefined,
            commandThrew: (name, error) => cluster.failures.push(`${name} ${String(error)}`),
            requeueFailed: (errorText) => this.failedGiveBacks.push(errorText),
            keysExpired: () => undefined,
            snapshotTaken: () => undefined,
            snapshotInstalled: () => undefined,
            snapshotFailed: (error) => cluster.failures.push(error.message),
            diskSpace: () => undefined,
            diskStalled: (stalled) => this.stalls.push(stalled),
            failed: (error) => cluster.failures.push(error.stack ?? error.message),
            roundDone: () => undefined,
            isSendingBehind: () => this.isSendingBehind(),
          },
        },
      );
      const { replica } = this;
      this.links = ticker.events(replica);
      const ticking = tickingOf(replica, (count) => {
        this.onTick();
        replica.tick(count);
      });
      cluster.after(cluster.random() * tickMs, () => life === this.life && ticker.start(ticking));
    };
    const latest = snapshots.latest();
    if (latest === null) open();
    else {
      restoreSnapshot(snapshots, latest, machine, (error) => {
        if (error === null) open();
        else cluster.failures.push(error.message);
      });
    }
  }

  kill(): void {
    this.life++;
    this.isUp = false;
    this.#cluster.linksOf(this.id, "broken");
  }

  propose(proposal: UsersProposal, actorId: number | null = null): Pending<UsersOutcome> {
    const pending: Pending<UsersOutcome> = { outcome: null, endedAtMs: 0 };
    this.replica.access.propose(proposal, actorId, (outcome) => {
      if (pending.outcome !== null) this.#cluster.failures.push("done was called twice");
      pending.outcome = outcome;
      pending.endedAtMs = this.#cluster.nowMs;
    });
    return pending;
  }

  /** Submits a write as a user, as the server would after its permission check. */
  write(userId: number, ...words: readonly string[]): Pending<string> {
    return this.#write(userId, 0, words);
  }

  /** Submits a write as the default user in a database. */
  writeIn(database: number, ...words: readonly string[]): Pending<string> {
    return this.#write(0, database, words);
  }

  #write(userId: number, database: number, words: readonly string[]): Pending<string> {
    const reply = new RespReply();
    const pending: Pending<string> = { outcome: null, endedAtMs: 0 };
    const end = (outcome: string): void => {
      pending.outcome = outcome;
      pending.endedAtMs = this.#cluster.nowMs;
    };
    const text = words.map((word) => `$${word.length}\r\n${word}\r\n`).join("");
    const bytes = inDatabase(database, Buffer.from(`*${words.length}\r\n${text}`));
    const client = {
      replyForWrite: () => reply,
      writeApplied: () => end(reply.takePending().toString()),
      writeFailed: (errorText: string) => end(errorText),
    };
    const refusal = this.replica.submitRecord(bytes, 0, bytes.length, client, userId);
    if (refusal !== null) end(refusal);
    return pending;
  }
}

export class TestCluster {
  readonly nodes: TestNode[];
  readonly limits: ReplicaLimits;
  readonly genesis;
  /** Unexpected errors, which fail the test. */
  readonly failures: string[] = [];
  nowMs = 0;
  /** Selects payloads to drop. */
  drops: (from: string, to: string, payload: PeerPayload) => boolean = () => false;
  /** Extra latency that is added to the normal link latency. */
  extraLatencyMs: (from: string, to: string) => number = () => 0;
  /** Transforms a payload in flight. */
  rewrite: (to: string, payload: PeerPayload) => PeerPayload = (_to, payload) => payload;
  #events: Event[] = [];
  #eventNumber = 0;
  #seed = 42;
  readonly #cuts: Set<string> = new Set();
  readonly #keyspaceChunksMax: number | undefined;

  constructor(size: number, limits: Partial<ReplicaLimits> = {}, keyspaceChunksMax?: number) {
    this.#keyspaceChunksMax = keyspaceChunksMax;
    this.limits = { ...DEFAULT_REPLICA_LIMITS, ...limits };
    const members = Array.from({ length: size }, (_, at) => ({
      id: `00000000-0000-4000-8000-00000000000${at + 1}`,
      name: `node${at + 1}`,
      peerAddress: `10.0.0.${at + 1}:16379`,
      clientAddress: `10.0.0.${at + 1}:6379`,
    }));
    this.genesis = { clusterId: "11111111-1111-4111-8111-111111111111", members };
    this.nodes = members.map(({ id }) => new TestNode(this, id));
    for (const node of this.nodes) node.start();
  }

  /** Adds a node without starting it. */
  addNode(id: string): TestNode {
    const node = new TestNode(this, id);
    this.nodes.push(node);
    return node;
  }

  /** The peer's feature level as a node sees it, or null without a link. */
  levelOf(from: string, to: string): number | null {
    const node = this.nodes.find(({ id }) => id === to);
    return node?.isUp === true && !this.#isCut(from, to) ? node.supportedLevel : null;
  }

  newMachine(supportedLevel: number): StateMachine {
    return new StateMachine({
      commands: TABLE,
      sha1,
      hashSeed: 1,
      configuration: initialConfiguration(this.genesis),
      members: this.genesis.members,
      access: ACCESS,
      supportedLevel,
      keyspaceChunksMax: this.#keyspaceChunksMax,
    });
  }

  random(): number {
    this.#seed = (Math.imul(this.#seed, 1_103_515_245) + 12_345) & 0x7fffffff;
    return this.#seed / 0x80000000;
  }

  after(delayMs: number, run: () => void): void {
    const event = { atMs: this.nowMs + delayMs, number: this.#eventNumber++, run };
    let at = this.#events.length;
    while (at > 0 && this.#events[at - 1].atMs > event.atMs) at--;
    this.#events.splice(at, 0, event);
  }

  /** Like `after`, and returns a function that cancels the timer. */
  timer(delayMs: number, run: () => void): () => void {
    let isOff = false;
    this.after(delayMs, () => isOff || run());
    return () => void (isOff = true);
  }

  /** Lets time pass until `done`, or throws after `withinMs`. */
  runUntil(what: string, done: () => boolean, withinMs = 60_000): void {
    const endMs = this.nowMs + withinMs;
    while (!done()) {
      const event = this.#events.shift();
      if (event === undefined || event.atMs > endMs) throw new Error(`it never came to: ${what}`);
      this.nowMs = event.atMs;
      event.run();
      if (this.failures.length > 0) throw new Error(this.failures.join("\n"));
    }
  }

  run(forMs: number): void {
    let over = false;
    this.after(forMs, () => {
      over = true;
    });
    this.runUntil("the end", () => over, forMs + 1);
  }

  /** Waits for a leader that can reach a majority, and returns it. */
  leader(): TestNode {
    const up = (): TestNode[] => this.nodes.filter((node) => node.isUp);
    const leads = (node: TestNode): boolean =>
      node.replica.role() === "leader" && this.reachable(node).length * 2 > this.nodes.length;
    this.runUntil("a leader", () => up().some(leads));
    return up().find(leads)!;
  }

  /** Waits until all running nodes accept credentials and have the same applied index. */
  settle(): void {
    const up = (): TestNode[] => this.nodes.filter((node) => node.isUp);
    this.leader();
    this.runUntil(
      "a settled cluster",
      () =>
        up().every((node) => node.replica.access.credentialsRefusal() === null) &&
        new Set(up().map((node) => node.appliedIndex)).size === 1,
    );
  }

  /** Like `settle`, and also waits for the feature level. */
  settleAtLevel(level: number): void {
    this.settle();
    this.runUntil(`feature level ${level}`, () =>
      this.nodes.every(({ replica }) => replica.machine.members.level >= level),
    );
  }

  followers(): TestNode[] {
    const leader = this.leader();
    return this.nodes.filter((node) => node !== leader && node.isUp);
  }

  /** The nodes that can reach this node in both directions, including itself. */
  reachable(node: TestNode): TestNode[] {
    return this.nodes.filter(
      (other) =>
        other === node ||
        (other.isUp && !this.#isCut(node.id, other.id) && !this.#isCut(other.id, node.id)),
    );
  }

  cut(from: TestNode, to: TestNode): void {
    this.#cuts.add(`${from.id}>${to.id}`);
  }

  isolate(alone: TestNode): void {
    for (const other of this.nodes) {
      if (other === alone) continue;
      this.cut(alone, other);
      this.cut(other, alone);
    }
  }

  heal(): void {
    this.#cuts.clear();
  }

  linksOf(id: string, state: "broken"): void {
    for (const other of this.nodes) {
      if (other.id === id || !other.isUp || state !== "broken") continue;
      this.after(
        LATENCY_MS,
        () => other.isUp && other.links.onDisconnected(id, { refused: false }),
      );
    }
  }

  transport(from: string): ConstructorParameters<typeof Replica>[1]["transport"] {
    return {
      send: (to, payload) => this.#send(from, to, payload),
      connected: (peer) =>
        !this.#isCut(from, peer) && this.nodes.some(({ id, isUp }) => id === peer && isUp),
      flush: () => undefined,
    };
  }

  #send(from: string, to: string, payload: PeerPayload): boolean {
    const receiver = this.nodes.find(({ id }) => id === to);
    const sender = this.nodes.find(({ id }) => id === from)!;
    if (receiver?.isUp !== true || this.#isCut(from, to)) return false;
    if (this.drops(from, to, payload)) return true;
    // Copy a forwarded batch, because the receiver may modify it.
    const copy =
      payload.kind === "forward"
        ? { ...payload, batch: Buffer.from(payload.batch) }
        : this.rewrite(to, payload);
    const timeMs = sender.replica.logicalNowMs();
    const { life } = receiver;
    this.after(LATENCY_MS + this.extraLatencyMs(from, to), () => {
      if (life === receiver.life && !this.#isCut(from, to))
        receiver.links.onPayload(from, copy, timeMs);
    });
    return true;
  }

  #isCut(from: string, to: string): boolean {
    return this.#cuts.has(`${from}>${to}`);
  }
}
