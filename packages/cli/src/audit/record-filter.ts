/** The filters of `ferrite audit search`. */
import { InvalidArgumentError } from "commander";
import type { RecordView } from "./record-view.ts";

export interface SearchFlags {
  readonly user?: string;
  readonly action?: string;
  readonly category?: string;
  readonly severity?: string;
  readonly outcome?: string;
  readonly command?: string;
  readonly client?: string;
  readonly text?: string;
  /** RFC 3339 in UTC, like the timestamps of records. */
  readonly since?: string;
  readonly until?: string;
}

/** A record must match all given filters. Names are compared exactly as recorded. */
export function recordFilter(flags: SearchFlags): (record: RecordView) => boolean {
  const exact = ["user", "category", "severity", "outcome", "command"] as const;
  const { action, client, text, since, until } = flags;
  return (record) =>
    exact.every((name) => flags[name] === undefined || record[name] === flags[name]) &&
    (action === undefined || fits(record.action, action)) &&
    (client === undefined || record.address.startsWith(client)) &&
    (text === undefined || record.texts.includes(text.toLowerCase())) &&
    (since === undefined || record.timestamp >= since) &&
    (until === undefined || record.timestamp < until);
}

/** A trailing `*` matches any suffix, as in `acl.*`. */
function fits(action: string, wanted: string): boolean {
  return wanted.endsWith("*") ? action.startsWith(wanted.slice(0, -1)) : action === wanted;
}

const UNITS_MS: Readonly<Record<string, number>> = {
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/** Returns a parser from RFC 3339 (`2026-01-02T03:04:05Z`), a date or an age (`30m`, `2h`, `7d`) to a record timestamp. */
export function moment(nowMs: () => number): (text: string) => string {
  return (text) => {
    const ago = /^(\d{1,9})([smhd])$/.exec(text);
    const time =
      ago === null ? parseDate(text) : nowMs() - Number(ago[1]) * UNITS_MS[ago[2] ?? "s"];
    // Rejects NaN and values outside the range of `Date`.
    if (!(Math.abs(time) <= 8.64e15)) {
      throw new InvalidArgumentError(
        "It must be a time like 2026-01-02T03:04:05Z, a date like 2026-01-02, or an age like 2h.",
      );
    }
    // Pad to the precision of records, because timestamps are compared as text.
    return new Date(time).toISOString().replace("Z", "000000Z");
  };
}

/** Requires a time zone, because a local time would mean a different instant on each machine. */
function parseDate(text: string): number {
  const isDay = /^\d{4}-\d{2}-\d{2}$/.test(text);
  const isTime = /^\d{4}-\d{2}-\d{2}[T ][\d:.]+(Z|[+-]\d{2}:\d{2})$/i.test(text);
  return isDay || isTime ? Date.parse(text) : Number.NaN;
}
