import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import { BulkRow } from "../bulk-row.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openHashToRead } from "./open-hash.ts";
import { costPerElement, WALK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HVALS key */
export const hvals: ReadCommand = {
  kind: "read",
  name: "hvals",
  summary: "Lists the values of a hash",
  complexity: "O(N) where N is the size of the hash",
  since: "2.0.0",
  group: "hash",
  arity: 2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "hash", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  tips: ["nondeterministic_output_order"],
  cost: costPerElement(WALK_NS),
  run: runHvals,
};

const row = new BulkRow();

function runHvals(context: KeyContext): void {
  if (!openHashToRead(context)) return;
  const { keyspace, reply } = context;
  const { hashes } = keyspace;
  reply.array(hashes.length);
  row.begin(reply);
  while (hashes.next()) row.add(hashes.buffer, hashes.valueStart, hashes.valueEnd);
  row.end();
}
