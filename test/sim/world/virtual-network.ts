/**
 * A network that drops, delays, duplicates and reorders messages, and can be cut per direction. Payloads are really
 * encoded and decoded, so every simulation tests the codec.
 */
import {
  BatchReader,
  decodePayload,
  encodePayload,
  FrameWriter,
  HISTORY_REPORT_MS,
} from "@ferrite/node/simulation";
import type {
  DiskHistory,
  PeerPayload,
  Transport,
  TransportEvents,
} from "@ferrite/node/simulation";
import { Violation } from "../invariants/observer.ts";
import { PoisoningPool } from "./poisoning-pool.ts";
import type { Prng } from "./prng.ts";
import type { Scheduler } from "./scheduler.ts";

export interface NetworkFaults {
  lossRate: number;
  repeatRate: number;
  /** The share of messages that are delayed much longer than usual. */
  lateRate: number;
  /** Messages can overtake each other, which never happens on one real connection. */
  reorders: boolean;
  latencyMs: { readonly low: number; readonly high: number };
}

export const CALM_NETWORK: NetworkFaults = {
  lossRate: 0,
  repeatRate: 0,
  lateRate: 0,
  reorders: false,
  latencyMs: { low: 0.1, high: 0.5 },
};

interface Endpoint {
  readonly events: TransportEvents;
  readonly timeMs: () => number;
  /** Absent until Raft runs. */
  readonly history?: DiskHistory;
  /** A peer has revealed that the node's disk is an older copy. The node is detached before this is called. */
  readonly onOlderCopy?: (evidence: string) => void;
}

/**
 * The size from which entries use pooled buffers. It covers even the smallest batch, so that every workload uses the pool.
 * Heartbeats are shorter.
 */
const POOLED_BYTES_MIN = 72;

/** A node's pool, and the writer that retains its buffers. */
interface NodeMemory {
  readonly pool: PoisoningPool;
  readonly writer: FrameWriter;
}

/** A frame that a node has sent. Like a socket write, it references its entries until it is finished. */
export interface PendingFrame {
  readonly bytes: Buffer;
  /** Verifies that the entries have not changed, and releases them. */
  finish(): void;
}

/** One direction between two nodes. */
class Lane {
  isCut = false;
  /** Counts connection resets. Messages in flight during a reset are lost. */
  breaks = 0;
  /** The arrival time of the newest message. */
  arrivesAtMs = 0;
  /** The processes that have last exchanged hellos, and when. */
  greeted: {
    readonly sender: Endpoint;
    readonly receiver: Endpoint;
    readonly atMs: number;
  } | null = null;
}

export class VirtualNetwork {
  readonly #scheduler: Scheduler;
  readonly #prng: Prng;
  readonly #endpoints: Map<string, Endpoint> = new Map();
  /** The lanes, indexed by sender and then by receiver. */
  readonly #lanes: Map<string, Map<string, Lane>> = new Map();
  readonly #memories: Map<string, NodeMemory> = new Map();
  /** Called with every payload that is delivered, and its bytes, for the trace. */
  onDeliver: (from: string, to: string, payload: PeerPayload, bytes: Buffer) => void = () => {};
  /** Called with every payload that a node sends, before faults apply. */
  onSend: (from: string, payload: PeerPayload, to: string) => void = () => {};
  onBufferReleased: () => void = () => {};
  faults: NetworkFaults = CALM_NETWORK;
  /** Returns false if either node refuses a link to the other. */
  mayLink: (left: string, right: string) => boolean = () => true;

  constructor(scheduler: Scheduler, prng: Prng) {
    this.#scheduler = scheduler;
    this.#prng = prng;
  }

  /** Makes a started node reachable. */
  attach(id: string, endpoint: Endpoint): void {
    this.#endpoints.set(id, endpoint);
    for (const [other, { events }] of this.#endpoints) {
      if (other === id) continue;
      this.#scheduler.after(1, () => {
        if (this.#endpoints.get(other)?.events === events) events.onConnected(id);
      });
      this.#scheduler.after(1, () => {
        if (this.#endpoints.get(id) === endpoint) endpoint.events.onConnected(other);
      });
    }
  }

  /** Removes a node. Messages to it are lost, and its peers see a disconnect. */
  detach(id: string): void {
    this.#endpoints.delete(id);
    for (const [other, { events }] of this.#endpoints) {
      if (this.#lane(id, other).isCut) continue;
      this.#scheduler.after(this.#latencyMs(), () => {
        if (this.#endpoints.get(other)?.events === events)
          events.onDisconnected(id, { refused: true });
      });
    }
  }

  /** Resets the connections between two nodes. Messages in flight are lost, and both sides reconnect. */
  reset(left: string, right: string): void {
    for (const [from, to] of [
      [left, right],
      [right, left],
    ] as const) {
      const lane = this.#lane(from, to);
      lane.breaks++;
      lane.arrivesAtMs = 0;
      this.#scheduler.after(this.#latencyMs(), () =>
        this.#endpoints.get(from)?.events.onDisconnected(to, { refused: false }),
      );
      this.#scheduler.after(5 + this.#latencyMs(), () => {
        if (this.#endpoints.has(to)) this.#endpoints.get(from)?.events.onConnected(to);
      });
    }
  }

  cut(from: string, to: string): void {
    this.#lane(from, to).isCut = true;
  }

  heal(): void {
    for (const lanes of this.#lanes.values()) {
      for (const lane of lanes.values()) lane.isCut = false;
    }
  }

  /** Whether both nodes are up and neither direction is cut. */
  isReachable(left: string, right: string): boolean {
    const areThere = this.#endpoints.has(left) && this.#endpoints.has(right);
    return areThere && !this.#lane(left, right).isCut && !this.#lane(right, left).isCut;
  }

  isLinked(left: string, right: string): boolean {
    return this.isReachable(left, right) && this.mayLink(left, right);
  }

  transport(from: string): Transport & { flush(): void } {
    return {
      pool: this.poolOf(from),
      send: (to, payload) => this.send(from, to, payload, this.encode(from, payload)),
      connected: (peer) => this.#endpoints.has(peer) && !this.#lane(from, peer).isCut,
      flush: () => {},
    };
  }

  poolOf(id: string): PoisoningPool {
    return this.#memoryOf(id).pool;
  }

  #memoryOf(id: string): NodeMemory {
    let memory = this.#memories.get(id);
    if (memory === undefined) {
      const pool = new PoisoningPool(POOLED_BYTES_MIN);
      pool.onReleased = () => this.onBufferReleased();
      memory = { pool, writer: new FrameWriter(pool) };
      this.#memories.set(id, memory);
    }
    return memory;
  }

  protected encode(from: string, payload: PeerPayload): PendingFrame {
    const { pool, writer } = this.#memoryOf(from);
    // Check here that the batch's buffer was not released and overwritten, because the leader would silently ignore such a batch.
    if (payload.kind === "forward" && !new BatchReader().open(payload.batch)) {
      throw new Violation("buffer reuse", `${from} forwards a batch that it has released`);
    }
    const parts = encodePayload(payload, writer);
    const bytes = Buffer.concat(parts);
    let isFinished = false;
    const finish = (): void => {
      if (isFinished) return;
      isFinished = true;
      if (parts.length > 1 && !bytes.equals(Buffer.concat(parts))) {
        throw new Violation("buffer reuse", `an entry changed while ${from} was sending it`);
      }
      for (const part of parts) pool.release(part);
    };
    return { bytes, finish };
  }

  protected send(from: string, to: string, payload: PeerPayload, frame: PendingFrame): boolean {
    const sender = this.#endpoints.get(from);
    if (sender === undefined || !this.#endpoints.has(to) || !this.mayLink(from, to)) return false;
    this.onSend(from, payload, to);
    const sentAtMs = sender.timeMs();
    const isRepeated = this.#prng.chance(this.faults.repeatRate) && mayBeRepeated(payload);
    const copies = isRepeated ? 2 : 1;
    const lane = this.#lane(from, to);
    const { breaks } = lane;
    for (let copy = 0; copy < copies; copy++) {
      if (this.#prng.chance(this.faults.lossRate)) continue;
      this.#scheduler.after(this.#delayMs(lane), () => {
        frame.finish();
        // Receivers keep views into the bytes, so each delivery needs its own copy.
        const own = Buffer.from(frame.bytes);
        if (lane.breaks === breaks && !lane.isCut) this.#deliver(from, to, own, sentAtMs);
      });
    }
    return true;
  }

  /** Without reordering, a delayed message delays all later ones. */
  #delayMs(lane: Lane): number {
    const latencyMs = this.#latencyMs();
    if (this.faults.reorders) return latencyMs;
    const { nowMs } = this.#scheduler;
    lane.arrivesAtMs = Math.max(nowMs + latencyMs, lane.arrivesAtMs);
    return lane.arrivesAtMs - nowMs;
  }

  #lane(from: string, to: string): Lane {
    let lanes = this.#lanes.get(from);
    if (lanes === undefined) {
      lanes = new Map();
      this.#lanes.set(from, lanes);
    }
    let lane = lanes.get(to);
    if (lane === undefined) {
      lane = new Lane();
      lanes.set(to, lane);
    }
    return lane;
  }

  #deliver(from: string, to: string, bytes: Buffer, sentAtMs: number): void {
    const receiver = this.#endpoints.get(to);
    if (receiver === undefined || !this.mayLink(from, to) || !this.greet(from, to)) return;
    const payload = decodePayload(bytes, { from, to }, this.poolOf(to));
    this.onDeliver(from, to, payload, bytes);
    receiver.events.onPayload(from, payload, sentAtMs);
  }

  /** Compares the disks' histories before the first payload between two processes, and then periodically. Returns false if that ends one. */
  greet(from: string, to: string): boolean {
    const [sender, receiver] = [this.#endpoints.get(from), this.#endpoints.get(to)!];
    if (sender?.history === undefined || receiver.history === undefined) return true;
    const lane = this.#lane(from, to);
    const atMs = this.#scheduler.nowMs;
    const { greeted } = lane;
    const isKnown = greeted?.sender === sender && greeted.receiver === receiver;
    if (isKnown && atMs - greeted.atMs < HISTORY_REPORT_MS) return true;
    lane.greeted = { sender, receiver, atMs };
    return this.#takeHello(to, from) && this.#takeHello(from, to);
  }

  #takeHello(id: string, peerId: string): boolean {
    const endpoint = this.#endpoints.get(id)!;
    const evidence = endpoint.history!.observe(
      peerId,
      this.#endpoints.get(peerId)!.history!.report(),
    );
    if (evidence === null) return true;
    this.detach(id);
    endpoint.onOlderCopy!(evidence);
    return false;
  }

  #latencyMs(): number {
    const { low, high } = this.faults.latencyMs;
    const latency = low + this.#prng.next() * (high - low);
    return this.#prng.chance(this.faults.lateRate)
      ? latency * this.#prng.between(10, 200)
      : latency;
  }
}

/** The transport delivers forwards, their refusals and Pub/Sub messages at most once (cluster/replica/transport.ts). */
function mayBeRepeated({ kind }: PeerPayload): boolean {
  return kind !== "forward" && kind !== "forwardRefused" && kind !== "messages";
}
