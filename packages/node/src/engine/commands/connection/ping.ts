import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, KeyContext } from "../command.ts";
import { wrongArityText } from "../registry/refusal.ts";

/** PING [message]: also how programs ask whether a server is ready, so that it answers with an error where it is not. */
export const ping: EdgeCommand = {
  kind: "edge",
  name: "ping",
  summary: "Returns PONG, or the given message",
  differs: "returns an error while the node cannot serve requests, as `/readyz` does",
  complexity: "O(1)",
  since: "1.0.0",
  group: "connection",
  arity: -1,
  needsLevel: BASE_LEVEL,
  flags: ["fast"],
  categories: ["fast", "connection"],
  keySpecs: [],
  arguments: [{ name: "message", type: "string", flags: ["optional"] }],
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  run: ({ argv, reply, client, server }) => {
    if (argv.count > 2) return reply.error(wrongArityText(ping));
    const refusal = server.readinessRefusal();
    if (refusal !== null) return reply.error(refusal);
    // As a message: a subscriber in RESP2 reads nothing else.
    if (client.subscriptions !== null && client.protocol === 2) {
      reply.array(2);
      reply.bulkText("pong");
      if (argv.count === 1) return reply.bulkText("");
    }
    answer({ argv, reply });
  },
  runInScript: answer,
};

function answer({ argv, reply }: Pick<KeyContext, "argv" | "reply">): void {
  if (argv.count > 2) reply.error(wrongArityText(ping));
  else if (argv.count === 2) reply.bulkRange(argv.buffer, argv.starts[1], argv.ends[1]);
  else reply.simple("PONG");
}
