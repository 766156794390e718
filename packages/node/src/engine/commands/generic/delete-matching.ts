/** FERRITE.DELETE, with which an application clears its own keys in a cluster that it shares with others. */
import { Glob, GLOB_BYTES_MAX, PATTERN_TOO_LONG } from "@ferrite/acl";
import { LEVEL_0_5 } from "../../feature-level.ts";
import { byteString } from "../../resp/byte-strings.ts";
import { write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { READ_NS, SEEK_NS } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { keysCost } from "./costs.ts";
import { keyMatcher } from "./key-matcher.ts";

/** The memory per key in the list of keys to delete, besides its name. */
const LISTED_BYTES = 64;
const NEEDS_FLUSH =
  "NOPERM this user may write every key, so deleting all of them needs the permission for FLUSHDB";
const SLOT_PAUSED = "TRYAGAIN some of the keys are moving to another shard; none was deleted";

export const ferriteDelete: WriteCommand = write("ferrite.delete", "ferrite", {
  summary:
    "Deletes the keys of the database that match a pattern and that the user may delete, and returns their number",
  since: "0.5.0",
  needsLevel: LEVEL_0_5,
  complexity: "O(N) where N is the number of keys of the database",
  flags: ["write", "noscript", "no_multi"],
  categories: ["keyspace"],
  authorizedAs: "unlink",
  syntax: "pattern:pattern",
  tips: ["request_policy:all_shards", "response_policy:agg_sum"],
  cost: keysCost,
  run(context) {
    const { argv, keyspace, nowMs, reply } = context;
    const keys = context.unnamedKeys!;
    if (argv.length(1) > GLOB_BYTES_MAX) return reply.error(PATTERN_TOO_LONG);
    const glob = new Glob(argv.bytes(1));
    const own = keys.writable();
    if (own === null && glob.matchesAll && !keys.mayRun("flushdb")) return reply.error(NEEDS_FLUSH);
    const names = matchingNames(context, keyMatcher(context, glob, own));
    if (!keys.admitSlots(names)) return reply.error(SLOT_PAUSED);
    for (const name of names) {
      const key = Buffer.from(name, "latin1");
      keyspace.remove(key, 0, key.length, nowMs);
      keys.changed(key, KeyEvent.Generic, "del");
    }
    return reply.integer(names.length);
  },
});

function matchingNames(
  { keyspace, nowMs, budget }: WriteContext,
  matches: (ref: number) => boolean,
): string[] {
  const names: string[] = [];
  keyspace.forEach(nowMs, (ref) => {
    if (!matches(ref)) return;
    const start = keyspace.keyStart(ref);
    const length = keyspace.keyLength(ref);
    budget?.require(SEEK_NS + length * 4 * READ_NS, LISTED_BYTES + 2 * length);
    names.push(byteString(keyspace.keyBuffer(ref), start, start + length));
  });
  return names;
}
