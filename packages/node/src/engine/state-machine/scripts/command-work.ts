/**
 * The work of a command beside its steps (`engine/lua/values/meter.ts`): what grows with the bytes of its keys, or with something that only the
 * command knows. The same on every node.
 */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import type { CommandSpec, KeyContext } from "../../commands/command.ts";
import { COPIED_BYTES_PER_STEP, effort } from "../../commands/effort.ts";
import { extractKeys } from "../../commands/registry/key-extraction.ts";

/** Each may be an element that is stored, and `unpack` gives it for one step. */
const ARGUMENT_WORK = 64;
/** To begin a keyspace anew. */
const FLUSH_WORK = 16_384;
/** Bytes that are hashed, compared or decoded in a step. */
const READ_BYTES_PER_STEP = 8;
/** Bytes of pages that are made in a step. */
const PAGE_BYTES_PER_STEP = 4;
/** To estimate the size of a consumer group. */
const GROUP_WORK = 64;

type Work = (command: CommandSpec, context: KeyContext) => number;

/** Goes through all that its keys hold. */
const reading: Work = (command, context) =>
  sumOfKeys(command, context, (keyspace, ref) => keyspace.entryBytes(ref, true)) /
  READ_BYTES_PER_STEP;

/** Copies what is in the entries of its keys; their pages stay where they are, or are counted as they are made. */
const copying: Work = (command, context) =>
  sumOfKeys(command, context, (keyspace, ref) => keyspace.valueLength(ref)) / COPIED_BYTES_PER_STEP;

/** A byte of a payload can be a whole element. */
const restoring: Work = (command, context) =>
  context.argv.length(3) * 4 + reading(command, context);

const measuring: Work = (command, context) =>
  GROUP_WORK *
  sumOfKeys(command, context, (keyspace, ref) => {
    if (keyspace.type(ref) !== ValueType.Stream) return 0;
    keyspace.streams.open(ref);
    return keyspace.streams.head.groups.count;
  });

const WORK: ReadonlyMap<string, Work> = new Map([
  ...["sinter", "sintercard", "sdiff", "sunion", "sort", "sort_ro"].map(doing(reading)),
  ...["zinter", "zintercard", "zdiff", "zunion"].map(doing(reading)),
  ...["sinterstore", "sdiffstore", "sunionstore"].map(doing(reading)),
  ...["zinterstore", "zdiffstore", "zunionstore"].map(doing(reading)),
  ...["copy", "rename", "renamenx"].map(doing(copying)),
  ...["restore", "restore-asking"].map(doing(restoring)),
  ...["memory|usage", "keyinfo", "ferricstore.key_info"].map(doing(measuring)),
  ...["flushall", "flushdb"].map(doing(() => FLUSH_WORK)),
]);

function doing(work: Work): (name: string) => readonly [string, Work] {
  return (name) => [name, work];
}

/** Of a command that has just run, and has made pages of so many bytes. */
export function workOf(command: CommandSpec, context: KeyContext, madePageBytes: number): number {
  const own = WORK.get(command.name)?.(command, context) ?? 0;
  const given = command.kind === "write" ? context.argv.count * ARGUMENT_WORK : 0;
  return Math.floor(effort.steps + own + given + madePageBytes / PAGE_BYTES_PER_STEP);
}

function sumOfKeys(
  command: CommandSpec,
  { argv, keyspace, nowMs }: KeyContext,
  measure: (keyspace: KeyspaceApi, ref: EntryRef) => number,
): number {
  let sum = 0;
  for (const { index } of extractKeys(command, argv) ?? []) {
    const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], nowMs);
    if (ref !== 0) sum += measure(keyspace, ref);
  }
  return sum;
}
