import { BASE_LEVEL } from "../../../feature-level.ts";
import type { LaterContext, EdgeCommand } from "../../command.ts";
import { answerLater } from "../../acl/answer-later.ts";
import { replyVerdict } from "./state-reply.ts";

/** FERRITE.STATE CHECK: all members hash their state at one log position; answered when they have, or after a minute. */
export const stateCheck: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "ferrite.state|check",
  summary: "Compares the data of all members at the same log index",
  complexity: "O(N) where N is the size of the data on every node, in time slices",
  since: "0.1.0",
  group: "ferrite",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  run: runCheck,
};

function runCheck(context: LaterContext): void {
  const answer = answerLater(context);
  const { replica } = context.server;
  replica.checks.check((verdict) =>
    answer((later) => {
      if (typeof verdict === "string") later.error(verdict);
      else replyVerdict(later, verdict, replica.members());
    }),
  );
}
