/**
 * A running hash of all events, which must be equal for two runs of one seed. There are millions of events, so numbers
 * and bytes are hashed without formatting them.
 */
import { crc32 } from "node:zlib";

export class TraceHash {
  #high = 0x9e3779b9;
  #low = 0;
  #events = 0;

  /** Hashes a line of text. */
  line(timeMs: number, line: string): void {
    this.#low = crc32(line, this.#low);
    this.event(timeMs, line.length);
  }

  /** Hashes delivered bytes. */
  bytes(timeMs: number, place: number, bytes: Uint8Array): void {
    this.#low = crc32(bytes, this.#low);
    this.event(timeMs, place);
  }

  /** Hashes an event that two numbers describe. */
  event(timeMs: number, what: number, which = 0): void {
    this.#events++;
    this.#mix(Math.round(timeMs * 1000));
    this.#mix(what);
    this.#mix(which);
    this.#mix(this.#low);
  }

  digest(): string {
    const hash = ((this.#high ^ (this.#high >>> 15)) >>> 0).toString(16).padStart(8, "0");
    return `${this.#events}-${hash}${(this.#low >>> 0).toString(16).padStart(8, "0")}`;
  }

  #mix(value: number): void {
    const turned = Math.imul(this.#high ^ (value | 0), 0x85ebca6b);
    this.#high = ((turned << 13) | (turned >>> 19)) + Math.floor(value / 0x100000000);
  }
}
