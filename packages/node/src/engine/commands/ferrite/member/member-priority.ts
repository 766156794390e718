import { BASE_LEVEL } from "../../../feature-level.ts";
import type { LaterContext, EdgeCommand } from "../../command.ts";
import { NOT_AN_INTEGER } from "../../error-texts.ts";
import { parseSmallInteger } from "../../arguments/integer.ts";
import { propose, readName } from "./member-ask.ts";

const PRIORITY_MAX = 100;

/** FERRITE.MEMBER PRIORITY name 0-100: higher leads rather. Holds until the member's own configuration says something new. */
export const memberPriority: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "ferrite.member|priority",
  summary: "Sets the leader priority of a member",
  complexity: "O(N) where N is the number of members",
  since: "0.1.0",
  group: "ferrite",
  arity: 4,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [
    { name: "name", type: "string" },
    { name: "priority", type: "integer" },
  ],
  run: runPriority,
};

function runPriority(context: LaterContext): void {
  const name = readName(context, 2);
  if (name === null) return;
  const text = context.argv.bytes(3);
  const priority = parseSmallInteger(text, 0, text.length);
  if (!(priority >= 0 && priority <= PRIORITY_MAX)) return context.reply.error(NOT_AN_INTEGER);
  const write = { write: "priority", name, priority } as const;
  propose(context, { write, blocks: false }, (answer) => answer((later) => later.ok()));
}
