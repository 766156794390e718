import { BASE_LEVEL } from "../../../feature-level.ts";
import type { LaterContext, EdgeCommand } from "../../command.ts";
import { answerLater } from "../../acl/answer-later.ts";
import { replyOutcome } from "./leader-reply.ts";

const TIMEOUT_MS = 10_000;

/** FERRITE.LEADER STEPDOWN: the leader gives up at once, whoever comes next; writes wait for the election. */
export const leaderStepdown: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "ferrite.leader|stepdown",
  summary: "Makes the leader step down without waiting for a successor",
  complexity: "O(1)",
  since: "0.1.0",
  group: "ferrite",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  run: runStepdown,
};

function runStepdown(context: LaterContext): void {
  const answer = answerLater(context);
  const options = { until: "accepted", timeoutMs: TIMEOUT_MS } as const;
  context.server.replica.leadership.ask({ kind: "stepDown" }, options, (outcome) =>
    answer((later) => replyOutcome(later, outcome)),
  );
}
