import { LATER_HASH_COMMANDS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { tellRemoval } from "../removal-events.ts";
import { readNamedFields } from "./named-fields.ts";
import { openHashToWrite, replyValueOf } from "./open-hash.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HGETDEL key FIELDS numfields field [field ...] */
export const hgetdel: WriteCommand = {
  kind: "write",
  name: "hgetdel",
  summary: "Returns and deletes fields of a hash",
  complexity: "O(N) where N is the number of fields given",
  since: "8.0.0",
  group: "hash",
  arity: -5,
  flags: ["write", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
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
  needsLevel: LATER_HASH_COMMANDS_LEVEL,
  cost: costPerArgument(2 * SEEK_NS),
  run: runHgetdel,
};

function runHgetdel(context: WriteContext): void {
  if (!openHashToWrite(context)) return;
  const { argv, keyspace, reply } = context;
  const first = readNamedFields(context);
  if (first === null) return;
  reply.array(argv.count - first);
  let removed = 0;
  for (let index = first; index < argv.count; index++) {
    replyValueOf(context, index);
    if (keyspace.hashes.delete(argv.buffer, argv.starts[index], argv.ends[index])) removed++;
  }
  if (removed > 0) tellRemoval(context, 1, KeyEvent.Hash, "hdel", keyspace.hashes.isMissing);
}
