import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, LaterContext } from "../command.ts";
import { answerLater } from "../acl/answer-later.ts";
import { replyFacts } from "./facts-reply.ts";

const SYNTAX = "ERR syntax: FERRITE.DOCTOR [SECURITY]";

/** FERRITE.DOCTOR [SECURITY]: what this node finds when it looks at itself and its machine, with what to do about it. */
export const ferriteDoctor: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "ferrite.doctor",
  summary: "Checks this node, its host and its configuration for problems",
  complexity: "O(1), plus a few synchronous disk writes",
  since: "0.1.0",
  group: "ferrite",
  arity: -1,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [{ name: "security", type: "pure-token", token: "SECURITY", flags: ["optional"] }],
  tips: ["nondeterministic_output"],
  run: runDoctor,
};

function runDoctor(context: LaterContext): void {
  const { argv, reply, server } = context;
  const isSecurity = argv.count === 2 && argv.isWord(1, "SECURITY");
  if (argv.count > 1 && !isSecurity) return reply.error(SYNTAX);
  const answer = answerLater(context);
  void server.checkup.look(isSecurity ? "security" : "health").then((results) => {
    answer((later) => {
      later.array(results.length);
      for (const { check, state, symptom, cause, command } of results) {
        replyFacts(later, [
          ["check", check],
          ["state", state],
          ["symptom", symptom],
          ["cause", cause],
          ["command", command],
        ]);
      }
    });
  });
}
