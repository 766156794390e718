/** PING, ECHO, SELECT, RESET and QUIT. */
import { databaseBit, usableDatabase } from "../../../engine/commands/arguments/database.ts";
import { edge } from "../edge-command.ts";
import type { EdgeCommand, KeyContext, WriteContext } from "../../../engine/commands/command.ts";
import { wrongArityText } from "../../../engine/commands/registry/refusal.ts";

/** PING [message]: programs use it as a readiness probe, so it fails while the node is not ready. */
export const ping: EdgeCommand = edge("ping", "connection", {
  summary: "Returns PONG, or the given message",
  differs: "returns an error while the node cannot serve requests, as `/readyz` does",
  since: "1.0.0",
  flags: ["fast"],
  syntax: "[message]",
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  run: ({ argv, reply, client, server }) => {
    if (argv.count > 2) return reply.error(wrongArityText(ping));
    const refusal = server.readinessRefusal();
    if (refusal !== null) return reply.error(refusal);
    // A RESP2 subscriber expects every reply in the form of a message.
    if (client.subscriptions !== null && client.protocol === 2) {
      reply.array(2);
      reply.bulkText("pong");
      if (argv.count === 1) return reply.bulkText("");
    }
    answer({ argv, reply });
  },
  runInScript: answer,
});

function answer({ argv, reply }: Pick<KeyContext, "argv" | "reply">): void {
  if (argv.count > 2) reply.error(wrongArityText(ping));
  else if (argv.count === 2) reply.bulkRange(argv.buffer, argv.starts[1], argv.ends[1]);
  else reply.simple("PONG");
}

export const echo: EdgeCommand = edge("echo", "connection", {
  summary: "Returns the given string",
  since: "1.0.0",
  flags: ["loading", "stale", "fast"],
  syntax: "message",
  run: runEcho,
  runInScript: runEcho,
});

function runEcho({ argv, reply }: Pick<KeyContext, "argv" | "reply">): void {
  reply.bulkRange(argv.buffer, argv.starts[1], argv.ends[1]);
}

export const select: EdgeCommand = edge("select", "connection", {
  summary: "Selects a database",
  since: "1.0.0",
  flags: ["loading", "stale", "fast"],
  databasesOf: (argv) => databaseBit(argv, 1),
  syntax: "index:integer",
  run({ argv, client, reply }) {
    const database = usableDatabase(argv, 1);
    if (typeof database === "string") return reply.error(database);
    client.database = database;
    reply.ok();
  },
  runInScript: selectInScript,
});

/** The selection lasts until the script ends. */
function selectInScript({ argv, keyspace, reply }: WriteContext): void {
  const database = usableDatabase(argv, 1);
  if (typeof database === "string") return reply.error(database);
  keyspace.database = database;
  reply.ok();
}

/** RESET: the library name is kept, as in Redis. */
export const reset: EdgeCommand = edge("reset", "connection", {
  summary: "Resets the connection to its initial state",
  since: "6.2.0",
  flags: ["noscript", "loading", "stale", "fast", "no_auth", "allow_busy"],
  run(context) {
    const { client, server } = context;
    client.transaction.discard();
    client.protocol = 2;
    client.logOut(server.access.users());
    client.name = "";
    client.database = 0;
    client.isMonitor = false;
    client.noTouch = false;
    client.noEvict = false;
    client.fieldSets = null;
    server.pubsub.forget(client);
    server.tracking.end(client);
    client.chooseConsistency(null);
    // After CLIENT REPLY SKIP the mode is already "on", and this reply stays skipped.
    if (client.replyMode !== "on") client.replyMode = "on";
    // Read `context.reply` after the mode change, so that the reply is sent even if replies were off.
    context.reply.simple("RESET");
  },
});

export const quit: EdgeCommand = edge("quit", "connection", {
  summary: "Closes the connection",
  differs: "closes the connection also after `CLIENT REPLY OFF`; Redis leaves it open",
  since: "1.0.0",
  arity: -1,
  deprecatedSince: "7.2.0",
  replacedBy: "just closing the connection",
  flags: ["noscript", "loading", "stale", "fast", "no_auth", "allow_busy"],
  run: ({ reply, client }) => {
    reply.ok();
    client.close(true);
  },
});
