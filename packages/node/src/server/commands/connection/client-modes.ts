/** The CLIENT subcommands that change how the server treats this connection. */
import { oneOf, word } from "../../../engine/commands/builders.ts";
import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { SYNTAX_ERROR } from "../../../engine/commands/error-texts.ts";

/** CLIENT NO-EVICT ON|OFF */
export const clientNoEvict: EdgeCommand = edge("client|no-evict", "connection", {
  summary: "Exempts the connection from client eviction",
  differs:
    "the flag is stored and reported, but Ferrite does not evict clients based on their total " +
    "memory",
  complexity: "O(1)",
  since: "7.0.0",
  arity: 3,
  flags: ["admin", "noscript", "loading", "stale"],
  arguments: [oneOf("enabled", word("ON"), word("OFF"))],
  run: ({ argv, reply, client }) => {
    const on = argv.isWord(2, "ON");
    if (!on && !argv.isWord(2, "OFF")) {
      reply.error(SYNTAX_ERROR);
      return;
    }
    client.noEvict = on;
    reply.ok();
  },
});

/** CLIENT NO-TOUCH ON|OFF: from Redis 7.2. */
export const clientNoTouch: EdgeCommand = edge("client|no-touch", "connection", {
  summary: "Controls whether the connection's commands update the LRU and LFU data of keys",
  differs: "applies only to reads; writes still count as key accesses",
  complexity: "O(1)",
  since: "7.2.0",
  arity: 3,
  flags: ["noscript", "loading", "stale"],
  arguments: [oneOf("enabled", word("ON"), word("OFF"))],
  run: ({ argv, reply, client }) => {
    const on = argv.isWord(2, "ON");
    if (!on && !argv.isWord(2, "OFF")) {
      reply.error(SYNTAX_ERROR);
      return;
    }
    client.noTouch = on;
    reply.ok();
  },
});

/** CLIENT REPLY ON|OFF|SKIP */
export const clientReply: EdgeCommand = edge("client|reply", "connection", {
  summary: "Turns replies to the connection on or off",
  complexity: "O(1)",
  since: "3.2.0",
  arity: 3,
  flags: ["noscript", "loading", "stale"],
  arguments: [oneOf("action", word("ON"), word("OFF"), word("SKIP"))],
  run(context) {
    const { argv, client } = context;
    if (argv.isWord(2, "ON")) {
      client.replyMode = "on";
      // Read `context.reply` after the mode change, so that the reply is sent even if replies were off.
      context.reply.ok();
    } else if (argv.isWord(2, "OFF")) {
      client.replyMode = "off";
    } else if (argv.isWord(2, "SKIP")) {
      if (client.replyMode !== "off") client.replyMode = "skipNext";
    } else {
      context.reply.error(SYNTAX_ERROR);
    }
  },
});
