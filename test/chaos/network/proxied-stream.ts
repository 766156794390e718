/**
 * One direction of a proxied connection. Bytes sent during a cut are held and delivered when it ends, as TCP's
 * retransmissions would be. Closes and resets are held too, so a node can be left with a half-open connection.
 */
import type { Socket } from "node:net";
import { HEALTHY, type LinkCondition } from "./link-conditions.ts";

/** Above this, reading stops, so that the sender's own buffers fill. */
const QUEUE_BYTES_MAX = 256 * 1024;

type Item =
  | { readonly kind: "bytes"; readonly dueMs: number; readonly bytes: Buffer }
  /** A half-close, a full close or a reset from the sender. */
  | { readonly kind: "end" | "closed" | "reset"; readonly dueMs: number };

export class ProxiedStream {
  readonly #source: Socket;
  readonly #destination: Socket;
  readonly #random: () => number;
  #condition: LinkCondition = HEALTHY;
  readonly #queue: Item[] = [];
  #queuedBytes = 0;
  #lastDueMs = 0;
  #isBlocked = false;
  #timer: NodeJS.Timeout | null = null;

  constructor(source: Socket, destination: Socket, random: () => number) {
    this.#source = source;
    this.#destination = destination;
    this.#random = random;
    let failed = false;
    source.on("data", (bytes: Buffer) => this.#take(bytes));
    source.on("end", () => this.#push({ kind: "end", dueMs: this.#dueMs(0) }));
    source.on("error", () => (failed = true));
    source.on("close", () => {
      this.#push({ kind: failed ? "reset" : "closed", dueMs: this.#dueMs(0) });
    });
    destination.on("drain", () => {
      this.#isBlocked = false;
      this.#deliver();
    });
    destination.on("close", () => this.#forget());
  }

  set(condition: LinkCondition): void {
    this.#condition = condition;
    this.#deliver();
  }

  #take(bytes: Buffer): void {
    this.#queuedBytes += bytes.length;
    this.#push({ kind: "bytes", dueMs: this.#dueMs(bytes.length), bytes });
  }

  /** The delivery time of data sent now, which is never before that of earlier data. */
  #dueMs(lengthBytes: number): number {
    const { delayMs, jitterMs, bytesPerMs } = this.#condition;
    const arrivesMs = performance.now() + delayMs + jitterMs * this.#random();
    this.#lastDueMs = Math.max(arrivesMs, this.#lastDueMs) + lengthBytes / bytesPerMs;
    return this.#lastDueMs;
  }

  #push(item: Item): void {
    if (this.#destination.destroyed) return this.#forget();
    this.#queue.push(item);
    this.#deliver();
  }

  #deliver(): void {
    clearTimeout(this.#timer ?? undefined);
    this.#timer = null;
    while (this.#queue.length > 0 && !this.#condition.isCut && !this.#isBlocked) {
      const waitMs = this.#queue[0].dueMs - performance.now();
      if (waitMs > 0) {
        this.#timer = setTimeout(() => this.#deliver(), waitMs);
        break;
      }
      this.#handOver(this.#queue.shift()!);
    }
    const isTooMuch = this.#condition.isCut || this.#queuedBytes > QUEUE_BYTES_MAX;
    if (isTooMuch) this.#source.pause();
    else this.#source.resume();
  }

  #handOver(item: Item): void {
    switch (item.kind) {
      case "bytes":
        this.#queuedBytes -= item.bytes.length;
        this.#isBlocked = !this.#destination.write(item.bytes);
        return;
      case "end":
        this.#destination.end();
        return;
      case "closed":
        this.#destination.destroy();
        return;
      case "reset":
        this.#destination.resetAndDestroy();
    }
  }

  /** The destination is gone. Keep reading and discarding, so that the source's close is noticed. */
  #forget(): void {
    clearTimeout(this.#timer ?? undefined);
    this.#queue.length = 0;
    this.#queuedBytes = 0;
    this.#source.resume();
  }
}
