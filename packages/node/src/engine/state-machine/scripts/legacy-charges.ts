/**
 * The interpreter steps that a script is charged after each command, in logs of release 0.1.0, which had no
 * request budgets (budget/). Their replay depends on these figures, so they never change and new commands are not added.
 */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import type { CommandSpec, KeyContext } from "../../commands/command.ts";
import { extractKeys } from "../../commands/registry/key-extraction.ts";
import { parseScanOptions } from "../../commands/arguments/scan-options.ts";
import { BYTES_PER_ELEMENT } from "../../commands/value-type-spec.ts";
import { VALUE_TYPES } from "../../commands/value-types.ts";
import { COPIED_BYTES_PER_STEP, effort } from "../../commands/effort.ts";

/** Steps per element for traversing a list. */
const WALKED = 4;
/** Steps per element for a comparison or lookup. */
const COMPARED = 64;
/** Steps per element for building a collection. */
const STORED = 256;
/** Steps for SWAPDB, which marks all keys as changed. */
const EXCHANGED = 2048;
/** Pairs of bytes that LCS compares in one step. */
const PAIRS_PER_STEP = 8;

const STEPS_PER_ELEMENT: ReadonlyMap<string, number> = new Map([
  ...["lindex", "linsert", "lpos", "lrem", "lset", "ltrim"].map(paying(WALKED)),
  ...["copy", "dump", "bitcount", "bitop", "bitpos", "setrange", "setbit"].map(paying(1)),
  ...["topk.add", "topk.incrby", "topk.query", "topk.count", "topk.list"].map(paying(1)),
  ...["cms.merge", "tdigest.merge", "tdigest.quantile", "tdigest.cdf"].map(paying(WALKED)),
  ...["tdigest.rank", "tdigest.revrank", "tdigest.byrank"].map(paying(WALKED)),
  ...["tdigest.byrevrank", "tdigest.trimmed_mean"].map(paying(WALKED)),
  ...["vsim", "vlinks"].map(paying(1)),
  ...["pfcount", "pfmerge", "keys", "flushdb", "randomkey"].map(paying(WALKED)),
  ...["sinter", "sintercard", "sdiff", "sunion", "sort_ro", "sort"].map(paying(COMPARED)),
  ...["zinter", "zintercard", "zdiff", "zunion"].map(paying(COMPARED)),
  ...["sinterstore", "sdiffstore", "sunionstore", "zrangestore"].map(paying(STORED)),
  ...["zinterstore", "zdiffstore", "zunionstore", "geosearchstore"].map(paying(STORED)),
]);

function paying<Price>(price: Price): (name: string) => readonly [string, Price] {
  return (name) => [name, price];
}

/** The number of arguments before the options of each scan command. */
const SCANS: ReadonlyMap<string, number> = new Map([
  ["scan", 2],
  ["hscan", 3],
  ["sscan", 3],
  ["zscan", 3],
]);

/** The steps to charge for a command that has just run. */
export function legacySteps(command: CommandSpec, context: KeyContext): number {
  const options = SCANS.get(command.name);
  if (options !== undefined) return WALKED * scannedBy(context, options);
  if (command.name === "swapdb") return EXCHANGED;
  const steps = STEPS_PER_ELEMENT.get(command.name);
  if (steps !== undefined) return steps * elementsOf(command, context);
  if (command.name !== "lcs") return 0;
  return sizes(command, context).reduce(
    (pairs, size) => pairs * size,
    BYTES_PER_ELEMENT ** 2 / PAIRS_PER_STEP,
  );
}

function scannedBy({ argv, keyspace, nowMs }: KeyContext, firstOption: number): number {
  const options = parseScanOptions({ argv }, firstOption, firstOption === 2 ? "type" : "noValues");
  if (typeof options === "string") return 0;
  if (firstOption === 2) return Math.min(options.count, keyspace.size);
  const ref = keyspace.find(argv.buffer, argv.starts[1], argv.ends[1], nowMs);
  if (ref === 0) return 0;
  if (keyspace.type(ref) !== ValueType.Hash) return Math.min(options.count, sizeOf(keyspace, ref));
  keyspace.hashes.open(ref, nowMs);
  return Math.min(options.count, keyspace.hashes.length);
}

function elementsOf(command: CommandSpec, context: KeyContext): number {
  const { keyspace } = context;
  if (command.name === "keys") return keyspace.size;
  // FLUSHDB and RANDOMKEY skip over the keys of other databases. With a single database, they stay free as in earlier versions.
  const size = keyspace.sizeOf(keyspace.database);
  if (command.name === "flushdb") return keyspace.size - size;
  if (command.name === "randomkey") return size === 0 ? 0 : Math.floor(keyspace.size / size) - 1;
  return sumOfKeys(command, context);
}

/** The size of each of the command's keys, or 0 if it is missing. */
function sizes(
  command: CommandSpec,
  { argv, keyspace, nowMs }: KeyContext,
  measure = sizeOf,
): readonly number[] {
  return (extractKeys(command, argv) ?? []).map(({ index }) => {
    const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], nowMs);
    return ref === 0 ? 0 : measure(keyspace, ref);
  });
}

function sizeOf(keyspace: KeyspaceApi, ref: EntryRef): number {
  return VALUE_TYPES[keyspace.type(ref)].sizeInScripts(keyspace, ref);
}

/** Each argument may become a stored element, although `unpack` produces it in one step. */
const ARGUMENT_WORK = 64;
/** The fixed cost of FLUSHDB or FLUSHALL. */
const FLUSH_WORK = 16_384;
/** Bytes that are hashed, compared or decoded in a step. */
const READ_BYTES_PER_STEP = 8;
/** Bytes allocated per step for pages, the nodes of the B-trees that hold large collections. */
const PAGE_BYTES_PER_STEP = 4;
/** The work of estimating the size of one consumer group. */
const GROUP_WORK = 64;

type Work = (command: CommandSpec, context: KeyContext) => number;

/** For commands that read the entire contents of their keys. */
const reading: Work = (command, context) =>
  sumOfKeys(command, context, (keyspace, ref) => keyspace.entryBytes(ref, true)) /
  READ_BYTES_PER_STEP;

/** For commands that copy the entries of their keys. Pages either stay in place or are charged when they are allocated. */
const copying: Work = (command, context) =>
  sumOfKeys(command, context, (keyspace, ref) => keyspace.valueLength(ref)) / COPIED_BYTES_PER_STEP;

/** RESTORE is charged per byte of its payload, because a single byte can encode a whole element. */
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
  ...["sinter", "sintercard", "sdiff", "sunion", "sort", "sort_ro"].map(paying(reading)),
  ...["zinter", "zintercard", "zdiff", "zunion"].map(paying(reading)),
  ...["sinterstore", "sdiffstore", "sunionstore"].map(paying(reading)),
  ...["zinterstore", "zdiffstore", "zunionstore"].map(paying(reading)),
  ...["copy", "rename", "renamenx"].map(paying(copying)),
  ...["restore", "restore-asking"].map(paying(restoring)),
  ...["memory|usage", "keyinfo", "ferricstore.key_info"].map(paying(measuring)),
  ...["flushall", "flushdb"].map(paying(() => FLUSH_WORK)),
]);

/** The work to charge for a command that has just run and has allocated `madePageBytes` of pages. */
export function legacyWork(
  command: CommandSpec,
  context: KeyContext,
  madePageBytes: number,
): number {
  const own = WORK.get(command.name)?.(command, context) ?? 0;
  const given = command.kind === "write" ? context.argv.count * ARGUMENT_WORK : 0;
  return Math.floor(effort.steps + own + given + madePageBytes / PAGE_BYTES_PER_STEP);
}

function sumOfKeys(command: CommandSpec, context: KeyContext, measure = sizeOf): number {
  return sizes(command, context, measure).reduce((sum, size) => sum + size, 0);
}
