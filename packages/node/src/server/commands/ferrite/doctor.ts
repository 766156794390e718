import { optional, word } from "../../../engine/commands/builders.ts";
import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { answerLater } from "../acl/answer-later.ts";
import { replyFacts } from "./facts-reply.ts";

const SYNTAX = "ERR syntax: FERRITE.DOCTOR [SECURITY]";

/** FERRITE.DOCTOR [SECURITY] */
export const ferriteDoctor: EdgeCommand = edge("ferrite.doctor", "ferrite", {
  answersLater: true,
  summary: "Checks this node, its host and its configuration for problems",
  complexity: "O(1), plus a few synchronous disk writes",
  since: "0.1.0",
  arity: -1,
  flags: ["admin", "noscript", "loading", "stale"],
  arguments: [optional(word("SECURITY"))],
  tips: ["nondeterministic_output"],
  run(context) {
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
  },
});
