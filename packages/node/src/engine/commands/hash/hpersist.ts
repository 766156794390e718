import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { forEachNamedField, NO_EXPIRY } from "./named-fields.ts";
import { openHashToWrite } from "./open-hash.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HPERSIST key FIELDS numfields field [field ...] */
export const hpersist: WriteCommand = {
  kind: "write",
  name: "hpersist",
  summary: "Removes the expiration time of hash fields",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  group: "hash",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    {
      name: "fields",
      type: "block",
      token: "FIELDS",
      arguments: [
        { name: "numfields", type: "integer" },
        { name: "field", type: "string", flags: ["multiple"] },
      ],
    },
  ],
  cost: costPerArgument(3 * SEEK_NS),
  run: runHpersist,
};

const field = new ArgumentRange();

function runHpersist(context: WriteContext): void {
  if (!openHashToWrite(context)) return;
  const { argv, keyspace } = context;
  const { hashes } = keyspace;
  let persisted = 0;
  forEachNamedField(context, (index) => {
    if (hashes.deadlineMs === 0) return NO_EXPIRY;
    hashes.setDeadline(field.set(argv, index), 0);
    persisted++;
    return 1;
  });
  if (persisted > 0) context.changed(1, KeyEvent.Hash, "hpersist");
}
