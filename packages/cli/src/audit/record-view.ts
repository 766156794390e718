/**
 * Parses and formats audit records. Parsing is defensive, because they come from another machine and possibly another
 * version.
 */
import type { Style } from "../world.ts";
import { printable } from "../terminal/table.ts";
import { InvalidArgumentError } from "commander";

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
    (action === undefined || matchesAction(record.action, action)) &&
    (client === undefined || record.address.startsWith(client)) &&
    (text === undefined || record.texts.includes(text.toLowerCase())) &&
    (since === undefined || record.timestamp >= since) &&
    (until === undefined || record.timestamp < until);
}

/** A trailing `*` matches any suffix, as in `acl.*`. */
function matchesAction(action: string, wanted: string): boolean {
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

export interface RecordView {
  /** The JSON line as stored in the file. */
  readonly line: string;
  readonly sequence: number;
  readonly chain: string;
  readonly timestamp: string;
  readonly node: string;
  readonly category: string;
  readonly severity: string;
  readonly action: string;
  readonly outcome: string;
  readonly user: string;
  readonly address: string;
  readonly command: string;
  readonly reason: string;
  readonly before: string;
  readonly after: string;
  /** All string values of the record in lower case, without the field names. */
  readonly texts: string;
}

/** Returns null if the line is not a record. */
export function readRecord(line: string): RecordView | null {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    return null;
  }
  const fields = asObject(value);
  const { seq } = fields;
  if (!Number.isSafeInteger(seq)) return null;
  return {
    line,
    sequence: seq as number,
    chain: asText(fields["chain"]),
    timestamp: asText(fields["ts"]),
    node: asText(asObject(fields["node"])["name"]),
    category: asText(fields["category"]),
    severity: asText(fields["severity"]),
    action: asText(fields["action"]),
    outcome: asText(fields["outcome"]),
    user: asText(fields["user"]),
    address: asText(asObject(fields["client"])["addr"]),
    command: asText(fields["command"]),
    reason: asText(fields["reason"]),
    before: asText(fields["before"]),
    after: asText(fields["after"]),
    texts: textsOf(fields).join("\n").toLowerCase(),
  };
}

function textsOf(value: unknown): string[] {
  if (typeof value === "string") return [value];
  if (typeof value !== "object" || value === null) return [];
  return Object.values(value).flatMap(textsOf);
}

function asObject(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : {};
}

function asText(value: unknown): string {
  return typeof value === "string" ? value : "";
}

/** Formats a record as one line, without terminal control characters from the record. */
export function recordText(record: RecordView, style: Style): string {
  const time = record.timestamp.replace("T", " ").slice(0, 23);
  const facts = [
    ["user", record.user],
    ["from", record.address],
    ["command", record.command],
    ["before", record.before],
    ["after", record.after],
  ].flatMap(([name, value]) => (value === "" ? [] : [`${name}=${quoted(value ?? "")}`]));
  const reason = record.reason === "" ? [] : [`(${record.reason})`];
  const failed = record.outcome === "failure";
  const action = printable(record.action);
  const words = [
    style.dim(printable(`${time} ${record.node}`)),
    failed || record.severity === "alert" ? style.bad(action) : style.bold(action),
    printable([...facts, ...reason].join(" ")),
  ];
  return words.join("  ").trimEnd();
}

function quoted(text: string): string {
  return /^[^\s"=]+$/.test(text) ? text : JSON.stringify(text);
}

/** Merges by timestamp. The records of one node keep their order even if its clock was set back. */
export function mergeByTime(trails: readonly (readonly RecordView[])[]): RecordView[] {
  const merged: RecordView[] = [];
  const next = trails.map(() => 0);
  for (;;) {
    let first = -1;
    for (const [at, trail] of trails.entries()) {
      const record = trail[next[at] ?? 0];
      if (record === undefined) continue;
      const best = first < 0 ? undefined : trails[first]?.[next[first] ?? 0];
      if (best === undefined || record.timestamp < best.timestamp) first = at;
    }
    if (first < 0) return merged;
    merged.push(trails[first][next[first]]);
    next[first]++;
  }
}
