/** UUIDs of version 7, which begin with their time: of two answers to one question the newer has the greater id. */
import { randomUUID } from "node:crypto";

const TIME_DIGITS = 12;
/** Behind the time stands the number within its millisecond. */
const NUMBERS_PER_MS = 4096;
const VERSION = "7";
/** Where the chance of a UUID of version 4 begins that is the same in version 7. */
const CHANCE_AT = 18;

export class TimeOrderedIds {
  readonly #nowMs: () => number;
  readonly #newUuid: () => string;
  #lastMs = 0;
  #number = 0;

  /** `newUuid`: of version 4. */
  constructor(nowMs: () => number, newUuid: () => string = randomUUID) {
    this.#nowMs = nowMs;
    this.#newUuid = newUuid;
  }

  next(): string {
    this.#advance();
    const time = this.#lastMs.toString(16).padStart(TIME_DIGITS, "0");
    const number = this.#number.toString(16).padStart(3, "0");
    return `${time.slice(0, 8)}-${time.slice(8)}-${VERSION}${number}${this.#newUuid().slice(CHANCE_AT)}`;
  }

  /** Never back, whatever the clock does. */
  #advance(): void {
    const nowMs = Math.floor(this.#nowMs());
    if (nowMs > this.#lastMs) {
      this.#lastMs = nowMs;
      this.#number = 0;
    } else if (++this.#number === NUMBERS_PER_MS) {
      this.#lastMs++;
      this.#number = 0;
    }
  }
}
