/**
 * Prevents a password guesser, a bulk job or a client that connects for each request from flooding the audit log. In each window, the
 * first few equal events from an address are recorded individually. The rest are counted and summarized in one record when the window ends.
 */
import { LogLimiter } from "../../platform/logging/log-limiter.ts";
import type { AuditClient, AuditEvent } from "./audit-trail.ts";
import { REPEAT_KEYS_MAX, REPEAT_WINDOW_MS } from "./limits.ts";
import { hostOf } from "../authentication/client-endpoints.ts";

/** Data commands that Redis puts in @dangerous. Applications and imports run them thousands of times per second. */
const DATA_COMMANDS: ReadonlySet<string | undefined> = new Set([
  "keys",
  "restore",
  "sort",
  "sort_ro",
]);

/** Receives a summary event and the number of events that it represents. */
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
    const key = this.#limit === 0 ? null : repeatKey(event);
    return key === null || this.#limiter.pass(key, nowMs, event) !== null;
  }

  /** Closes expired windows, or all windows if `nowMs` is Infinity. */
  expire(nowMs: number): void {
    this.#limiter.expire(nowMs);
  }
}

/** Events with equal keys are repeats. Returns null for an event that is always recorded. */
function repeatKey(event: AuditEvent): string | null {
  const { action, outcome, command, client } = event;
  if (client === undefined) return null;
  if (outcome === "failure") return `${action} ${hostOf(client.address)}`;
  if (action === "auth.accepted") return loginKey(event, client);
  if (action !== "command.dangerous" || !DATA_COMMANDS.has(command)) return null;
  const { address, database, certificateFingerprint, user } = client;
  return `${command} ${hostOf(address)} ${database} ${certificateFingerprint} ${user}`;
}

/** A summary must still say who has logged in, how and from where. */
function loginKey({ user, method }: AuditEvent, client: AuditClient): string {
  // For a token, the client's name is that of the token. Other clients choose their names, often one for each connection.
  const token = method === "token" ? client.name : "";
  const { address, isTls, certificateFingerprint } = client;
  return `login ${hostOf(address)} ${method} ${isTls} ${certificateFingerprint} ${user} ${token}`;
}
