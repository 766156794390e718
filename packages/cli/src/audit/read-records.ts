/** Reads one node's audit log page by page. */
import { CliError } from "../errors.ts";
import type { RespValue } from "../connection/resp-value.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { readRecord, type RecordView } from "./record-view.ts";

/** The newest records, oldest first. */
export async function readNewest(session: NodeSession, count: number): Promise<RecordView[]> {
  const reply = await session.askOne("FERRITE.AUDIT", "RECENT", String(count));
  const newest = toRecords(reply, session.where).toReversed();
  if (newest.length === 0) return newest;
  // One reply may hold fewer than `count` records.
  const end = newest[0].sequence - 1;
  const earlier = readBetween(session, Math.max(0, end - (count - newest.length)), end);
  return [...(await Array.fromAsync(earlier)), ...newest];
}

/** The page of records after sequence number `after`; empty at the end of the log. */
export async function readPage(
  session: NodeSession,
  after: number,
  count?: number,
): Promise<RecordView[]> {
  const limit = count === undefined ? [] : ["COUNT", String(count)];
  const reply = await session.askOne("FERRITE.AUDIT", "SINCE", String(after), ...limit);
  return toRecords(reply, session.where);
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

/** Waits for records after `after`. Returns none on timeout. */
export async function readFollowing(
  session: NodeSession,
  after: number,
  timeoutMs: number,
): Promise<RecordView[]> {
  const reply = await session.askOne("FERRITE.AUDIT", "FOLLOW", String(after), String(timeoutMs));
  return toRecords(reply, session.where);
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

function toRecords(reply: RespValue, where: string): RecordView[] {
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
