import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, LaterContext } from "../command.ts";
import { NOT_AN_INTEGER } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { subcommandSyntaxText } from "../registry/subcommand-syntax.ts";

/** CLIENT UNBLOCK client-id [TIMEOUT | ERROR] */
export const clientUnblock: EdgeCommand = {
  kind: "edge",
  answersLater: false,
  name: "client|unblock",
  summary: "Unblocks a client that is waiting in a blocking command",
  complexity: "O(1)",
  since: "5.0.0",
  group: "connection",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous", "connection"],
  keySpecs: [],
  arguments: [
    { name: "client-id", type: "integer" },
    {
      name: "timeout_error",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "timeout", type: "pure-token", token: "TIMEOUT" },
        { name: "error", type: "pure-token", token: "ERROR" },
      ],
    },
  ],
  run: runUnblock,
};

function runUnblock(context: LaterContext): void {
  const { argv, reply, server } = context;
  if (argv.count > 4) return reply.error(subcommandSyntaxText(argv, "CLIENT"));
  const isError = argv.count > 3 && argv.isWord(3, "ERROR");
  if (argv.count > 3 && !isError && !argv.isWord(3, "TIMEOUT")) {
    reply.error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
    return;
  }
  const id = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (id === null) {
    reply.error(NOT_AN_INTEGER);
    return;
  }
  const client = server.clientById(Number(id));
  if (client === undefined) {
    reply.integer(0);
    return;
  }
  const how = isError ? "error" : "timeout";
  if (context.answersNow) {
    reply.integer(client.isBlocked ? 1 : 0);
    return client.unblock(how, () => undefined);
  }
  const state = { isAnswered: false, isGone: false };
  let waiting: { resume(): void } | null = null;
  // Whether it was served first is known once the cluster has agreed on it.
  client.unblock(how, (hasEnded) => {
    state.isAnswered = true;
    if (state.isGone) return;
    reply.integer(hasEnded ? 1 : 0);
    waiting?.resume();
  });
  if (!state.isAnswered) {
    waiting = context.defer(() => {
      state.isGone = true;
    });
  }
}
