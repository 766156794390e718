import { ValueType } from "@ferrite/storage";
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey } from "../lookup.ts";
import { REDUCED_KEY } from "../sketch/key-specs.ts";
import { CuckooFilter } from "./cuckoo-filter.ts";
import { cuckooDeleteCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** CF.DEL key item */
export const cfDel: WriteCommand = {
  kind: "write",
  name: "cf.del",
  summary: "Deletes one occurrence of an item from a cuckoo filter",
  complexity: "O(K) for K sub-filters",
  since: "1.0.0",
  group: "probabilistic",
  arity: 3,
  flags: ["write"],
  categories: ["write", "fast"],
  keySpecs: REDUCED_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "item", type: "string" }],
  cost: cuckooDeleteCost,
  run: runDel,
};

function runDel(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const ref = findKey(context, 1);
  if (ref === 0 || keyspace.type(ref) !== ValueType.Cuckoo) {
    reply.error("Not found");
    return;
  }
  const filter = CuckooFilter.at(keyspace, ref);
  const isDeleted = filter.delete(argv.buffer, argv.starts[2], argv.ends[2]);
  if (isDeleted) context.changed(1, KeyEvent.Module, "cf.del");
  reply.boolean(isDeleted);
}
