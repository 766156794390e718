/**
 * A link's send queue: two lanes into one socket.
 *
 *   urgent, and all that is small ──────────────────> writer ── one write per flush ──> socket
 *                 while the socket is low on bytes ───^                                   ^
 *   everything else ──> ordered lane ── runs and pieces, as long as the socket is low ────┘
 *
 * The ordered lane is nearly always empty, and frames go straight through the writer. A large frame or a backlog waits in the lane, and
 * later ordered frames wait behind it. Urgent frames (urgency.ts) bypass it, so a heartbeat waits for at most `socketBytesLow` plus one
 * fragment, however large a value is.
 */
import type { EntryPool } from "../../../engine/state-machine/entry-pool.ts";
import type { PeerCounters } from "../counters.ts";
import { FRAGMENT_BYTES, HEADER_BYTES } from "../codec/frame.ts";
import { FrameWriter } from "../codec/frame-writer.ts";
import type { PeerLimits } from "../limits.ts";
import { OrderedLane } from "./ordered-lane.ts";
import { payloadBodyBytes, writePayload, type LinkPayload } from "../codec/payload-codec.ts";
import type { PeerClock } from "../ports.ts";
import { isUrgent } from "./urgency.ts";

/** The part of a socket that is used here. */
export interface OutboundSocket {
  /** The bytes that are buffered in the socket. */
  readonly writableLength: number;
  cork(): void;
  uncork(): void;
  write(bytes: Uint8Array, done?: (error?: Error | null) => void): boolean;
}

export interface OutboundServices {
  readonly limits: PeerLimits;
  readonly counters: PeerCounters;
  readonly clock: PeerClock;
  readonly pool: EntryPool;
  /** This node's logical clock, written on every frame. */
  logicalNowMs(): number;
}

export class OutboundQueue {
  readonly #socket: OutboundSocket;
  protected readonly services: OutboundServices;
  readonly #writer: FrameWriter;
  readonly #lane: OrderedLane;
  #isHeld = false;
  #isClosed = false;
  #onDrained: (() => void) | null = null;
  /** When a write to the socket was last finished, or begun on an idle socket. */
  #progressAtMs = 0;

  constructor(socket: OutboundSocket, services: OutboundServices) {
    this.#socket = socket;
    this.services = services;
    this.#writer = new FrameWriter(services.pool);
    this.#lane = new OrderedLane(services.pool);
  }

  /** Bytes that wait for the peer, in frames not flushed and in the socket. */
  get queuedBytes(): number {
    return this.#aheadBytes() + this.#lane.bytes;
  }

  /**
   * Queues a payload; `flush` sends it. False when the queue is full, the frame too large, or the same large one waits.
   * @throws PeerError notEncodable for what the format cannot express.
   */
  send(payload: LinkPayload): boolean {
    const { counters, limits } = this.services;
    const bodyBytes = payloadBodyBytes(payload);
    const frameBytes = HEADER_BYTES + bodyBytes;
    if (frameBytes > limits.frameBytesMax) {
      counters.droppedTooLarge++;
      return false;
    }
    const goesAtOnce = isUrgent(payload);
    if (goesAtOnce ? this.#isFullForUrgent(frameBytes) : this.#isFull(frameBytes)) {
      counters.droppedQueueFull++;
      return false;
    }
    const timeMs = this.services.logicalNowMs();
    if (goesAtOnce || this.#mayGoStraight(frameBytes)) {
      writePayload(this.#writer, payload, timeMs, bodyBytes);
    } else if (frameBytes > FRAGMENT_BYTES && this.#lane.repeats(payload)) {
      counters.droppedRepeated++;
      return false;
    } else {
      this.#lane.add(payload, timeMs, bodyBytes);
    }
    counters.framesSent++;
    return true;
  }

  /** Queues a handshake frame ahead of the ordered lane. `flush` sends it. */
  sendFrame(write: (writer: FrameWriter, timeMs: number) => void): void {
    write(this.#writer, this.services.logicalNowMs());
    this.services.counters.framesSent++;
  }

  /** Passes what can be sent now to the socket. This is one write unless frames wait in the lane. */
  flush(): void {
    if (this.#isClosed) {
      return;
    }
    // The writer goes first, because its ordered frames are older than all those in the lane.
    const bytes = this.#writer.pendingBytes;
    if (bytes > 0) {
      const parts = this.#writer.take();
      this.#write(parts, bytes, parts);
    }
    if (this.#lane.bytes > 0) {
      this.#feed();
    }
  }

  /** Holds back the ordered lane until `release`. Urgent frames are still sent. */
  hold(): void {
    this.#isHeld = true;
  }

  release(): void {
    this.#isHeld = false;
    this.flush();
  }

  /** Flushes, and calls `done` when everything is in the socket. No more may be queued. */
  drain(done: () => void): void {
    this.#onDrained = done;
    this.release();
    this.#notifyDrained();
  }

  /** Discards the ordered lane, including the rest of a partly sent frame. The link must close afterwards. */
  dropOrdered(): void {
    this.#lane.drop();
  }

  /** Called when the socket is closed. */
  close(): void {
    this.#isClosed = true;
    this.#onDrained = null;
    this.#lane.drop();
  }

  /** Whether the socket has held data for `stallTimeoutMs` without any progress. */
  isStalled(nowMs: number): boolean {
    const { stallTimeoutMs } = this.services.limits;
    return this.#socket.writableLength > 0 && nowMs - this.#progressAtMs >= stallTimeoutMs;
  }

  /** Restarts the stall timeout, because the event loop at one end was blocked. */
  excuseStall(): void {
    this.#progressAtMs = this.services.clock.nowMs();
  }

  /** The bytes ahead of the next urgent frame. */
  #aheadBytes(): number {
    return this.#writer.pendingBytes + this.#socket.writableLength;
  }

  #isFullForUrgent(frameBytes: number): boolean {
    const aheadBytes = this.#aheadBytes();
    return aheadBytes > 0 && aheadBytes + frameBytes > this.services.limits.queueBytesMax;
  }

  #isFull(frameBytes: number): boolean {
    const { queueBytesMax, socketBytesLow } = this.services.limits;
    const aheadBytes = this.#aheadBytes();
    const isFirst = this.#lane.bytes === 0 && aheadBytes <= Math.min(socketBytesLow, queueBytesMax);
    return !isFirst && aheadBytes + this.#lane.bytes + frameBytes > queueBytesMax;
  }

  /** Whether an ordered frame can bypass the lane, because it is small and there is no backlog. */
  #mayGoStraight(frameBytes: number): boolean {
    return (
      frameBytes <= FRAGMENT_BYTES &&
      this.#lane.bytes === 0 &&
      !this.#isHeld &&
      this.#aheadBytes() < this.services.limits.socketBytesLow
    );
  }

  #feed(): void {
    const { counters, limits } = this.services;
    while (
      this.#lane.bytes > 0 &&
      !this.#isHeld &&
      this.#socket.writableLength < limits.socketBytesLow
    ) {
      const { parts, isPiece, finished } = this.#lane.take(this.services.logicalNowMs());
      let bytes = 0;
      for (const part of parts) {
        bytes += part.length;
      }
      if (isPiece) {
        counters.fragmentsSent++;
      }
      this.#write(parts, bytes, finished);
    }
    this.#notifyDrained();
  }

  /** Pooled data always follows a header, so a write of one part has nothing to release. */
  #write(parts: readonly Uint8Array[], bytes: number, finished: readonly Uint8Array[]): void {
    const socket = this.#socket;
    this.services.counters.bytesSent += bytes;
    if (socket.writableLength === 0) {
      this.#progressAtMs = this.services.clock.nowMs();
    }
    if (parts.length === 1) {
      socket.write(parts[0], this.#onWritten);
      return;
    }
    socket.cork();
    const last = parts.length - 1;
    for (let i = 0; i < last; i++) {
      socket.write(parts[i]);
    }
    socket.write(parts[last], (error) => {
      if (!error) for (const part of finished) this.services.pool.release(part);
      this.#onWritten();
    });
    socket.uncork();
  }

  #notifyDrained(): void {
    const done = this.#onDrained;
    if (done !== null && this.#lane.bytes === 0) {
      this.#onDrained = null;
      done();
    }
  }

  readonly #onWritten = (): void => {
    this.#progressAtMs = this.services.clock.nowMs();
    if (this.#lane.bytes > 0) {
      this.flush();
    }
  };
}
