/**
 * Remembers the readers of the audit log, so that only their first read is recorded. If every read were recorded, a client that
 * follows the log would keep reading records of its own reads.
 */
import { hostOf } from "../authentication/client-endpoints.ts";
import type { AuditClient } from "./audit-trail.ts";
import { READERS_MAX } from "./limits.ts";

export class Readers {
  readonly #known = new Set<string>();

  /** Whether this is the first read by this connection and user. The oldest readers are forgotten when the set is full. */
  isNew({ id, user, name, address }: AuditClient): boolean {
    // HTTP may use a new connection for each page, so its readers are identified by token name and host.
    const who = id === 0 ? `${name} ${hostOf(address)}` : id;
    const key = `${who} ${user ?? ""}`;
    if (this.#known.has(key)) return false;
    if (this.#known.size >= READERS_MAX) this.#known.delete(this.#known.values().next().value!);
    this.#known.add(key);
    return true;
  }
}
