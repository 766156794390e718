/** Generates version 7 UUIDs, which start with the time, so that a newer entry has a greater ID. */
import { randomUUID } from "node:crypto";

const TIME_DIGITS = 12;
/** The timestamp is followed by a counter within the millisecond. */
const NUMBERS_PER_MS = 4096;
const VERSION = "7";
/** From this offset on, a version 4 UUID supplies the variant and the random bits. */
const CHANCE_AT = 18;

export class TimeOrderedIds {
  readonly #nowMs: () => number;
  readonly #newUuid: () => string;
  #lastMs = 0;
  #number = 0;

  /** `newUuid` returns a version 4 UUID. */
  constructor(nowMs: () => number, newUuid: () => string = randomUUID) {
    this.#nowMs = nowMs;
    this.#newUuid = newUuid;
  }

  next(): string {
    // Stays monotonic even if the clock goes back.
    const nowMs = Math.floor(this.#nowMs());
    if (nowMs > this.#lastMs || ++this.#number === NUMBERS_PER_MS) {
      this.#lastMs = Math.max(nowMs, this.#lastMs + 1);
      this.#number = 0;
    }
    const time = this.#lastMs.toString(16).padStart(TIME_DIGITS, "0");
    const number = this.#number.toString(16).padStart(3, "0");
    return `${time.slice(0, 8)}-${time.slice(8)}-${VERSION}${number}${this.#newUuid().slice(CHANCE_AT)}`;
  }
}
