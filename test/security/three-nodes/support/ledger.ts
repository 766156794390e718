/**
 * Records the requests and replies of one user's clients. The test process's clock timestamps both the requests and the reply to a
 * revocation. No request sent after that reply may succeed.
 */

export type Sent = "login" | "read" | "write";

/** A revocation that forbids everything, or everything except logging in. */
export interface Ban {
  readonly what: string;
  readonly forbidsLogin: boolean;
}

export interface Command {
  readonly client: string;
  readonly sent: Sent;
  /** Time on the test process's monotonic clock. */
  readonly sentAtMs: number;
  /** The key of a write. */
  readonly key: string | null;
}

const VIOLATIONS_MAX = 20;

export class Ledger {
  /** Descriptions of forbidden requests that succeeded, over all rounds. */
  readonly violations: string[] = [];
  /** Counts of the error texts for requests sent after a revocation, over all rounds. */
  readonly refusals = new Map<string, number>();
  /** Keys of writes that were sent after a revocation and must not exist, with their send times, over all rounds. */
  readonly forbidden = new Map<string, string>();
  /** Keys of writes that were acknowledged in this round. */
  acknowledgedKeys: string[] = [];
  /** Commands that succeeded, over all rounds. */
  succeeded = 0;
  /** Requests that were sent after a revocation and refused, over all rounds. */
  refused = 0;
  /** Requests that were sent after a revocation and lost with their connection, over all rounds. */
  lost = 0;
  /** The send time of each client's latest successful command. */
  readonly #lastSuccesses = new Map<string, number>();
  #ban: (Ban & { readonly sinceMs: number; graceMs(client: string): number }) | null = null;

  /** Call on the reply to a revocation. No later request may succeed, except within `graceMs` on a partitioned node. */
  revoked(ban: Ban, graceMs: (client: string) => number = () => 0): void {
    this.#ban = { ...ban, sinceMs: performance.now(), graceMs };
  }

  /** Call before restoring the user's permissions, when no request is pending. */
  restored(): void {
    this.#ban = null;
    this.acknowledgedKeys = [];
  }

  /** The send time of the latest success of any client with this name prefix, or 0. */
  lastSuccessOf(prefix: string): number {
    const times = [...this.#lastSuccesses].filter(([client]) => client.startsWith(prefix));
    return Math.max(0, ...times.map(([, sentAtMs]) => sentAtMs));
  }

  wasSent({ client, sent, sentAtMs, key }: Command): void {
    const ban = this.#ban;
    if (key === null || ban === null || !this.#isForbidden(client, sent, sentAtMs)) return;
    this.forbidden.set(key, this.#when(sentAtMs, ban));
  }

  hasSucceeded({ client, sent, sentAtMs, key }: Command): void {
    this.succeeded++;
    this.#lastSuccesses.set(client, sentAtMs);
    if (key !== null) this.acknowledgedKeys.push(key);
    const ban = this.#ban;
    if (ban === null || !this.#isForbidden(client, sent, sentAtMs)) return;
    if (this.violations.length >= VIOLATIONS_MAX) return;
    const when = this.#when(sentAtMs, ban);
    this.violations.push(`a ${sent} of ${client} succeeded that was sent ${when}`);
  }

  /** Returns true if the request was forbidden, so that the refusal counts. */
  wasRefused({ client, sent, sentAtMs }: Command, errorText: string): boolean {
    if (!this.#isForbidden(client, sent, sentAtMs)) return false;
    this.refused++;
    const text = errorText.replaceAll(/\d+/g, "N");
    this.refusals.set(text, (this.refusals.get(text) ?? 0) + 1);
    return true;
  }

  wasLost({ client, sent, sentAtMs }: Command): void {
    if (this.#isForbidden(client, sent, sentAtMs)) this.lost++;
  }

  #when(sentAtMs: number, ban: { readonly what: string; readonly sinceMs: number }): string {
    return `${(sentAtMs - ban.sinceMs).toFixed(3)} ms after the OK to ${ban.what}`;
  }

  /** Whether a request sent at that time must fail. */
  #isForbidden(client: string, sent: Sent, sentAtMs: number): boolean {
    const ban = this.#ban;
    if (ban === null || (sent === "login" && !ban.forbidsLogin)) return false;
    return sentAtMs >= ban.sinceMs + ban.graceMs(client);
  }
}
