/**
 * Tracks whether a client reads its replies. The server produces them faster than most programs consume them, so the requests of a client
 * that falls behind are paused. A client that reads nothing is exempt, because it may send its whole pipeline first.
 */
import type { ByteStream } from "../sockets/byte-stream.ts";
import { unsentBytesOf } from "../sockets/direct-socket.ts";
import type { ConnectionLimits } from "../limits.ts";

type UptakeLimits = Pick<ConnectionLimits, "unreadBytesMax" | "unreadRepliesMsMax">;

export class ReplyUptake {
  /** Set at `unreadBytesMax`, and cleared when the client has read everything. */
  isBehind = false;
  readonly #stream: ByteStream;
  readonly #limits: UptakeLimits;
  /** The unsent bytes at the last check. */
  #unsentBytes = 0;
  /** Since when the checks have found no progress, or null if the last one found some. */
  #stillSinceMs: number | null = null;
  #isGivenUp = false;

  constructor(stream: ByteStream, limits: UptakeLimits) {
    this.#stream = stream;
    this.#limits = limits;
  }

  /** Called after replies were written to the socket. */
  sent(): void {
    if (this.#stream.writableLength >= this.#limits.unreadBytesMax)
      this.isBehind = !this.#isGivenUp;
  }

  /** Called when a socket write has completed. */
  taken(): void {
    this.#moved();
    if (this.isBehind && this.#stream.writableLength === 0) this.isBehind = false;
  }

  /** Must be called a few times per second. Returns whether an incomplete write has progressed since the last call. */
  look(nowMs: number): boolean {
    if (this.#stream.writableLength === 0) return false;
    const before = this.#unsentBytes;
    this.#unsentBytes = unsentBytesOf(this.#stream);
    if (this.#unsentBytes < before) {
      this.#moved();
      return true;
    }
    this.#stillSinceMs = Math.min(this.#stillSinceMs ?? nowMs, nowMs);
    if (nowMs - this.#stillSinceMs >= this.#limits.unreadRepliesMsMax) {
      this.#isGivenUp = true;
      this.isBehind = false;
    }
    return false;
  }

  #moved(): void {
    this.#stillSinceMs = null;
    this.#isGivenUp = false;
  }
}
