/** The CLIENT subcommands that change how the server treats this connection. */
import { edge, type EdgeContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { SYNTAX_ERROR } from "../../../engine/commands/error-texts.ts";

export const clientNoEvict: EdgeCommand = edge("client|no-evict", "connection", {
  summary: "Exempts the connection from client eviction",
  differs:
    "the flag is stored and reported, but Ferrite does not evict clients based on their total " +
    "memory",
  since: "7.0.0",
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: "<enabled: ON | OFF>",
  run: (context) => switchMode(context, "noEvict"),
});

/** CLIENT NO-TOUCH ON|OFF: from Redis 7.2. */
export const clientNoTouch: EdgeCommand = edge("client|no-touch", "connection", {
  summary: "Controls whether the connection's commands update the LRU and LFU data of keys",
  differs: "applies only to reads; writes still count as key accesses",
  since: "7.2.0",
  flags: ["noscript", "loading", "stale"],
  syntax: "<enabled: ON | OFF>",
  run: (context) => switchMode(context, "noTouch"),
});

function switchMode({ argv, reply, client }: EdgeContext, mode: "noEvict" | "noTouch"): void {
  const isOn = argv.isWord(2, "ON");
  if (!isOn && !argv.isWord(2, "OFF")) return reply.error(SYNTAX_ERROR);
  client[mode] = isOn;
  reply.ok();
}

export const clientReply: EdgeCommand = edge("client|reply", "connection", {
  summary: "Turns replies to the connection on or off",
  since: "3.2.0",
  flags: ["noscript", "loading", "stale"],
  syntax: "<action: ON | OFF | SKIP>",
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
