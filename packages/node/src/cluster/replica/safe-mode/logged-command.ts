/** Describes one command of a log entry, or removes it. */
import { EntryKind, type Entry } from "@ferrite/raft";
import { Argv } from "../../../engine/resp/argv.ts";
import {
  BatchKind,
  BatchReader,
  isSpill,
  NODE_ACTOR_ID,
  RECORD_HEADER_BYTES,
} from "../../../engine/state-machine/batch.ts";
import { commandStart, readCommandRecord } from "../../../engine/state-machine/command-record.ts";
import {
  encodeInternalWrite,
  InternalWrite,
} from "../../../engine/state-machine/internal-writes.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import { isTransaction } from "../../../engine/state-machine/transaction-record.ts";
import type { CommandPosition } from "./command-position.ts";
import type { WriteLookup } from "../../../engine/state-machine/write-client.ts";

const SKIPPED = encodeInternalWrite(InternalWrite.Skipped, []);

/** Describes a logged command and the writes after it. It omits the arguments, which may be secret. */
export interface LogRest {
  readonly place: CommandPosition;
  /** The command's name, or null for an internal write. */
  readonly name: string | null;
  /** The user's name as a byte string. Null for a node's own write or a deleted user. */
  readonly user: string | null;
  readonly sizeBytes: number;
  /** Unix ms. */
  readonly timeMs: number;
  /** The number of later client writes. A write that was resent counts twice. */
  readonly writesBehind: number;
  /** The time of the last of those writes, in Unix ms. */
  readonly lastTimeMs: number;
}

/** Replaces one record with a write that changes nothing. The other records and the session's sequence number stay. */
export function withoutCommand(entry: Entry, command: number): Entry {
  const reader = readerAt(entry, command);
  // A lagging member may still hold a different, uncommitted entry at this index.
  if (reader === null) return entry;
  const { buffer, recordStart, recordEnd } = reader;
  const data = Buffer.concat([
    buffer.subarray(0, recordStart),
    SKIPPED,
    buffer.subarray(recordEnd),
  ]);
  data.writeUInt32LE(SKIPPED.length, recordStart - RECORD_HEADER_BYTES);
  return { ...entry, data };
}

/** The machine has the ACL state at the command's position. Later writes are counted in `entries`. */
export function describeCommand(
  own: Entry,
  command: number,
  entries: readonly Entry[],
  { users, table }: Pick<StateMachine, "users" | "table">,
): LogRest {
  const place = { index: own.index, command };
  const reader = readerAt(own, command);
  if (reader === null) throw new RangeError(`entry ${own.index} has no command ${command}`);
  const first = {
    place,
    name: nameOf(reader, table),
    user: users.byId(reader.recordUserId)?.name ?? null,
    sizeBytes: reader.recordEnd - reader.recordStart,
    timeMs: reader.timeMs,
  };
  let writesBehind = countWrites(reader);
  let lastTimeMs = first.timeMs;
  for (const entry of entries) {
    if (entry.index <= place.index || !openCommands(reader, entry)) continue;
    const writes = countWrites(reader);
    writesBehind += writes;
    if (writes > 0) lastTimeMs = Math.max(lastTimeMs, reader.timeMs);
  }
  return { ...first, writesBehind, lastTimeMs };
}

function readerAt(entry: Entry, command: number): BatchReader | null {
  const reader = new BatchReader();
  // The first record of a `Spill` entry holds its parameters, and the others are keys.
  const isKey = command > 1 && entry.kind === EntryKind.Normal && isSpill(entry.data);
  if (!(isKey ? reader.open(entry.data) : openCommands(reader, entry)) || command < 1) return null;
  for (let left = command; left > 0; left -= 1) if (!reader.next()) return null;
  return reader;
}

/** False for an entry that a leader has made by itself. */
export function openCommands(reader: BatchReader, { kind, data }: Entry): boolean {
  return kind === EntryKind.Normal && reader.open(data) && reader.kind === BatchKind.Commands;
}

/** Counts the client writes among the reader's remaining records. */
function countWrites(reader: BatchReader): number {
  let writes = 0;
  while (reader.next()) if (reader.recordUserId !== NODE_ACTOR_ID) writes += 1;
  return writes;
}

function nameOf(
  { buffer, recordStart, recordEnd }: BatchReader,
  table: WriteLookup,
): string | null {
  if (isTransaction(buffer, recordStart, recordEnd)) return "exec";
  const argv = new Argv();
  const start = commandStart(buffer, recordStart, recordEnd);
  if (!readCommandRecord(buffer, start, recordEnd, argv)) return null;
  return table.resolve(argv)?.name ?? null;
}
