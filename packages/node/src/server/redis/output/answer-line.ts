/**
 * Answers that are known later than those behind them (PUBLISH), in their places:
 *
 *   line   +OK | PUBLISH ? | :1 | PUBLISH :3 | +PONG     then what the client's reply gathers
 *                ^ nothing from here on is sent yet
 *
 * A gate (invalidation-order.ts) holds up what is behind it in the same way.
 */
import type { Reply } from "../../../engine/resp/reply.ts";
import { encodeReply } from "../../../engine/resp/encoded-reply.ts";

/** The place of an answer. */
export interface HeldAnswer {
  readonly protocol: 2 | 3;
  /** Of the request, which is kept somewhere until it is answered. */
  readonly requestBytes: number;
  /** Null: not known yet. */
  bytes: Buffer | null;
}

const GATE: HeldAnswer = { protocol: 2, requestBytes: 0, bytes: null };

export class AnswerLine {
  #places: (Buffer | HeldAnswer)[] = [];
  /** Before all places. */
  #ahead: Uint8Array[] = [];
  /** One of the answers that are not known yet may be of it. */
  #hasResp2 = false;
  gateCount = 0;
  /** Answers that are not known yet, and the bytes of their requests. */
  openCount = 0;
  openRequestBytes = 0;
  /** Bytes of answers that wait in the line. */
  sizeBytes = 0;

  get isEmpty(): boolean {
    return this.#places.length === 0 && this.#ahead.length === 0;
  }

  get placeCount(): number {
    return this.#places.length;
  }

  /** What was answered and not sent. */
  append(bytes: Buffer): void {
    if (bytes.length > 0) this.#places.push(bytes);
    this.sizeBytes += bytes.length;
  }

  closeGate(): void {
    this.#places.push(GATE);
    this.gateCount++;
  }

  /** The oldest. */
  openGate(): void {
    const at = this.#places.indexOf(GATE);
    if (at === this.#places.length - 1) this.#places.pop();
    else this.#places.splice(at, 1);
    this.gateCount--;
  }

  /** Puts a push of RESP3 before all that waits. Not before an answer of RESP2, which it would be taken for. */
  overtake(message: Uint8Array): void {
    if (this.openCount > 0 && this.#hasResp2) return;
    this.#ahead.push(message);
    this.sizeBytes += message.length;
  }

  /** Keeps a place behind `before`, which was answered and not sent. */
  hold(before: Buffer, protocol: 2 | 3, requestBytes: number): HeldAnswer {
    this.append(before);
    const place: HeldAnswer = { protocol, requestBytes, bytes: null };
    this.#places.push(place);
    this.#hasResp2 = protocol === 2 || (this.#hasResp2 && this.openCount > 0);
    this.openCount++;
    this.openRequestBytes += requestBytes;
    return place;
  }

  /** Whether this is the only answer in the line. */
  isOnly(place: HeldAnswer): boolean {
    return this.#places.length === 1 && this.#places[0] === place && this.#ahead.length === 0;
  }

  answer(place: HeldAnswer, write: (reply: Reply) => void): void {
    this.#close(place);
    place.bytes = encodeReply(place.protocol, write);
    this.sizeBytes += place.bytes.length;
  }

  /** Gives up the place: its answer goes straight into the reply. */
  leave(place: HeldAnswer): void {
    this.#close(place);
    this.#places.length = 0;
  }

  /** All up to the first that is not known. */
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

  #close({ requestBytes }: HeldAnswer): void {
    this.openCount--;
    this.openRequestBytes -= requestBytes;
  }
}
