/**
 * How a client gets on with the replies that were handed to its socket. Reads run far faster than most programs take their answers,
 * so the requests of one that is behind wait for it. Not those of one that reads nothing: it may want to send all of them first.
 */
import type { ByteStream } from "../sockets/byte-stream.ts";
import { unsentBytesOf } from "../sockets/direct-socket.ts";
import type { ConnectionLimits } from "../limits.ts";

type UptakeLimits = Pick<ConnectionLimits, "unreadBytesMax" | "unreadPatienceMs">;

export class ReplyUptake {
  /** From `unreadBytesMax` on, until it has taken all. */
  isBehind = false;
  readonly #stream: ByteStream;
  readonly #limits: UptakeLimits;
  /** At the last look. */
  #unsentBytes = 0;
  /** Since when looks have found that nothing moves; null: the last one has not. */
  #stillSinceMs: number | null = null;
  #isGivenUp = false;

  constructor(stream: ByteStream, limits: UptakeLimits) {
    this.#stream = stream;
    this.#limits = limits;
  }

  /** Replies were handed to the socket. */
  sent(): void {
    if (this.#stream.writableLength >= this.#limits.unreadBytesMax)
      this.isBehind = !this.#isGivenUp;
  }

  /** A write of the socket is over. */
  taken(): void {
    this.#moved();
    if (this.isBehind && this.#stream.writableLength === 0) this.isBehind = false;
  }

  /** To be called a few times a second. Whether a part of a write was taken since the last time. */
  look(nowMs: number): boolean {
    if (this.#stream.writableLength === 0) return false;
    const before = this.#unsentBytes;
    this.#unsentBytes = unsentBytesOf(this.#stream);
    if (this.#unsentBytes < before) {
      this.#moved();
      return true;
    }
    this.#stillSinceMs = Math.min(this.#stillSinceMs ?? nowMs, nowMs);
    if (nowMs - this.#stillSinceMs >= this.#limits.unreadPatienceMs) {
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
