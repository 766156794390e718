/**
 * A node without sockets, TLS or a disk: the real RESP server, replica, peer codec and state machine on virtual time. What it does depends
 * only on the calls of `handle`, so a recording of these calls repeats its work without the other nodes.
 */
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
import type { CommandObserver } from "../../../packages/node/src/engine/state-machine/apply-listener.ts";
import { edgeParts, NodeEdge } from "../../sim/world/edge/node-edge.ts";
import { Prng } from "../../sim/world/prng.ts";
import { BenchError } from "../errors.ts";
import { MemoryLink } from "./memory-link.ts";
import { Input } from "./trace.ts";
import { VirtualLoop, type VirtualClock } from "./virtual-loop.ts";

const TABLE = createCommandTable();
const EDGE = edgeParts(TABLE);
export const MEMBERS: readonly Member[] = [1, 2, 3].map((number) => ({
  id: `00000000-0000-4000-8000-00000000000${number}`,
  name: `member${number}`,
  peerAddress: `127.0.0.${number}:16379`,
  clientAddress: `127.0.0.${number}:6379`,
}));
export const GENESIS = { clusterId: "11111111-1111-4111-8111-111111111111", members: MEMBERS };
/** With the default of 64 MiB, the cache would not begin to recycle its memory during a warm-up. */
const LOG_CACHE_BYTES = 4 * 1024 * 1024;

/** The server reads all its sockets into one buffer. */
export const READ_BUFFER: Buffer = Buffer.allocUnsafeSlow(64 * 1024);

/** The bytes are valid only during the call. */
export interface Outputs {
  toPeer(peer: number, bytes: Uint8Array): void;
  toClient(connection: number, bytes: Uint8Array): void;
}

export function fail(error: unknown): never {
  throw error;
}

function unused(): never {
  throw new BenchError("the nodes in memory have no snapshots and cannot read their log");
}

export class MemoryNode {
  readonly loop: VirtualLoop;
  readonly replica: Replica;
  readonly events: TransportEvents;
  readonly pool: EntryPool = new EntryPool();
  readonly #edge: NodeEdge;
  readonly #outputs: Outputs;
  readonly #links = new Map<string, MemoryLink>();
  readonly #connections: ReturnType<RespServer["acceptor"]["attach"]>[] = [];

  /** `index` is the node's position in `MEMBERS`. */
  constructor(index: number, clock: VirtualClock, outputs: Outputs, observer?: CommandObserver) {
    const self = MEMBERS[index];
    const loop = new VirtualLoop(clock);
    this.loop = loop;
    this.#outputs = outputs;
    const prng = new Prng(index);
    const { tickMs } = DEFAULT_REPLICA_LIMITS;
    const runningMs = (): number => performance.now();
    const wallMs = (): number => Date.now();
    const after = (delayMs: number, run: () => void): (() => void) => loop.after(delayMs, run);
    const ticker = new Ticker({ tickMs, runningMs, after });
    const machine = new StateMachine({
      ...(observer === undefined ? {} : { observer }),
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
        limits: {
          ...DEFAULT_REPLICA_LIMITS,
          snapshotLogBytes: Infinity,
          logCacheBytesMax: LOG_CACHE_BYTES,
        },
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
          send: (to, payload) => this.#links.get(to)!.queue.send(payload),
          flush: () => {
            for (const link of this.#links.values()) link.queue.flush();
          },
          connected: () => true,
        },
        featureLevelOf: () => FEATURE_LEVEL_MAX,
        commands: TABLE,
        events: {
          roleChanged: ignore,
          commandThrew: (_name, error) => fail(error),
          keysExpired: ignore,
          userRuns: (userId) => this.#edge.server.accounts.apply(userId),
          snapshotTaken: unused,
          snapshotInstalled: unused,
          snapshotFailed: fail,
          diskSpace: unused,
          diskStalled: unused,
          failed: fail,
          roundDone: () => this.#edge.server.flush(),
          isSendingBehind: () => this.#edge.server.flushRound.isBehind,
        },
      },
    );
    this.replica = replica;
    this.#edge = new NodeEdge(EDGE, {
      replica,
      genesis: GENESIS,
      self,
      wallClockMs: wallMs,
      monotonicMs: runningMs,
      prng,
      defer: (run) => loop.soon(run),
      after,
    });
    replica.readRunner.lookups = this.#edge.server.lookups;
    this.events = ticker.events(replica);
    loop.soon(() => ticker.start(tickingOf(replica, (count) => replica.tick(count))));
    for (const [peer, { id }] of MEMBERS.entries()) {
      if (peer !== index)
        this.#links.set(id, new MemoryLink(this, id, (bytes) => outputs.toPeer(peer, bytes)));
    }
  }

  /** `source` is the number of a connection or a peer, whose `length` bytes are in `READ_BUFFER`. */
  handle(input: Input, source: number, length: number): void {
    switch (input) {
      case Input.Iteration:
        return this.loop.iterate();
      case Input.ClientBytes:
        return this.#connections[source].receive(READ_BUFFER, length);
      case Input.PeerBytes:
        return this.#links.get(MEMBERS[source].id)!.receive(READ_BUFFER.subarray(0, length));
      case Input.Connect:
        return this.#accept(source);
      case Input.FirstSettings:
        return this.replica.settings.begin([], (refusal) => refusal === null || fail(refusal));
    }
  }

  #accept(connection: number): void {
    const ends = { address: "127.0.0.1:50000", localAddress: "127.0.0.1:6379" };
    const stream = new MemoryStream(this.#outputs, connection);
    const { acceptor } = this.#edge.server;
    this.#connections[connection] = acceptor.attach(stream, { ...ends, origin: "loopback" });
  }
}

class MemoryStream implements ByteStream {
  readonly writableLength = 0;
  readonly #outputs: Outputs;
  readonly #connection: number;

  constructor(outputs: Outputs, connection: number) {
    this.#outputs = outputs;
    this.#connection = connection;
  }

  on(): void {}

  write(bytes: Uint8Array, done: () => void): void {
    this.#outputs.toClient(this.#connection, bytes);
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
