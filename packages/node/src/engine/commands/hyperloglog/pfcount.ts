import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findStringToRead } from "../string/value.ts";
import { estimateFrom } from "./estimate.ts";
import { CORRUPTED, REGISTERS } from "./layout.ts";
import {
  countRegisters,
  keptEstimate,
  mergeRegisters,
  NOT_A_HYPERLOGLOG,
  requireHyperLogLog,
} from "./value.ts";
import { registersCost } from "../costs.ts";

/** Six bits have so many values. */
const REGISTER_VALUES = 64;

/** PFCOUNT key [key ...] */
export const pfcount: ReadCommand = {
  kind: "read",
  name: "pfcount",
  summary: "Returns the estimated cardinality of the union of HyperLogLogs",
  differs: "does not cache the estimate in the value, because reads never modify data",
  complexity: "O(1) for one key; O(N) for N keys, with a much larger constant",
  since: "2.8.9",
  group: "hyperloglog",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  mayReplicate: true,
  categories: ["read", "hyperloglog", "slow"],
  keySpecs: [
    {
      flags: ["RW", "access"],
      notes: "Reads, and may write: the estimate is kept inside the value",
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: -1, keyStep: 1, limit: 0 },
    },
  ],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] }],
  cost: registersCost,
  run: runPfcount,
};

function runPfcount(context: KeyContext): void {
  if (context.argv.count === 2) countOne(context);
  else countUnion(context);
}

/**
 * Redis writes the estimate into the value here. A read changes nothing in Ferrite, so it is made anew until the value comes
 * with one.
 */
function countOne(context: KeyContext): void {
  const { reply } = context;
  const ref = requireHyperLogLog(context, findStringToRead(context, 1));
  if (ref === NOT_A_HYPERLOGLOG) return;
  if (ref === 0) {
    reply.integer(0);
    return;
  }
  const kept = keptEstimate(context, ref);
  if (kept !== null) {
    reply.integer(kept);
    return;
  }
  const histogram = new Int32Array(REGISTER_VALUES);
  if (countRegisters(context, ref, histogram)) reply.integer(estimateFrom(histogram));
  else reply.error(CORRUPTED);
}

function countUnion(context: KeyContext): void {
  const { argv, reply } = context;
  const highest = new Uint8Array(REGISTERS);
  for (let index = 1; index < argv.count; index++) {
    const ref = requireHyperLogLog(context, findStringToRead(context, index));
    if (ref === NOT_A_HYPERLOGLOG) return;
    if (ref !== 0 && !mergeRegisters(context, ref, highest)) {
      reply.error(CORRUPTED);
      return;
    }
  }
  const histogram = new Int32Array(REGISTER_VALUES);
  for (let index = 0; index < REGISTERS; index++) histogram[highest[index]]++;
  reply.integer(estimateFrom(histogram));
}
