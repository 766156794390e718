/** The log from one of its commands on: what that is, and the log without it. */
import { EntryKind, type Entry, type Index } from "@ferrite/raft";
import { createCommandTable } from "../../engine/commands/all-commands.ts";
import { Argv } from "../../engine/resp/argv.ts";
import {
  BatchKind,
  BatchReader,
  NODE_ACTOR_ID,
  withFirstRecords,
} from "../../engine/state-machine/batch.ts";
import { commandStart, readCommandRecord } from "../../engine/state-machine/command-record.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { isTransaction } from "../../engine/state-machine/transaction-record.ts";
import { BackupError } from "./errors.ts";

/** An entry holds the commands that one node has gathered. */
export interface LogPlace {
  readonly index: Index;
  /** From 1. */
  readonly command: number;
}

/** Has no argument of any command: they may be secret. */
export interface LogRest {
  readonly place: LogPlace;
  /** Of the command at that place; null for a change of users, members or settings. */
  readonly name: string | null;
  /** Who gave it, a byte for each character; null for a node itself, and for a user that is gone. */
  readonly user: string | null;
  readonly sizeBytes: number;
  /** Unix ms. */
  readonly timeMs: number;
  /** Of clients. One that a node has sent twice counts twice. */
  readonly writesBehind: number;
  /** Unix ms of the last of all these. */
  readonly lastTimeMs: number;
}

/** @throws BackupError NO_PLACE */
export function entriesBefore(entries: readonly Entry[], place: LogPlace): readonly Entry[] {
  const entry = entryAt(entries, place);
  const before = entries.filter(({ index }) => index < place.index);
  if (place.command === 1) return before;
  return [...before, { ...entry, data: withFirstRecords(entry.data, place.command - 1) }];
}

/** `users` as they are at that place. @throws BackupError NO_PLACE */
export function restOfLog(
  entries: readonly Entry[],
  place: LogPlace,
  users: StateMachine["users"],
): LogRest {
  const reader = new BatchReader();
  openCommands(reader, entryAt(entries, place));
  for (let left = place.command; left > 0; left -= 1) reader.next();
  const first = {
    place,
    name: nameOf(reader),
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

function entryAt(entries: readonly Entry[], { index, command }: LogPlace): Entry {
  const entry = entries.find((each) => each.index === index);
  if (entry === undefined) {
    const held =
      entries.length === 0
        ? "no entries"
        : `entries ${entries[0].index} to ${entries.at(-1)!.index}`;
    throw new BackupError(
      "NO_PLACE",
      `after its snapshot, this data directory has ${held}, not ${index}`,
    );
  }
  const reader = new BatchReader();
  const count = openCommands(reader, entry) ? reader.count : 0;
  if (command <= count) return entry;
  throw new BackupError("NO_PLACE", `entry ${index} has no command ${command}: it has ${count}`);
}

/** False for an entry that a leader has made by itself. */
export function openCommands(reader: BatchReader, { kind, data }: Entry): boolean {
  return kind === EntryKind.Normal && reader.open(data) && reader.kind === BatchKind.Commands;
}

/** Of the records that are still to be read. */
function countWrites(reader: BatchReader): number {
  let writes = 0;
  while (reader.next()) if (reader.recordUserId !== NODE_ACTOR_ID) writes += 1;
  return writes;
}

function nameOf({ buffer, recordStart, recordEnd }: BatchReader): string | null {
  if (isTransaction(buffer, recordStart, recordEnd)) return "exec";
  const argv = new Argv();
  const start = commandStart(buffer, recordStart, recordEnd);
  if (!readCommandRecord(buffer, start, recordEnd, argv)) return null;
  return createCommandTable().resolve(argv)?.name ?? null;
}
