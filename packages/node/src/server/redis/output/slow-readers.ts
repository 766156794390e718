/** What happens to a client that reads its replies slowly or not at all. */
import { unsentBytesOf, type ByteStream } from "../sockets/byte-stream.ts";
import type { ConnectionLimits } from "../limits.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import { outputBufferLimitsOf, subscriberLimitOf } from "../../../config/output-buffers.ts";
import { NO_LIMIT } from "../../../config/kinds/output-buffer-kind.ts";
import type { ClientView } from "../../../security/client/client-view.ts";

type UptakeLimits = Pick<ConnectionLimits, "unreadBytesMax" | "unreadRepliesMsMax">;

/**
 * Tracks whether a client reads its replies. The server produces them faster than most programs consume them, so the requests of a client
 * that falls behind are paused. A client that reads nothing is exempt, because it may send its whole pipeline first.
 */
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

type Limited = Pick<ClientView, "outputBufferBytes" | "subscriptions">;

/** The hard limit on this client's buffered output. */
export function outputBytesMax(
  { subscriptions }: Pick<ClientView, "subscriptions">,
  config: NodeConfig,
): number {
  if (subscriptions === null) return config.clientOutputBufferBytesMax;
  const { hardBytes } = subscriberLimitOf(config);
  return hardBytes === 0 ? Number.MAX_SAFE_INTEGER : hardBytes;
}

/**
 * The soft limit of `client-output-buffer-limit`: a client that stays above it for too long is closed. Subscribers have their own limits.
 */
export class SoftOutputLimit {
  /** Since when a client is over the limit, in ms. */
  readonly #overSinceMs = new WeakMap<Limited, number>();

  /** Polled periodically. Returns whether the client has been above the limit for too long. */
  isExceeded(client: Limited, config: NodeConfig, nowMs: number): boolean {
    const limits = outputBufferLimitsOf(config);
    const { softBytes, softSeconds } =
      (client.subscriptions === null ? limits.normal : limits.pubsub) ?? NO_LIMIT;
    if (softBytes === 0 || client.outputBufferBytes() < softBytes) {
      this.#overSinceMs.delete(client);
      return false;
    }
    const sinceMs = this.#overSinceMs.get(client) ?? nowMs;
    this.#overSinceMs.set(client, sinceMs);
    return nowMs - sinceMs > softSeconds * 1000;
  }
}
