/** DIGEST, and the commands that delete a string only if it has a given value. */
import { ValueType } from "@ferrite/storage";
import { LEVEL_0_2 } from "../../feature-level.ts";
import { keyAt, read, write } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import {
  COMPARISON_ARGUMENTS,
  comparisonAt,
  conditionCost,
  digestCost,
  digestOf,
  meets,
} from "./comparison.ts";
import { findString, findStringToRead, NOT_A_STRING } from "./value.ts";

const FACTS = { group: "string", needsLevel: LEVEL_0_2, flags: ["fast"] } as const;

export const digest: ReadCommand = read("digest", FACTS, {
  summary: "Returns the XXH3 hash of a string, for `IFDEQ` and `IFDNE`",
  complexity: "O(N) where N is the length of the value",
  since: "8.4.0",
  syntax: "key",
  cost: digestCost,
  run: (context) => {
    const ref = findStringToRead(context, 1);
    if (ref === 0) context.reply.nullBulk();
    else if (ref !== NOT_A_STRING) context.reply.bulkText(digestOf(context.keyspace, ref));
  },
});

export const delex: WriteCommand = write("delex", FACTS, {
  summary: "Deletes a key if its value meets a condition",
  complexity: "O(N) where N is the length of the value",
  since: "8.4.0",
  keySpecs: [keyAt(1, "RW", "delete", "variable_flags")],
  syntax: `key [condition: ${COMPARISON_ARGUMENTS.join(" | ")}]`,
  keyFlagsOf: (argv) => [argv.count > 2 ? "RW" : "RM", "delete"],
  cost: conditionCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    if (argv.count !== 2 && argv.count !== 4) return reply.error(wrongArityText(delex));
    const ref = findKey(context, 1);
    if (ref === 0 || argv.count === 2) return deleteIf(context, ref !== 0);
    if (keyspace.type(ref) !== ValueType.String)
      return reply.error("ERR Key should be of string type if conditions are specified");
    const comparison = comparisonAt(argv, 2);
    if (comparison === undefined)
      return reply.error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
    return deleteIf(context, meets(context, ref, comparison, 3));
  },
});

/** Null: the comparison has replied with an error. */
function deleteIf(context: WriteContext, isMet: boolean | null): void {
  const { argv, keyspace, nowMs, reply } = context;
  if (isMet === null) return;
  if (isMet) {
    keyspace.remove(argv.buffer, argv.starts[1], argv.ends[1], nowMs);
    context.changed(1, KeyEvent.Generic, "del");
  }
  reply.integer(Number(isMet));
}

/** DELIFEQ key value, from Valkey */
export const delifeq: WriteCommand = write("delifeq", FACTS, {
  summary: "Deletes a key if it has the given value, as in Valkey",
  complexity: "O(N) where N is the length of the value",
  since: "9.0.0",
  keySpecs: [keyAt(1, "RM", "delete")],
  syntax: "key value",
  cost: basicCost,
  run: (context) => {
    const ref = findString(context, 1);
    if (ref !== NOT_A_STRING) deleteIf(context, meets(context, ref, "IFEQ", 2));
  },
});
