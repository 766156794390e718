/** Counts and rate-limits each neighbor's traffic, and reports floods. */
import type { PeerId } from "@libp2p/interface";
import { TokenBucket } from "../../../platform/os/token-bucket.ts";
import { NEIGHBOUR_BYTES, NEIGHBOUR_MESSAGES } from "../limits.ts";
import { keyOf } from "./peer-keys.ts";
import type { RpcSize } from "./rpc-size.ts";

export class NeighbourTraffic {
  messagesReceived = 0;
  bytesReceived = 0;
  floodsEnded = 0;
  onFlood: (key: string) => void = () => undefined;
  readonly #rateLimits = new Map<
    string,
    { readonly messages: TokenBucket; readonly bytes: TokenBucket }
  >();

  follow(speakers: ReadonlySet<string>): void {
    for (const key of this.#rateLimits.keys()) {
      if (!speakers.has(key)) this.#rateLimits.delete(key);
    }
  }

  /** Returns false if the neighbor exceeds its limit. The RPC must then be dropped. */
  take(from: PeerId, { messages, bytes }: RpcSize): boolean {
    const key = keyOf(from);
    if (key === null) return false;
    const nowMs = performance.now();
    const rateLimit = this.#rateLimits.get(key) ?? {
      messages: new TokenBucket(NEIGHBOUR_MESSAGES, nowMs),
      bytes: new TokenBucket(NEIGHBOUR_BYTES, nowMs),
    };
    this.#rateLimits.set(key, rateLimit);
    this.messagesReceived += messages;
    this.bytesReceived += bytes;
    // An RPC with only control data counts as one message.
    const isWithin =
      rateLimit.messages.take(Math.max(messages, 1), nowMs) && rateLimit.bytes.take(bytes, nowMs);
    if (isWithin) return true;
    this.#rateLimits.delete(key);
    this.floodsEnded++;
    this.onFlood(key);
    return false;
  }
}
