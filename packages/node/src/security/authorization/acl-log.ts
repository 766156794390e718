/** ACL LOG: recent denials on this node, kept in memory only. */
import type { AclLogReason } from "../../engine/commands/denial.ts";

/** One entry of ACL LOG. As in Redis, equal denials within a minute share an entry with a count. */
export interface AclLogEntry {
  readonly id: number;
  readonly count: number;
  readonly reason: AclLogReason;
  readonly context: "toplevel" | "multi" | "lua" | "module";
  /** The command, key or channel, or "auth" for a failed authentication. A byte string of limited length. */
  readonly object: string;
  readonly username: string;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  /** The client's CLIENT LIST line at the time of the denial. */
  readonly clientInfo: string;
}

/** How many of the newest entries are compared with a new one, as in Redis. */
const GROUPED_ENTRIES_MAX = 10;
/** Equal denials further apart than this get separate entries, as in Redis. */
const GROUPED_WITHIN_MS = 60_000;
/** Limits each text field of an entry (object, user name, client), which could otherwise be as large as a request. */
export const ACL_LOG_TEXT_BYTES_MAX = 512;

/** `context` defaults to "toplevel". */
export type Denial = Pick<AclLogEntry, "reason" | "object" | "username" | "clientInfo"> &
  Partial<Pick<AclLogEntry, "context">>;

/**
 * Lists entries newest first. A denial that matches a recent entry (same reason, context, object and user, within a minute)
 * increments that entry's count, replaces its client and moves it to the front. Texts are truncated to ACL_LOG_TEXT_BYTES_MAX
 * before the comparison, which also bounds memory at three such texts per entry.
 */
export class AclLog {
  /** Returns `acllog-max-len`. It is not cached, because CONFIG SET may change it. */
  readonly #lengthMax: () => number;
  /** Stored newest last, so that adding and moving entries only touch the end of the array. */
  readonly #entries: AclLogEntry[] = [];
  #nextId = 0;

  constructor(lengthMax: () => number) {
    this.#lengthMax = lengthMax;
  }

  /** Newest first. */
  entries(): readonly AclLogEntry[] {
    return this.#entries.toReversed();
  }

  add(denial: Denial, nowMs: number): void {
    const object = capped(denial.object);
    const username = capped(denial.username);
    const clientInfo = capped(denial.clientInfo);
    const at = this.#findEqual({ ...denial, object, username }, nowMs);
    if (at >= 0) {
      const [entry] = this.#entries.splice(at, 1);
      this.#entries.push({ ...entry, count: entry.count + 1, updatedAtMs: nowMs, clientInfo });
      return;
    }
    this.#entries.push({
      id: this.#nextId++,
      count: 1,
      reason: denial.reason,
      context: denial.context ?? "toplevel",
      object,
      username,
      createdAtMs: nowMs,
      updatedAtMs: nowMs,
      clientInfo,
    });
    const surplus = this.#entries.length - Math.max(0, this.#lengthMax());
    if (surplus > 0) this.#entries.splice(0, surplus);
  }

  reset(): void {
    this.#entries.length = 0;
  }

  #findEqual(denial: Denial, nowMs: number): number {
    const oldest = Math.max(0, this.#entries.length - GROUPED_ENTRIES_MAX);
    for (let at = this.#entries.length - 1; at >= oldest; at--) {
      if (isEqual(this.#entries[at], denial, nowMs)) return at;
    }
    return -1;
  }
}

function isEqual(entry: AclLogEntry, denial: Denial, nowMs: number): boolean {
  return (
    entry.reason === denial.reason &&
    entry.context === (denial.context ?? "toplevel") &&
    entry.object === denial.object &&
    entry.username === denial.username &&
    nowMs - entry.updatedAtMs <= GROUPED_WITHIN_MS
  );
}

/** Truncates a byte string. It makes a copy, because a slice would keep the whole original string in memory. */
function capped(text: string): string {
  if (text.length <= ACL_LOG_TEXT_BYTES_MAX) return text;
  return Buffer.from(text.slice(0, ACL_LOG_TEXT_BYTES_MAX), "latin1").toString("latin1");
}
