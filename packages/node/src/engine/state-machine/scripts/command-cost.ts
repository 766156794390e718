/**
 * What commands do that their answers do not show, in steps of the engine: some 15 ns each. Equal keys cost the same on every node, however
 * they are stored there.
 */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import type { CommandSpec, KeyContext } from "../../commands/command.ts";
import { extractKeys } from "../../commands/registry/key-extraction.ts";
import { parseScanOptions } from "../../commands/arguments/scan-options.ts";
import { BYTES_PER_ELEMENT } from "../../commands/value-type-spec.ts";
import { VALUE_TYPES } from "../../commands/value-types.ts";
import { CORRECTIONS_LEVEL } from "../../feature-level.ts";

/** Walks along a list. */
const WALKED = 4;
/** Compares, or looks up, each element. */
const COMPARED = 64;
/** Makes a collection. */
const STORED = 256;
/** Marks all keys as changed. */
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

function paying(steps: number): (name: string) => readonly [string, number] {
  return (name) => [name, steps];
}

/** How many words each has before its options. */
const SCANS: ReadonlyMap<string, number> = new Map([
  ["scan", 2],
  ["hscan", 3],
  ["sscan", 3],
  ["zscan", 3],
]);

/** What a command of a script runs in. */
export interface PaidContext extends KeyContext {
  readonly featureLevel: number;
}

/** Of a command that has run. */
export function costOf(command: CommandSpec, context: PaidContext): number {
  const options = SCANS.get(command.name);
  if (options !== undefined) {
    // On lower levels scripts have run that paid nothing.
    return context.featureLevel < CORRECTIONS_LEVEL ? 0 : WALKED * scannedBy(context, options);
  }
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
  const options = parseScanOptions(argv, firstOption, firstOption === 2 ? "type" : "noValues");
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
  // They pass the keys of other databases. Where there are none they cost what they did before there were databases.
  const size = keyspace.sizeOf(keyspace.database);
  if (command.name === "flushdb") return keyspace.size - size;
  if (command.name === "randomkey") return size === 0 ? 0 : Math.floor(keyspace.size / size) - 1;
  return sizes(command, context).reduce((sum, size) => sum + size, 0);
}

function sizes(command: CommandSpec, { argv, keyspace, nowMs }: KeyContext): readonly number[] {
  return (extractKeys(command, argv) ?? []).map(({ index }) => {
    const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], nowMs);
    return ref === 0 ? 0 : sizeOf(keyspace, ref);
  });
}

function sizeOf(keyspace: KeyspaceApi, ref: EntryRef): number {
  return VALUE_TYPES[keyspace.type(ref)].sizeInScripts(keyspace, ref);
}
