/**
 * Three nodes in one thread, from a client's bytes to its reply: the real RESP server, replica, peer codec and state machine. Sockets,
 * TLS and the disk are left out, and time is virtual, so that every run executes the same instructions.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  accessPorts,
  ContinuousClock,
  createCommandTable,
  DEFAULT_REPLICA_LIMITS,
  EntryPool,
  FEATURE_LEVEL_MAX,
  initialConfiguration,
  Replica,
  sha1,
  StateMachine,
  Ticker,
  tickingOf,
  type ByteStream,
  type Member,
  type RespServer,
  type TransportEvents,
} from "@ferrite/node/simulation";
import { NodeFileSystem } from "@ferrite/storage";
import { ProgressRecorder } from "../../../packages/node/src/app/startup/safe-mode/progress-recorder.ts";
import { edgeParts, NodeEdge } from "../../sim/world/edge/node-edge.ts";
import { Prng } from "../../sim/world/prng.ts";
import { BenchError } from "../errors.ts";
import { MemoryLink } from "./memory-link.ts";
import { VirtualLoop } from "./virtual-loop.ts";

const TABLE = createCommandTable();
const EDGE = edgeParts(TABLE);
const MEMBERS: readonly Member[] = [1, 2, 3].map((number) => ({
  id: `00000000-0000-4000-8000-00000000000${number}`,
  name: `member${number}`,
  peerAddress: `127.0.0.${number}:16379`,
  clientAddress: `127.0.0.${number}:6379`,
}));
const GENESIS = { clusterId: "11111111-1111-4111-8111-111111111111", members: MEMBERS };
/** The server reads all its sockets into one buffer of this size. */
const READ_BYTES = 64 * 1024;
const READ_BUFFER = Buffer.allocUnsafeSlow(READ_BYTES);

function fail(error: unknown): never {
  throw error;
}

function unused(): never {
  throw new BenchError("the nodes in memory have no snapshots and cannot read their log");
}

/**
 * The crash loop detector's progress recorder, without its thread, which would run at unpredictable times. Its cost on the apply
 * path remains.
 */
async function progressRecorder(): Promise<ProgressRecorder> {
  const dataDir = mkdtempSync(join(tmpdir(), "ferrite-cost-"));
  const directory = { fileSystem: new NodeFileSystem(), dataDir, clusterId: GENESIS.clusterId };
  const recorder = new ProgressRecorder(directory, { warn: fail });
  await recorder.started;
  await recorder.close();
  rmSync(dataDir, { recursive: true });
  return recorder;
}

class MemoryNode {
  readonly replica: Replica;
  readonly edge: NodeEdge;
  readonly events: TransportEvents;
  readonly pool: EntryPool = new EntryPool();
  readonly links: Map<string, MemoryLink> = new Map();

  constructor(self: Member, loop: VirtualLoop, observer: ProgressRecorder) {
    const prng = new Prng(MEMBERS.indexOf(self));
    const { tickMs } = DEFAULT_REPLICA_LIMITS;
    const runningMs = (): number => performance.now();
    const wallMs = (): number => Date.now();
    const after = (delayMs: number, run: () => void): (() => void) => loop.after(delayMs, run);
    const ticker = new Ticker({ tickMs, runningMs, after });
    const machine = new StateMachine({
      observer,
      commands: TABLE,
      sha1,
      hashSeed: 1,
      configuration: initialConfiguration(GENESIS),
      members: MEMBERS,
      access: accessPorts(TABLE),
    });
    const ignore = (): void => undefined;
    const replica = new Replica(
      {
        nodeId: self.id,
        genesis: GENESIS,
        incarnation: 1,
        limits: { ...DEFAULT_REPLICA_LIMITS, snapshotLogBytes: Infinity },
        recovered: { hardState: null, entries: [], snapshot: null, machine },
        newMachine: unused,
      },
      {
        clock: new ContinuousClock({ wallMs, runningMs, sinceBootMs: runningMs }, unused),
        random: () => prng.next(),
        defer: (run) => loop.soon(() => ticker.run(run)),
        after,
        log: {
          submit: (_write, onDurable) => loop.soon(onDurable),
          keepVote: (_vote, onKept) => loop.soon(onKept),
          compact: ignore,
          reset: unused,
          close: unused,
        },
        logCursor: unused,
        snapshots: {
          latest: () => null,
          create: unused,
          read: unused,
          prune: ignore,
          hold: unused,
        },
        transport: {
          pool: this.pool,
          send: (to, payload) => this.links.get(to)!.queue.send(payload),
          flush: () => {
            for (const link of this.links.values()) link.queue.flush();
          },
          connected: () => true,
        },
        featureLevelOf: () => FEATURE_LEVEL_MAX,
        commands: TABLE,
        events: {
          roleChanged: ignore,
          commandThrew: (_name, error) => fail(error),
          keysExpired: ignore,
          snapshotTaken: unused,
          snapshotInstalled: unused,
          snapshotFailed: fail,
          diskSpace: unused,
          diskStalled: unused,
          failed: fail,
          roundDone: () => this.edge.server.flush(),
          isSendingBehind: () => this.edge.server.flushRound.isBehind,
        },
      },
    );
    this.replica = replica;
    this.edge = new NodeEdge(EDGE, {
      replica,
      genesis: GENESIS,
      self,
      wallClockMs: wallMs,
      monotonicMs: runningMs,
      prng,
      defer: (run) => loop.soon(run),
      after,
    });
    replica.readRunner.lookups = this.edge.server.lookups;
    this.events = ticker.events(replica);
    loop.soon(() => ticker.start(tickingOf(replica, (count) => replica.tick(count))));
  }
}

/** A connection that counts the bytes of its replies. */
export class MemoryClient implements ByteStream {
  readonly writableLength = 0;
  receivedBytes = 0;
  /** The received bytes are valid until the server sends more. */
  lastReply: Uint8Array = new Uint8Array(0);
  readonly #connection: ReturnType<RespServer["acceptor"]["attach"]>;

  constructor(server: RespServer) {
    const ends = { address: "127.0.0.1:50000", localAddress: "127.0.0.1:6379" };
    this.#connection = server.acceptor.attach(this, { ...ends, origin: "loopback" });
  }

  send(bytes: Buffer): void {
    for (let at = 0; at < bytes.length; at += READ_BYTES) {
      const part = bytes.length <= READ_BYTES ? bytes : bytes.subarray(at, at + READ_BYTES);
      READ_BUFFER.set(part);
      this.#connection.receive(READ_BUFFER, part.length);
    }
  }

  on(): void {}

  write(bytes: Uint8Array, done: () => void): void {
    this.receivedBytes += bytes.length;
    this.lastReply = bytes;
    done();
  }

  end(): never {
    throw new BenchError("the server closed a connection");
  }

  destroy(): never {
    return this.end();
  }

  pause(): void {}

  resume(): void {}
}

export class MemoryCluster {
  readonly loop: VirtualLoop = new VirtualLoop();
  readonly #leader: MemoryNode;

  /** Resolves when the cluster has a leader and its first settings. The process's clocks are virtual from then on. */
  static async start(): Promise<MemoryCluster> {
    return new MemoryCluster(await Promise.all(MEMBERS.map(progressRecorder)));
  }

  private constructor(recorders: readonly ProgressRecorder[]) {
    const { loop } = this;
    const nodes = MEMBERS.map((member, at) => new MemoryNode(member, loop, recorders[at]));
    for (const from of nodes) {
      for (const to of nodes.filter((node) => node !== from)) {
        from.links.set(to.replica.nodeId, new MemoryLink(loop, from, to));
      }
    }
    const replicas = nodes.map(({ replica }) => replica);
    loop.runUntil(() => replicas.every(({ settings }) => settings.isOpen));
    this.#leader = nodes.find(({ replica }) => replica.role() === "leader")!;
    this.#leader.replica.settings.begin([], (refusal) => refusal === null || fail(refusal));
    loop.runUntil(() =>
      replicas.every(({ settings, access }) => !settings.isOpen && !access.credentialsRefusal()),
    );
  }

  /** Opens a client connection to the leader. */
  connect(): MemoryClient {
    return new MemoryClient(this.#leader.edge.server);
  }
}
