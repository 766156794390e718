/** Retries assertions about state that reaches the other nodes with a delay. */
import { vi } from "vitest";

const TIMEOUT_MS = 120_000;
const POLL_MS = 50;

/** Retries until the assertions pass. Rejects with the last failure. */
export function eventually<T>(assertions: () => T | Promise<T>): Promise<T> {
  return vi.waitFor(assertions, { timeout: TIMEOUT_MS, interval: POLL_MS });
}
