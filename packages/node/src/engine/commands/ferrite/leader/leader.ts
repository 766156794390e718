import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeContext, CommandFacts, ContainerCommand } from "../../command.ts";
import { leaderCancel } from "./leader-cancel.ts";
import { leaderHelp } from "./leader-help.ts";
import { leaderStepdown } from "./leader-stepdown.ts";
import { leaderTransfer } from "./leader-transfer.ts";
import { replyFacts } from "../facts-reply.ts";

const FACTS: CommandFacts = {
  name: "ferrite.leader",
  summary: "Returns the current leader; subcommands change the leader",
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

/** FERRITE.LEADER: who leads, and wishes about it. */
export const ferriteLeader: ContainerCommand = {
  ...FACTS,
  kind: "container",
  subcommands: [leaderCancel, leaderHelp, leaderStepdown, leaderTransfer],
  bare: { ...FACTS, kind: "edge", run: runLeader },
};

/** As this node knows it; names are null while no leader is known. */
function runLeader({ reply, server: { replica } }: EdgeContext): void {
  const leader = replica.members().find((member) => member.isLeader) ?? null;
  replyFacts(reply, [
    ["name", leader?.name ?? null],
    ["id", replica.leaderId()],
    ["client_address", leader?.clientAddress ?? null],
    ["term", replica.term()],
    ["self", leader?.isSelf ?? false],
    ["handing_over", replica.leadership.isHandingOver()],
  ]);
}
