import { BASE_LEVEL } from "../../../feature-level.ts";
import type { ContainerCommand, CommandFacts, EdgeContext } from "../../command.ts";
import { replyVerdict } from "./state-reply.ts";
import { stateCheck } from "./state-check.ts";
import { stateHelp } from "./state-help.ts";

const FACTS: CommandFacts = {
  name: "ferrite.state",
  summary: "Returns the result of the latest consistency check between members",
  complexity: "Depends on the subcommand",
  since: "0.1.0",
  group: "ferrite",
  arity: -1,
  needsLevel: BASE_LEVEL,
  flags: ["stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
};

/** FERRITE.STATE: whether all members have the same data (R32). */
export const ferriteState: ContainerCommand = {
  ...FACTS,
  kind: "container",
  subcommands: [stateCheck, stateHelp],
  bare: { ...FACTS, kind: "edge", run: runState },
};

/** Null before the first one. */
function runState({ reply, server: { replica } }: EdgeContext): void {
  const { verdict } = replica.checks;
  if (verdict === null) reply.nullBulk();
  else replyVerdict(reply, verdict, replica.members());
}
