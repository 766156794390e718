/**
 * FERRITE.DROPLOST removes the parts of a value that no member can read from disk any more. Apply cannot ask a disk, so the client's node
 * finds those parts, and adds their places to the request (server/redis/dispatch/cold-request.ts).
 */
import type { ColdPlace } from "@ferrite/storage";
import { LEVEL_0_5 } from "../feature-level.ts";
import { write } from "./builders.ts";
import type { WriteCommand } from "./command.ts";
import { basicCost } from "./costs.ts";
import { KeyEvent } from "./key-event.ts";
import { VALUE_TYPES } from "./value-types.ts";

export const DROP_LOST = "ferrite.droplost";

export function placeWord({ segmentId, offsetBytes }: ColdPlace): string {
  return `${segmentId}:${offsetBytes}`;
}

export const ferriteDropLost: WriteCommand = write(DROP_LOST, "ferrite", {
  summary:
    "Removes the pages of a collection, or the value, of which no member has an intact copy, and returns the number of elements lost",
  since: "0.5.0",
  needsLevel: LEVEL_0_5,
  complexity: "O(N) for a value of N bytes, all of which are verified",
  flags: ["admin", "noscript", "no_multi"],
  syntax: "key",
  arity: -2,
  // A work limit would keep an operator from repairing the largest collections.
  cost: basicCost,
  run(context) {
    const { argv, keyspace, nowMs, reply } = context;
    const key = [argv.buffer, argv.starts[1], argv.ends[1], nowMs] as const;
    const ref = keyspace.find(...key);
    if (ref === 0) return reply.integer(0);
    // A value that was written again meanwhile is at another place, and stays.
    const words = new Set(Array.from({ length: argv.count - 2 }, (_, at) => argv.latin1(at + 2)));
    const isLost = (place: ColdPlace): boolean => words.has(placeWord(place));
    const whole = keyspace.cold.placeOf(ref);
    if (whole !== null && isLost(whole)) {
      keyspace.remove(...key);
      context.changed(1, KeyEvent.Generic, "del");
      return reply.integer(1);
    }
    const runs = keyspace.cold.pages.runsOf(ref, isLost);
    if (runs.length === 0) return reply.integer(0);
    const { length } = VALUE_TYPES[keyspace.type(ref)];
    const before = length(keyspace, ref);
    keyspace.cold.pages.drop(ref, runs);
    const left = keyspace.find(...key);
    context.changed(1, KeyEvent.Generic, left === 0 ? "del" : "droplost");
    return reply.integer(before - (left === 0 ? 0 : length(keyspace, left)));
  },
});
