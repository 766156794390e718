import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand } from "../../command.ts";
import { answerLater } from "../../acl/answer-later.ts";

/** CONFIG REWRITE */
export const configRewrite: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "config|rewrite",
  summary: "Writes the current settings to the configuration file",
  differs: "writes no secrets",
  complexity: "O(1)",
  since: "2.8.0",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  run: (context) => {
    const answer = answerLater(context);
    void context.server.settings.rewrite().then((errorText) => {
      answer((reply) => {
        if (errorText === null) reply.ok();
        else reply.error(errorText);
      });
    });
  },
};
