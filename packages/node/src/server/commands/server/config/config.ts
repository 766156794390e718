/** CONFIG and its subcommands, apart from SET. */
import { container } from "../../../../engine/commands/builders.ts";
import { edge } from "../../edge-command.ts";
import type { ContainerCommand, EdgeCommand } from "../../../../engine/commands/command.ts";
import { presentsCluster } from "../../presentation.ts";
import { configSet } from "./config-set.ts";
import { replyValue, answerLater, okOrError, mapOf } from "../../replies.ts";
import { helpCommand } from "../../../../engine/commands/registry/help.ts";

const configGet: EdgeCommand = edge("config|get", "server", {
  summary: "Returns settings",
  differs: "secrets are `(redacted)`",
  complexity: "O(N) where N is the number of names given",
  since: "2.0.0",
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: "parameter...",
  history: [["7.0.0", "Accepts multiple patterns."]],
  run: ({ argv, reply, server, client }) => {
    const patterns: string[] = [];
    for (let index = 2; index < argv.count; index++) patterns.push(argv.utf8(index));
    const isCluster = presentsCluster({ server, client });
    const pairs = server.settings
      .match(patterns)
      .map(
        ([name, value]) =>
          [name, isCluster && name.toLowerCase() === "cluster-enabled" ? "yes" : value] as const,
      );
    replyValue(reply, mapOf(pairs));
  },
});

const configRewrite: EdgeCommand = edge("config|rewrite", "server", {
  answersLater: true,
  summary: "Writes the current settings to the configuration file",
  differs: "writes no secrets",
  since: "2.8.0",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  flags: ["admin", "noscript", "loading", "stale"],
  run: (context) => {
    const answer = answerLater(context);
    void context.server.settings.rewrite().then((errorText) => answer(okOrError(errorText)));
  },
});

const configResetstat: EdgeCommand = edge("config|resetstat", "server", {
  summary: "Resets the statistics reported by INFO",
  since: "2.0.0",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  flags: ["admin", "noscript", "loading", "stale"],
  run: ({ reply, server }) => {
    server.statistics.reset();
    for (const account of server.userAccounts()) account.resetTotals();
    reply.ok();
  },
});

const configHelp: EdgeCommand = helpCommand("config", { group: "server", since: "5.0.0" }, [
  "GET <pattern>",
  "    Return parameters matching the glob-like <pattern> and their values.",
  "SET <directive> <value>",
  "    Set the configuration <directive> to <value>.",
  "RESETSTAT",
  "    Reset statistics reported by the INFO command.",
  "REWRITE",
  "    Rewrite the configuration file.",
]);

export const config: ContainerCommand = container("config", "server", {
  summary: "A container for commands that read and change settings",
  since: "2.0.0",
  subcommands: [configGet, configHelp, configResetstat, configRewrite, configSet],
});
