import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { forEachPosition } from "./member-positions.ts";
import { replyPosition } from "./position-reply.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** GEOPOS key member [member ...] */
export const geopos: ReadCommand = {
  kind: "read",
  name: "geopos",
  summary: "Returns the longitude and latitude of members",
  complexity: "O(N) where N is the number of members given",
  since: "3.2.0",
  group: "geo",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "geo", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "member", type: "string", flags: ["multiple"] }],
  cost: costPerArgument(3 * SEEK_NS),
  run: runGeopos,
};

function runGeopos(context: KeyContext): void {
  const { reply } = context;
  forEachPosition(context, (position) => {
    if (position === null) reply.nullArray();
    else replyPosition(reply, position);
  });
}
