import { Glob, GLOB_BYTES_MAX, PATTERN_TOO_LONG } from "@ferrite/acl";
import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import type { EntryRef } from "@ferrite/storage";
import { entryMatches, isHidden, replyKeys } from "./key-list.ts";
import { WALK_NS } from "../costs.ts";
import { keysCost } from "./costs.ts";

/** KEYS pattern */
export const keys: ReadCommand = {
  kind: "read",
  name: "keys",
  summary: "Lists the keys that match a pattern",
  differs:
    "patterns longer than 4,096 bytes are rejected, because matching time grows with pattern " +
    "length",
  complexity:
    "O(N) where N is the number of keys of the database, for names and patterns of bounded " +
    "length",
  since: "1.0.0",
  group: "generic",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly"],
  categories: ["keyspace", "read", "slow", "dangerous"],
  keySpecs: [],
  arguments: [{ name: "pattern", type: "pattern" }],
  tips: ["request_policy:all_shards", "nondeterministic_output_order"],
  cost: keysCost,
  run: runKeys,
};

/** For each key in the list of matches, with the garbage of its growth. */
const FOUND_BYTES = 16;

function runKeys(context: KeyContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  if (argv.length(1) > GLOB_BYTES_MAX) {
    reply.error(PATTERN_TOO_LONG);
    return;
  }
  const glob = new Glob(argv.bytes(1));
  const found: EntryRef[] = [];
  keyspace.forEach(nowMs, (ref) => {
    if (isHidden(context, ref)) return;
    if (!glob.matchesAll && !entryMatches(context, ref, glob)) return;
    context.budget?.require(WALK_NS, FOUND_BYTES);
    found.push(ref);
  });
  replyKeys(context, found);
}
