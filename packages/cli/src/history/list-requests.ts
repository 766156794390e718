/** Prints the requests of `ferrite history`. */
import type { PastRequest } from "@ferrite/node/backup";
import { keyOfId, toBytes } from "../import/keys.ts";
import { jsonBytes, keyText, wordText } from "../terminal/key-text.ts";
import { renderTable, type Column } from "../terminal/table.ts";
import { timeText } from "../terminal/time-option.ts";
import { idText, INCOMPLETE, keyFilter, readUndoId, type FilterFlags } from "./history-options.ts";
import { gapText, Replay, type ReplayedGroup, type Timeline } from "./timeline.ts";

export interface ListFlags extends FilterFlags {
  readonly values?: boolean;
  readonly limit: number;
}

/** A row names this many of its keys. `ferrite undo --dry-run` lists all. */
export const ROW_KEYS_MAX = 10;

/** What the output and messages say about a request. It does not keep the request's entry in memory. */
export interface RequestRow {
  readonly id: string;
  readonly timeMs: number;
  readonly user: string | null;
  readonly node: string | null;
  readonly command: string;
}

interface Row extends RequestRow {
  readonly keyCount: number;
  readonly keys: readonly (readonly [id: string, events: string])[];
  /** The number of keys with each event. */
  readonly events: ReadonlyMap<string, number>;
  readonly writes: readonly (readonly Buffer[])[] | undefined;
}

export function requestRow(
  request: PastRequest,
  group: ReplayedGroup,
  isSharded: boolean,
): RequestRow {
  const { index, number, timeMs, user, nodeId, importId } = request;
  const subject = readUndoId(importId)?.subject;
  const command =
    subject === undefined ? (importId === null ? request.command : "import") : `undo ${subject}`;
  const node =
    nodeId && (group.state.machine.members.get(nodeId)?.record.name ?? nodeId.slice(0, 8));
  const id = idText({ shardId: isSharded ? group.name.shardId : null, index, number });
  return { id, timeMs, user, node, command };
}

export function requestFields({ id, timeMs, user, node, command }: RequestRow): object {
  const [userName, commandName] = [user, command].map((text) => text && jsonBytes(toBytes(text)));
  return { request: id, time: timeText(timeMs), user: userName, node, command: commandName };
}

export function commandText({ command }: RequestRow): string {
  return command
    .split(" ")
    .map((word) => wordText(toBytes(word)))
    .join(" ");
}

/** A key by its ID, with its database unless that is 0. */
export function keyIdText(id: string): string {
  const { database, name } = keyOfId(id);
  return `${keyText(toBytes(name))}${database === 0 ? "" : ` in database ${database}`}`;
}

export function keyFields(id: string): object {
  const { database, name } = keyOfId(id);
  return { key: jsonBytes(toBytes(name)), database };
}

/** Whether `--since`, `--until` and `--by` select the request. */
export function requestFilter({
  since = -Infinity,
  until = Infinity,
  by,
}: FilterFlags): (request: PastRequest) => boolean {
  const user = by === undefined ? undefined : Buffer.from(by).toString("latin1");
  return (request) =>
    request.timeMs >= since && request.timeMs <= until && (user ?? request.user) === request.user;
}

/** Returns the exit status. @throws CliError, BackupError */
export async function listRequests(
  timeline: Timeline,
  key: string | undefined,
  flags: ListFlags,
): Promise<number> {
  const { world } = timeline;
  const { since = -Infinity, until = Infinity, limit } = flags;
  const isSelected = requestFilter(flags);
  let rows: Row[] = [];
  let total = 0;
  using replay = new Replay(timeline, {
    sinceMs: since,
    selects: keyFilter(flags, key === undefined ? undefined : Buffer.from(key)),
    onRequest(request, group) {
      if (!isSelected(request)) return;
      total++;
      rows.push(rowOf(request, requestRow(request, group, timeline.isSharded), flags));
      if (rows.length === 2 * limit) rows = rows.slice(limit);
    },
  });
  await replay.run(until);
  rows = rows.slice(-limit);
  const gaps = replay.gaps.filter((gap) => gap.untilMs >= since && gap.afterMs <= until);
  const [fromMs, toMs] = [Math.max(replay.startMs, since), Math.min(replay.endMs, until)];
  if (flags.json) {
    const time = (timeMs: number): string | null =>
      Number.isFinite(timeMs) ? timeText(timeMs) : null;
    const holes = gaps.map((gap) => ({
      shard_id: gap.shardId,
      since: time(gap.afterMs),
      until: time(gap.untilMs),
    }));
    const range = { since: time(fromMs), until: time(toMs), gaps: holes };
    world.print(JSON.stringify({ ...range, total, requests: rows.map(rowFields) }));
  } else {
    const [heading, ...lines] = renderTable(COLUMNS, rows, world.style);
    if (rows.length > 0) world.print(heading);
    for (const [at, line] of lines.entries()) {
      world.print(line);
      for (const words of rows[at].writes ?? [])
        world.print(`  ${words.map((word) => wordText(word, Infinity)).join(" ")}`);
    }
    const shown =
      total > rows.length ? `, of which the newest ${rows.length} are shown (--limit)` : "";
    const from = fromMs === -Infinity ? "the founding of the cluster" : timeText(fromMs);
    world.print(
      `${total === 1 ? "1 request" : `${total} requests`} from ${from} to ${timeText(toMs)}${shown}`,
    );
  }
  const beginsLate = replay.startMs >= since && replay.startMs > -Infinity;
  if (beginsLate && timeline.archive === null)
    world.complain(
      "ferrite: the nodes' logs reach no further back; --archive names the folder of an archive",
    );
  else if (beginsLate && flags.since !== undefined)
    world.complain("ferrite: the archive reaches no further back");
  for (const gap of gaps) world.complain(`ferrite: ${gapText(gap, timeline.isSharded)}`);
  const endsEarly = flags.offline === true && flags.until !== undefined && replay.endMs < until;
  return gaps.length > 0 || endsEarly || (beginsLate && flags.since !== undefined) ? INCOMPLETE : 0;
}

function rowOf({ changes, ...request }: PastRequest, row: RequestRow, { values }: ListFlags): Row {
  const events = new Map<string, number>();
  for (const names of changes.values()) {
    for (const name of names.split(" ")) events.set(name, (events.get(name) ?? 0) + 1);
  }
  const writes = values
    ? request.writes().map((words) => words.map((word) => Buffer.from(word)))
    : undefined;
  return {
    ...row,
    keyCount: changes.size,
    keys: changes.entries().take(ROW_KEYS_MAX).toArray(),
    events,
    writes,
  };
}

function rowFields(row: Row): object {
  return {
    ...requestFields(row),
    key_count: row.keyCount,
    events: Object.fromEntries(row.events),
    keys: row.keys.map(([id, events]) => ({ ...keyFields(id), events: events.split(" ") })),
    writes: row.writes?.map((words) => words.map(jsonBytes)),
  };
}

const COLUMNS: readonly Column<Row>[] = [
  { title: "REQUEST", cell: ({ id }) => id },
  { title: "TIME", cell: ({ timeMs }) => timeText(timeMs) },
  { title: "USER", cell: ({ user }) => user && wordText(toBytes(user)) },
  { title: "NODE", cell: ({ node }) => node },
  { title: "COMMAND", cell: commandText },
  { title: "KEYS", align: "right", cell: ({ keyCount }) => keyCount },
  {
    title: "CHANGE",
    cell: ({ keyCount, keys: [[id, names]], events }) =>
      keyCount === 1
        ? `${keyIdText(id)}: ${names}`
        : Array.from(events, ([name, count]) => `${count} ${name}`).join(", "),
  },
];
