import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { formatFixed } from "../../resp/double.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { positionOf } from "./cells.ts";
import { DISTANCE_DIGITS, distanceMeters } from "./distance.ts";
import { metersIn, UNKNOWN_UNIT } from "./units.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** GEODIST key member1 member2 [M | KM | FT | MI] */
export const geodist: ReadCommand = {
  kind: "read",
  name: "geodist",
  summary: "Returns the distance between two members",
  complexity: "O(log(N))",
  since: "3.2.0",
  group: "geo",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "geo", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    { name: "member1", type: "string" },
    { name: "member2", type: "string" },
    {
      name: "unit",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "m", type: "pure-token", token: "M" },
        { name: "km", type: "pure-token", token: "KM" },
        { name: "ft", type: "pure-token", token: "FT" },
        { name: "mi", type: "pure-token", token: "MI" },
      ],
    },
  ],
  cost: costPerArgument(SEEK_NS),
  run: runGeodist,
};

function runGeodist(context: KeyContext): void {
  const { argv, keyspace, reply } = context;
  const { sortedSets } = keyspace;
  const unitMeters = argv.count === 4 ? 1 : metersIn(argv, 4);
  if (argv.count > 5 || Number.isNaN(unitMeters)) {
    reply.error(argv.count > 5 ? SYNTAX_ERROR : UNKNOWN_UNIT);
    return;
  }
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  const [from = NaN, to = NaN] = [2, 3].map((index) =>
    ref === 0 ? NaN : sortedSets.find(ref, argv.buffer, argv.starts[index], argv.ends[index]),
  );
  if (Number.isNaN(from) || Number.isNaN(to)) {
    reply.nullBulk();
    return;
  }
  const meters = distanceMeters(positionOf(from), positionOf(to));
  reply.bulkText(formatFixed(meters / unitMeters, DISTANCE_DIGITS));
}
