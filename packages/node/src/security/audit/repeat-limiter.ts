/**
 * S52: somebody who guesses passwords must not be able to push everything else out of the trail. Of equal failures of one
 * address the first few in each window are recorded one by one; the others are counted, and one record at the end of the
 * window says how many they were.
 */
import { LogLimiter } from "../../platform/logging/log-limiter.ts";
import type { AuditEvent } from "./audit-trail.ts";
import { REPEAT_KEYS_MAX, REPEAT_WINDOW_MS } from "./limits.ts";

/** Takes a summary: the event, and of how many it speaks. */
export type Summarize = (event: AuditEvent, count: number) => void;

export class RepeatLimiter {
  readonly #limit: number;
  readonly #limiter: LogLimiter<AuditEvent>;

  /** `limit` 0 lets everything through. */
  constructor(limit: number, summarize: Summarize) {
    this.#limit = limit;
    this.#limiter = new LogLimiter<AuditEvent>(REPEAT_WINDOW_MS, {
      passesMax: limit,
      keysMax: REPEAT_KEYS_MAX,
      onSuppressed: (last, count) => {
        const repeated = `repeated ${count} times within ${REPEAT_WINDOW_MS / 1000} seconds`;
        const reason = last.reason === undefined ? repeated : `${repeated}: ${last.reason}`;
        summarize({ ...last, reason }, count);
      },
    });
  }

  /** False when the event is only counted. */
  admit(event: AuditEvent, nowMs: number): boolean {
    if (this.#limit === 0 || event.outcome !== "failure" || event.client === undefined) return true;
    const key = `${event.action} ${hostOf(event.client.address)}`;
    return this.#limiter.pass(key, nowMs, event) !== null;
  }

  /** Ends the windows whose time is over; all of them when `nowMs` is Infinity. */
  expire(nowMs: number): void {
    this.#limiter.expire(nowMs);
  }
}

/** Ports differ from connection to connection. */
function hostOf(address: string): string {
  const colon = address.lastIndexOf(":");
  return colon < 0 ? address : address.slice(0, colon);
}
