import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { putMembers, readOptions } from "../sorted-set/add-members.ts";
import { scoreAt } from "./cells.ts";
import { readPosition } from "./position-arguments.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** GEOADD key [NX | XX] [CH] longitude latitude member [longitude latitude member ...] */
export const geoadd: WriteCommand = {
  kind: "write",
  name: "geoadd",
  summary: "Adds or updates members of a geospatial index",
  complexity: "O(log(N)) for each member in an index of N",
  since: "3.2.0",
  group: "geo",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "geo", "slow"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    {
      name: "condition",
      type: "oneof",
      since: "6.2.0",
      flags: ["optional"],
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
      ],
    },
    { name: "change", type: "pure-token", token: "CH", since: "6.2.0", flags: ["optional"] },
    {
      name: "longitude_latitude_member",
      type: "block",
      flags: ["multiple"],
      arguments: [
        { name: "longitude", type: "double" },
        { name: "latitude", type: "double" },
        { name: "member", type: "string" },
      ],
    },
  ],
  history: [["6.2.0", "Added the `NX`, `XX` and `CH` options."]],
  cost: costPerArgument(SEEK_NS),
  run: runGeoadd,
};

function runGeoadd(context: WriteContext): void {
  const { argv, reply } = context;
  const options = readOptions(argv, ["NX", "XX", "CH"]);
  const count = (argv.count - options.end) / 3;
  if (!Number.isInteger(count) || count === 0 || (options.onlyNew && options.onlyThere)) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  const scores: number[] = [];
  for (let index = options.end; index < argv.count; index += 3) {
    const position = readPosition(argv, index);
    if (typeof position === "string") {
      reply.error(position);
      return;
    }
    scores.push(scoreAt(position));
  }
  putMembers(context, options, { scores, first: options.end + 2, step: 3 });
}
