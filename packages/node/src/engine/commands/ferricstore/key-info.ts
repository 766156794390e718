import { ValueType } from "@ferrite/storage";
import { read, keyAt } from "../builders.ts";
import type { ReadCommand } from "../command.ts";
import { keyBytes } from "../key-bytes.ts";
import { findKeyUntouched } from "../lookup.ts";
import { typeName } from "../value-types.ts";
import { measuringCost } from "../generic/costs.ts";

/** FERRICSTORE.KEY_INFO key, and its alias KEYINFO */
function keyInfoCalled(name: string): ReadCommand {
  return read(name, "ferrite", {
    summary: "Returns the type, value size in bytes and TTL in milliseconds of a key",
    since: "1.0.0",
    flags: ["fast"],
    categories: ["keyspace"],
    keySpecs: [keyAt(1, "RO")],
    syntax: "key",
    cost: measuringCost(1),
    run(context) {
      const { keyspace, nowMs, reply } = context;
      const ref = findKeyUntouched(context, 1);
      const isThere = ref !== 0;
      const isString = isThere && keyspace.type(ref) === ValueType.String;
      const sizeBytes = isString ? keyspace.valueLength(ref) : isThere ? keyBytes(context, ref) : 0;
      const expireAtMs = isThere ? keyspace.expireAtMs(ref) : 0;
      const livesMs = expireAtMs === 0 ? -1 : Math.max(0, expireAtMs - nowMs);
      const isHot = isThere && !keyspace.cold.isCold(ref) && !keyspace.cold.pages.isMiddleCold(ref);
      const facts = [
        ["type", isThere ? typeName(keyspace.type(ref)) : "none"],
        ["value_size", String(sizeBytes)],
        ["ttl_ms", String(isThere ? livesMs : -2)],
        ["hot_cache_status", isHot ? "hot" : "cold"],
        // This field exists only for compatibility.
        ["last_write_shard", "0"],
      ].flat();
      reply.array(facts.length);
      for (const fact of facts) reply.bulkText(fact);
    },
  });
}

export const ferricstoreKeyInfo: ReadCommand = keyInfoCalled("ferricstore.key_info");
export const keyInfo: ReadCommand = keyInfoCalled("keyinfo");
