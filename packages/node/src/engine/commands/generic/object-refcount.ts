import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { parseSmallInteger } from "../arguments/integer.ts";
import { findKeyUntouched } from "../lookup.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** OBJECT REFCOUNT key */
export const objectRefcount: ReadCommand = {
  kind: "read",
  name: "object|refcount",
  summary: "Returns the reference count of a value",
  differs:
    "a value created by `INCRBYFLOAT`, `BITOP` or `PFMERGE` is reported as if `SET` had " +
    "created it",
  complexity: "O(1)",
  since: "2.2.3",
  group: "generic",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["readonly"],
  categories: ["keyspace", "read", "slow"],
  keySpecs: [keyAt(2, "RO")],
  arguments: [KEY],
  tips: ["nondeterministic_output"],
  cost: basicCost,
  run: runRefcount,
};

/** Redis shares the objects of the integers below this, and says so by the greatest count there is. */
const SHARED_INTEGERS = 10_000;
const SHARED_COUNT = 2_147_483_647;

function runRefcount(context: KeyContext): void {
  const { keyspace, reply } = context;
  const ref = findKeyUntouched(context, 2);
  if (ref === 0) {
    reply.nullBulk();
    return;
  }
  const start = keyspace.valueStart(ref);
  const end = start + keyspace.valueLength(ref);
  const value = keyspace.isInteger(ref)
    ? parseSmallInteger(keyspace.valueBuffer(ref), start, end)
    : NaN;
  reply.integer(value >= 0 && value < SHARED_INTEGERS ? SHARED_COUNT : 1);
}
