/** How long to wait before dialing again. */
import type { PeerLimits } from "../limits.ts";

/**
 * Exponential back-off for `failures` consecutive failures (at least 1), up to the limit. The upper half of the delay is random, so
 * that nodes that lost a peer together do not redial together.
 * @param chance in [0, 1)
 */
export function reconnectDelayMs(
  failures: number,
  limits: Pick<PeerLimits, "reconnectDelayMinMs" | "reconnectDelayMaxMs">,
  chance: number,
): number {
  // Thirty doublings exceed any limit, and an unbounded exponent would eventually overflow.
  const doublings = Math.min(failures - 1, 30);
  const delayMs = Math.min(limits.reconnectDelayMinMs * 2 ** doublings, limits.reconnectDelayMaxMs);
  return (delayMs * (1 + chance)) / 2;
}
