/**
 * The soft limit of `client-output-buffer-limit`: a client that stays above it for too long is closed. Subscribers have their own limits.
 */
import type { NodeConfig } from "../../../config/node-config.ts";
import { outputBufferLimitsOf, subscriberLimitOf } from "../../../config/output-buffers.ts";
import { NO_LIMIT } from "../../../config/kinds/output-buffer-kind.ts";
import type { ClientView } from "../../../security/client/client-view.ts";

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
