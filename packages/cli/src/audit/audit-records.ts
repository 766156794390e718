/** Reads one node's audit log page by page, and parses, filters and formats its records. */
import { CliError, parseJson } from "../errors.ts";
import type { RespValue } from "../connection/resp-value.ts";
import type { NodeSession } from "../connection/node-session.ts";
import type { Style } from "../world.ts";
import { printable } from "../terminal/table.ts";
import { InvalidArgumentError } from "commander";
import { durationMs } from "../connection/connection-options.ts";

const EXACT_FIELDS = ["user", "category", "severity", "outcome", "command"] as const;
type ExactField = (typeof EXACT_FIELDS)[number];
/** `since` and `until` are RFC 3339 in UTC, like the timestamps of records. */
export type SearchFlags = {
  readonly [Name in ExactField | "action" | "client" | "text" | "since" | "until"]?: string;
};

/** A record must match all given filters. Names are compared exactly as recorded. */
export function recordFilter(flags: SearchFlags): (record: RecordView) => boolean {
  const { action, client, text, since, until } = flags;
  return (record) =>
    EXACT_FIELDS.every((name) => flags[name] === undefined || record[name] === flags[name]) &&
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

/** Returns a parser from RFC 3339 (`2026-01-02T03:04:05Z`), a date or an age (`30m`, `2h`, `7d`) to a record timestamp. */
export function moment(nowMs: () => number): (text: string) => string {
  return (text) => {
    const agoMs = durationMs(text);
    const time = agoMs === null ? parseDate(text) : nowMs() - agoMs;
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

type TextField =
  | "chain"
  | "timestamp"
  | "node"
  | "action"
  | "address"
  | "reason"
  | "before"
  | "after";
export interface RecordView extends Readonly<Record<TextField | ExactField, string>> {
  /** The JSON line as stored in the file. */
  readonly line: string;
  readonly sequence: number;
  /** All string values of the record in lower case, without the field names. */
  readonly texts: string;
}

/**
 * Parses and formats audit records. Parsing is defensive, because they come from another machine and possibly another version.
 * Returns null if the line is not a record.
 */
export function readRecord(line: string): RecordView | null {
  const fields = asObject(parseJson(line));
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
  const stacks = trails.map((trail) => trail.toReversed());
  for (;;) {
    const open = stacks.filter((stack) => stack.length > 0);
    if (open.length === 0) return merged;
    const first = open.reduce((a, b) => (b.at(-1)!.timestamp < a.at(-1)!.timestamp ? b : a));
    merged.push(first.pop()!);
  }
}

/** The newest records, oldest first. */
export async function readNewest(session: NodeSession, count: number): Promise<RecordView[]> {
  const newest = (await askRecords(session, "RECENT", count)).toReversed();
  if (newest.length === 0) return newest;
  // One reply may hold fewer than `count` records.
  const end = newest[0].sequence - 1;
  const earlier = readBetween(session, Math.max(0, end - (count - newest.length)), end);
  return [...(await Array.fromAsync(earlier)), ...newest];
}

/** The page of records after sequence number `after`; empty at the end of the log. */
function readPage(session: NodeSession, after: number, count?: number): Promise<RecordView[]> {
  return askRecords(session, "SINCE", after, ...(count === undefined ? [] : ["COUNT", count]));
}

/**
 * Whether the node has this record or has already deleted it. A node that restarts with an empty disk counts from 1
 * again.
 */
export async function hasRecord(
  session: NodeSession,
  { sequence, chain }: Pick<RecordView, "sequence" | "chain">,
): Promise<boolean> {
  const [found] = await readPage(session, sequence - 1, 1);
  return found !== undefined && (found.sequence > sequence || found.chain === chain);
}

/**
 * Yields the records from `since` (null: from the oldest) up to the one that is newest now. Without that bound, a busy
 * node could add records as fast as they are read.
 */
export async function* readFrom(
  session: NodeSession,
  since: string | null,
): AsyncGenerator<RecordView> {
  const [newest] = await readNewest(session, 1);
  const end = newest?.sequence ?? 0;
  yield* readBetween(session, since === null ? 0 : await sequenceBefore(session, since, end), end);
}

/** Yields the records with sequence numbers in (start, end]. */
async function* readBetween(
  session: NodeSession,
  start: number,
  end: number,
): AsyncGenerator<RecordView> {
  let after = start;
  while (after < end) {
    const page = await readPage(session, after);
    const last = page.at(-1);
    if (last === undefined) return;
    // A node that repeats a page would cause an endless loop.
    if (last.sequence <= after) throw notUnderstood(session.where);
    for (const record of page) if (record.sequence <= end) yield record;
    after = last.sequence;
  }
}

/**
 * Finds the sequence number before the first record at or after `since`, by binary search. If the node's clock was set
 * back, at most the records of that period are missed.
 */
async function sequenceBefore(session: NodeSession, since: string, end: number): Promise<number> {
  const [first] = await readPage(session, 0, 1);
  if (first === undefined) return 0;
  let low = first.sequence - 1;
  let high = end;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const [record] = await readPage(session, middle, 1);
    if (record === undefined || record.timestamp >= since) high = middle;
    else low = Math.max(middle + 1, record.sequence);
  }
  return low;
}

/** Sends a subcommand of FERRITE.AUDIT that replies with records. @throws CliError */
export async function askRecords(
  session: NodeSession,
  ...words: readonly (string | number)[]
): Promise<RecordView[]> {
  const { where } = session;
  const reply = await session.askOne("FERRITE.AUDIT", ...words.map(String));
  if (!Array.isArray(reply)) throw notUnderstood(where);
  return (reply as readonly RespValue[]).map((line) => {
    const record = typeof line === "string" ? readRecord(line) : null;
    if (record === null) throw notUnderstood(where);
    return record;
  });
}

function notUnderstood(where: string): CliError {
  return new CliError(
    "unreachable",
    `${where}: the FERRITE.AUDIT reply has a format that this version does not support`,
  );
}
