/**
 * Keeps replies in order when some (PUBLISH) complete later than those after them:
 *
 *   line   +OK | PUBLISH ? | :1 | PUBLISH :3 | +PONG     then what the client's reply gathers
 *                ^ nothing from here on is sent yet
 *
 * A gate (flush-round.ts) holds back later replies in the same way.
 */
import type { Reply } from "../../../engine/resp/reply.ts";
import { encodeReply } from "../../../engine/resp/encoded-reply.ts";

/** A placeholder for a pending reply. */
export interface HeldReply {
  readonly protocol: 2 | 3;
  /** The size of the request, which stays in memory until it has its reply. */
  readonly requestBytes: number;
  /** Null while the reply is pending. */
  bytes: Buffer | null;
}

const GATE: HeldReply = { protocol: 2, requestBytes: 0, bytes: null };

export class ReplyQueue {
  #places: (Buffer | HeldReply)[] = [];
  /** Push messages that are sent before everything in `#places`. */
  #ahead: Uint8Array[] = [];
  /** Whether a pending reply may use RESP2. */
  #hasResp2 = false;
  gateCount = 0;
  /** The number of pending replies, and the bytes of their requests. */
  openCount = 0;
  openRequestBytes = 0;
  /** The bytes of complete replies in the queue. */
  sizeBytes = 0;

  get isEmpty(): boolean {
    return this.#places.length === 0 && this.#ahead.length === 0;
  }

  get placeCount(): number {
    return this.#places.length;
  }

  /** Queues replies that are complete but unsent. */
  append(bytes: Buffer): void {
    if (bytes.length > 0) this.#places.push(bytes);
    this.sizeBytes += bytes.length;
  }

  closeGate(): void {
    this.#places.push(GATE);
    this.gateCount++;
  }

  /** Opens the oldest gate. */
  openGate(): void {
    const at = this.#places.indexOf(GATE);
    if (at === this.#places.length - 1) this.#places.pop();
    else this.#places.splice(at, 1);
    this.gateCount--;
  }

  /** Puts a RESP3 push at the front of the queue, unless it could be mistaken for a pending RESP2 reply. */
  overtake(message: Uint8Array): void {
    if (this.openCount > 0 && this.#hasResp2) return;
    this.#ahead.push(message);
    this.sizeBytes += message.length;
  }

  /** Adds a placeholder. */
  hold(protocol: 2 | 3, requestBytes: number): HeldReply {
    const place: HeldReply = { protocol, requestBytes, bytes: null };
    this.#places.push(place);
    this.#hasResp2 = protocol === 2 || (this.#hasResp2 && this.openCount > 0);
    this.openCount++;
    this.openRequestBytes += requestBytes;
    return place;
  }

  /** Whether this placeholder is the only element in the queue. */
  isOnly(place: HeldReply): boolean {
    return this.#places.length === 1 && this.#places[0] === place && this.#ahead.length === 0;
  }

  answer(place: HeldReply, write: (reply: Reply) => void): void {
    this.#close(place);
    place.bytes = encodeReply(place.protocol, write);
    this.sizeBytes += place.bytes.length;
  }

  /** Removes the only placeholder, so that its reply can be written directly to the output buffer. */
  leave(place: HeldReply): void {
    this.#close(place);
    this.#places.length = 0;
  }

  /** Removes and returns everything before the first pending reply or gate. */
  takeKnown(): Uint8Array[] {
    const known = this.#ahead.splice(0);
    const aheadCount = known.length;
    for (const place of this.#places) {
      const bytes = Buffer.isBuffer(place) ? place : place.bytes;
      if (bytes === null) break;
      known.push(bytes);
    }
    this.#places.splice(0, known.length - aheadCount);
    for (const bytes of known) this.sizeBytes -= bytes.length;
    return known;
  }

  clear(): void {
    this.#places = [];
    this.#ahead = [];
    this.gateCount = 0;
    this.openCount = 0;
    this.openRequestBytes = 0;
    this.sizeBytes = 0;
  }

  #close({ requestBytes }: HeldReply): void {
    this.openCount--;
    this.openRequestBytes -= requestBytes;
  }
}
