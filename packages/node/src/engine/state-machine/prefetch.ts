/** Finds keys in commands that are about to run, for the keyspace's `KeyPrefetcher`. A wrong guess only costs its time. */
import type { KeyPrefetcher } from "@ferrite/storage";
import { Argv } from "../resp/argv.ts";
import { BatchReader } from "./batch.ts";
import { commandStart, readCommand } from "./command-record.ts";
import { isTransaction, TRANSACTION_HEADER_BYTES } from "./transaction-record.ts";

type Prefetcher = Pick<KeyPrefetcher, "isOfUse" | "isFull" | "add" | "fetch">;

/** No more of a command is read twice. */
const COMMAND_BYTES_MAX = 2048;
const COMMANDS_MAX = 16;
/** Behind the script and the number of its keys. */
const SCRIPT_KEY = 3;

const argv = new Argv();
const ahead = new BatchReader();

/** For the requests that stand in `buffer[from, to)`, or the first of them. Returns where those end; `to` when there are no more. */
export function prefetchRequests(
  prefetcher: Prefetcher,
  buffer: Buffer,
  from: number,
  to: number,
): number {
  if (!prefetcher.isOfUse) return to;
  const end = addRequests(prefetcher, buffer, from, to);
  prefetcher.fetch();
  return end;
}

/** For the records that `reader` comes to next. Returns for how many it need not be asked again. */
export function prefetchRecords(prefetcher: Prefetcher, reader: BatchReader): number {
  if (!prefetcher.isOfUse) return reader.count;
  let count = 0;
  ahead.follow(reader);
  for (; count < COMMANDS_MAX && !prefetcher.isFull && ahead.next(); count++) {
    const { buffer, recordStart, recordEnd } = ahead;
    if (isTransaction(buffer, recordStart, recordEnd)) {
      addRequests(prefetcher, buffer, recordStart + TRANSACTION_HEADER_BYTES, recordEnd);
    } else addKeys(prefetcher, buffer, commandStart(buffer, recordStart, recordEnd), recordEnd);
  }
  prefetcher.fetch();
  return count;
}

/** Returns where those end that were taken; `to` when there are no more. */
function addRequests(prefetcher: Prefetcher, buffer: Buffer, from: number, to: number): number {
  let at = from;
  for (let left = COMMANDS_MAX; left > 0 && at < to && !prefetcher.isFull; left--) {
    const end = addKeys(prefetcher, buffer, at, to);
    at = end < 0 ? to : end;
  }
  return at;
}

/**
 * Nearly all commands have a key as their first argument; to ask the table of commands would take as long as is saved. Returns where
 * the command ends, or -1.
 */
function addKeys(prefetcher: Prefetcher, buffer: Buffer, start: number, end: number): number {
  const commandEnd = readCommand(buffer, start, Math.min(end, start + COMMAND_BYTES_MAX), argv);
  const { count, starts, ends } = argv;
  if (count < 2) return commandEnd;
  const first = argv.isWord(0, "EVALSHA") ? SCRIPT_KEY : 1;
  const last = argv.isWord(0, "MSET") ? count - 1 : Math.min(first, count - 1);
  for (let at = first; at <= last; at += 2) prefetcher.add(buffer, starts[at], ends[at]);
  return commandEnd;
}
