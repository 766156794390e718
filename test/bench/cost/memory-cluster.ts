/** Runs a script on three nodes in one thread, without valgrind, and records the inputs of the leader and of a follower. */
import { ReplyReader } from "../../../packages/node/src/engine/resp/reply-reader.ts";
import { BenchError } from "../errors.ts";
import { pipelineOf } from "../wide/pipelined.ts";
import { MEMBERS, MemoryNode, READ_BUFFER } from "./memory-node.ts";
import { alone, connectionCount, type Round, type Script } from "./script.ts";
import { Input, TraceWriter } from "./trace.ts";
import { VirtualClock } from "./virtual-loop.ts";

export { runtimeOptions } from "../../../packages/cli/src/start/runtime.ts";

/** The virtual time that an iteration of the event loops takes. */
const ITERATION_MS = 0.125;
const WAIT_MS_MAX = 60_000;
const TLS_RECORD_BYTES = 16 * 1024;
/** The warm-up waits for the followers this often, so that the wait at the end of the counted rounds runs no new code. */
const WAITS_PER_WARMUP = 4;
const NO_BYTES = new Uint8Array(0);

export type Role = "leader" | "follower";

export interface Recording {
  /** The position in `MEMBERS` of the node that has each role. */
  readonly members: Readonly<Record<Role, number>>;
  /** The traces of each member. */
  readonly traces: Readonly<Record<"common" | "warmup" | "counted", readonly TraceWriter[]>>;
  /** The replies to each pipeline of the script, in the script's order. */
  readonly replies: readonly Buffer[];
}

class Client {
  readonly chunks: Buffer[] = [];
  repliesLeft = 0;
  readonly #reader = new ReplyReader(0, () => this.repliesLeft--);

  receive(bytes: Buffer): void {
    this.chunks.push(bytes);
    this.#reader.feed(bytes);
  }
}

class MemoryCluster {
  readonly leader: number;
  readonly #clock: VirtualClock;
  readonly #nodes: readonly MemoryNode[];
  /** The bytes that each node reads in its next iteration. */
  readonly #inboxes = MEMBERS.map((): [input: Input, source: number, bytes: Buffer][] => []);
  #traces = MEMBERS.map(() => new TraceWriter());
  readonly #clients: Client[] = [];

  /** Returns when the cluster has a leader and its first settings. */
  constructor(clock: VirtualClock) {
    this.#clock = clock;
    this.#nodes = MEMBERS.map((_, member) => {
      const copy = (bytes: Uint8Array): Buffer => {
        this.#traces[member].writtenBytes += bytes.length;
        return Buffer.from(bytes);
      };
      return new MemoryNode(member, clock, {
        toPeer: (peer, bytes) => this.#inboxes[peer].push([Input.PeerBytes, member, copy(bytes)]),
        toClient: (connection, bytes) => this.#clients[connection].receive(copy(bytes)),
      });
    });
    const replicas = this.#nodes.map(({ replica }) => replica);
    this.#runUntil(() => replicas.every(({ settings }) => settings.isOpen));
    this.leader = replicas.findIndex((replica) => replica.role() === "leader");
    this.#deliver(this.leader, Input.FirstSettings);
    this.#runUntil(() =>
      replicas.every(({ settings, access }) => !settings.isOpen && !access.credentialsRefusal()),
    );
  }

  /** Opens connections to the leader, and returns the number of the first. */
  connect(count: number): number {
    const first = this.#clients.length;
    for (let at = 0; at < count; at++)
      this.#deliver(this.leader, Input.Connect, this.#clients.push(new Client()) - 1);
    return first;
  }

  /** Returns the replies to each pipeline. All nodes have then applied all writes. */
  run(rounds: readonly Round[], firstConnection: number, waits = 1): Buffer[] {
    const applied = (member: number): number => this.#nodes[member].replica.machine.appliedIndex;
    const roundsPerWait = Math.ceil(rounds.length / waits);
    return rounds.flatMap((round, at) => {
      const clients = round.map(({ connection, bytes, count }) => {
        const source = firstConnection + connection;
        this.#inboxes[this.leader].push([Input.ClientBytes, source, bytes]);
        this.#clients[source].repliesLeft = count;
        return this.#clients[source];
      });
      this.#runUntil(() => clients.every(({ repliesLeft }) => repliesLeft === 0));
      if ((rounds.length - 1 - at) % roundsPerWait === 0)
        this.#runUntil(() => MEMBERS.every((_, each) => applied(each) === applied(this.leader)));
      return clients.map(({ chunks }) => Buffer.concat(chunks.splice(0)));
    });
  }

  /** Returns each member's inputs since the last call. */
  takeTraces(): TraceWriter[] {
    const traces = this.#traces;
    this.#traces = MEMBERS.map(() => new TraceWriter());
    return traces;
  }

  #deliver(member: number, input: Input, source = 0, bytes: Uint8Array = NO_BYTES): void {
    this.#traces[member].add(input, this.#clock.nowMs, source, bytes);
    READ_BUFFER.set(bytes);
    this.#nodes[member].handle(input, source, bytes.length);
  }

  /** Runs until `isDone` holds and the nodes have only timers left. */
  #runUntil(isDone: () => boolean): void {
    const clock = this.#clock;
    const endMs = clock.nowMs + WAIT_MS_MAX;
    for (;;) {
      const dueAtMs = this.#inboxes.some((inbox) => inbox.length > 0)
        ? 0
        : Math.min(...this.#nodes.map(({ loop }) => loop.dueAtMs));
      if (dueAtMs > clock.nowMs && isDone()) return;
      clock.nowMs = Math.max(clock.nowMs + ITERATION_MS, dueAtMs);
      if (clock.nowMs > endMs) throw new BenchError("the nodes in memory make no progress");
      const inboxes = this.#inboxes.map((inbox) => inbox.splice(0));
      for (const [member, { loop }] of this.#nodes.entries()) {
        for (const [input, source, bytes] of inboxes[member]) {
          const readBytes = input === Input.PeerBytes ? TLS_RECORD_BYTES : READ_BUFFER.length;
          for (let at = 0; at < bytes.length; at += readBytes)
            this.#deliver(member, input, source, bytes.subarray(at, at + readBytes));
        }
        if (loop.dueAtMs <= clock.nowMs) this.#deliver(member, Input.Iteration);
      }
    }
  }
}

/** Runs the warm-up that all rows have in common, and then the script. `level` is the clients' read consistency. */
export function record(
  common: readonly Round[],
  { setup, warmup, counted }: Script,
  level?: string,
): Recording {
  using clock = new VirtualClock();
  const cluster = new MemoryCluster(clock);
  cluster.run(common, cluster.connect(connectionCount(common)), 10 * WAITS_PER_WARMUP);
  const commonTraces = cluster.takeTraces();
  const connections = connectionCount([...setup, ...warmup, ...counted]);
  const first = cluster.connect(connections);
  if (level !== undefined) {
    const request = pipelineOf([["FERRITE.CONSISTENCY", level]]);
    const rounds = Array.from({ length: connections }, (_, at) => alone(request, at));
    const reply = String(cluster.run(rounds, first)[0]);
    if (reply.startsWith("-")) throw new BenchError(`--level ${level}: ${reply.trim()}`);
  }
  const replies = [cluster.run(setup, first), cluster.run(warmup, first, WAITS_PER_WARMUP)];
  const warmupTraces = cluster.takeTraces();
  replies.push(cluster.run(counted, first));
  const { leader } = cluster;
  return {
    // Of two equally fast followers, the leader uses the one with the lower ID for its quorum. The other gets its entries in bulk.
    members: { leader, follower: leader === 0 ? 1 : 0 },
    traces: { common: commonTraces, warmup: warmupTraces, counted: cluster.takeTraces() },
    replies: replies.flat(),
  };
}
