import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import type { EntryRef } from "@ferrite/storage";
import { INVALID_CURSOR, parseCursor, parseScanOptions } from "../arguments/scan-options.ts";
import { typeName } from "../value-types.ts";
import { entryMatches, isHidden, replyKeys } from "./key-list.ts";
import { scanCost } from "./costs.ts";

/** SCAN cursor [MATCH pattern] [COUNT count] [TYPE type] */
export const scan: ReadCommand = {
  kind: "read",
  name: "scan",
  summary: "Iterates over keys with a cursor",
  differs:
    "patterns longer than 4,096 bytes are rejected, because matching time grows with pattern " +
    "length",
  complexity: "O(1) per call, O(N) for all keys",
  since: "2.8.0",
  group: "generic",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly"],
  categories: ["keyspace", "read", "slow"],
  keySpecs: [],
  arguments: [
    { name: "cursor", type: "integer" },
    { name: "pattern", type: "pattern", token: "MATCH", flags: ["optional"] },
    { name: "count", type: "integer", token: "COUNT", flags: ["optional"] },
    { name: "type", type: "string", token: "TYPE", since: "6.0.0", flags: ["optional"] },
  ],
  history: [["6.0.0", "Added the `TYPE` option."]],
  tips: ["nondeterministic_output", "request_policy:special"],
  cost: scanCost,
  run: runScan,
};

function runScan(context: KeyContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const cursor = parseCursor(argv.latin1(1));
  if (cursor === null) {
    reply.error(INVALID_CURSOR);
    return;
  }
  const options = parseScanOptions(argv, 2, "type");
  if (typeof options === "string") {
    reply.error(options);
    return;
  }
  const { count, glob, type } = options;
  const found: EntryRef[] = [];
  const next = keyspace.scan(cursor, count, nowMs, (ref) => {
    if (isHidden(context, ref)) return;
    if (glob !== null && !entryMatches(context, ref, glob)) return;
    if (type !== null && typeName(keyspace.type(ref)).toLowerCase() !== type) return;
    found.push(ref);
  });
  reply.array(2);
  reply.bulkText(next.toString());
  replyKeys(context, found);
}
