import { ValueType, type EntryRef } from "@ferrite/storage";
import { dumpsSketches, hasRedis88Payloads } from "../../replay/level-rules.ts";
import { payloadFooter } from "../../rdb/payload.ts";
import { ANY_REDIS } from "../../rdb/file-writer.ts";
import { ValueOutput } from "../../rdb/value-output.ts";
import { read } from "../builders.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findKeyToRead } from "../lookup.ts";
import { dumpSketch } from "../sketch/value-type.ts";
import { VALUE_TYPES } from "../value-types.ts";
import { READ_NS } from "../costs.ts";
import type { Estimate } from "../views/budget-view.ts";

/** The cost of collecting one idempotent ID of a stream. */
const DUMPED_ID_NS = 15_000;
const DUMPED_ID_BYTES = 512;

export const dump: ReadCommand = read("dump", "generic", {
  summary: "Serializes the value of a key for RESTORE",
  complexity: "O(1) to find the key and O(N*M) to pack it: N elements of M bytes on average",
  since: "2.6.0",
  syntax: "key",
  tips: ["nondeterministic_output"],
  cost: dumpCost,
  run(context) {
    const { keyspace, nowMs, reply } = context;
    const ref = findKeyToRead(context, 1);
    if (ref === 0 || hasNoFieldLeft(context, ref)) return reply.nullBulk();
    const { name, rdb } = VALUE_TYPES[keyspace.type(ref)];
    if (rdb === null && !dumpsSketches(context.featureLevel))
      return reply.error(`ERR DUMP can not pack a value of the type ${name}`);
    const output = new ValueOutput();
    const idempotentIdsAtMs = hasRedis88Payloads(context.featureLevel) ? nowMs : null;
    if (idempotentIdsAtMs !== null && keyspace.type(ref) === ValueType.Stream) {
      keyspace.streams.open(ref);
      const { ids } = keyspace.streams.idempotentIds.tracked(nowMs);
      context.budget?.require(ids * DUMPED_ID_NS, ids * DUMPED_ID_BYTES);
    }
    if (rdb === null) dumpSketch(keyspace, ref, output);
    else rdb.dump(keyspace, ref, output, { nowMs, target: ANY_REDIS, idempotentIdsAtMs });
    output.raw(payloadFooter(output.bytes));
    reply.bulk(output.bytes);
  },
});

function dumpCost(estimate: Estimate): void {
  const { elements, bytes } = estimate.size(1);
  estimate.work(elements * 500 + bytes * 3 * READ_NS);
  estimate.temporary(bytes * 2);
}

/**
 * Whether all fields of a hash have expired, although the leader has not removed the key yet. An empty hash could not
 * be restored.
 */
function hasNoFieldLeft(context: KeyContext, ref: EntryRef): boolean {
  const { keyspace, nowMs } = context;
  if (keyspace.type(ref) !== ValueType.Hash) return false;
  keyspace.hashes.open(ref, nowMs);
  return keyspace.hashes.length === 0;
}
