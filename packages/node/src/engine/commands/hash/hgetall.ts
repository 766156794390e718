import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import { BulkRow } from "../bulk-row.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openHashToRead } from "./open-hash.ts";
import { costPerElement, WALK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HGETALL key */
export const hgetall: ReadCommand = {
  kind: "read",
  name: "hgetall",
  summary: "Returns all fields of a hash with their values",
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
  run: runHgetall,
};

const row = new BulkRow();

function runHgetall(context: KeyContext): void {
  if (!openHashToRead(context)) return;
  const { keyspace, reply } = context;
  const { hashes } = keyspace;
  const { length } = hashes;
  reply.map(length);
  if (hashes.readPacked(length, reply)) return;
  row.begin(reply);
  while (hashes.next()) {
    row.add(hashes.buffer, hashes.fieldStart, hashes.fieldEnd);
    row.add(hashes.buffer, hashes.valueStart, hashes.valueEnd);
  }
  row.end();
}
