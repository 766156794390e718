import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { answerLater, replyValue } from "../replies.ts";

const SYNTAX = "ERR syntax: FERRITE.DOCTOR [SECURITY]";

export const ferriteDoctor: EdgeCommand = edge("ferrite.doctor", "ferrite", {
  answersLater: true,
  summary: "Checks this node, its host and its configuration for problems",
  complexity: "O(1), plus a few synchronous disk writes",
  since: "0.1.0",
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: "[SECURITY]",
  tips: ["nondeterministic_output"],
  run(context) {
    const { argv, reply, server } = context;
    const isSecurity = argv.count === 2 && argv.isWord(1, "SECURITY");
    if (argv.count > 1 && !isSecurity) return reply.error(SYNTAX);
    const answer = answerLater(context);
    void server.checkup.look(isSecurity ? "security" : "health").then((results) => {
      const rows = results.map(({ check, state, symptom, cause, command }) => {
        return { check, state, symptom, cause, command };
      });
      answer((later) => replyValue(later, rows));
    });
  },
});
