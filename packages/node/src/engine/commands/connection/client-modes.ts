/** The CLIENT subcommands that change how the server treats this connection. */
import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";

/** CLIENT NO-EVICT ON|OFF: kept and shown; clients are not evicted for memory here. */
export const clientNoEvict: EdgeCommand = {
  kind: "edge",
  name: "client|no-evict",
  summary: "Exempts the connection from client eviction",
  differs:
    "the flag is stored and reported, but Ferrite does not evict clients based on their total " +
    "memory",
  complexity: "O(1)",
  since: "7.0.0",
  group: "connection",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous", "connection"],
  keySpecs: [],
  arguments: [
    {
      name: "enabled",
      type: "oneof",
      arguments: [
        { name: "on", type: "pure-token", token: "ON" },
        { name: "off", type: "pure-token", token: "OFF" },
      ],
    },
  ],
  run: ({ argv, reply, client }) => {
    const on = argv.isWord(2, "ON");
    if (!on && !argv.isWord(2, "OFF")) {
      reply.error(SYNTAX_ERROR);
      return;
    }
    client.noEvict = on;
    reply.ok();
  },
};

/** CLIENT NO-TOUCH ON|OFF: from Redis 7.2. */
export const clientNoTouch: EdgeCommand = {
  kind: "edge",
  name: "client|no-touch",
  summary: "Controls whether the connection's commands update the LRU and LFU data of keys",
  differs: "applies only to reads; writes still count as key accesses",
  complexity: "O(1)",
  since: "7.2.0",
  group: "connection",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["noscript", "loading", "stale"],
  categories: ["slow", "connection"],
  keySpecs: [],
  arguments: [
    {
      name: "enabled",
      type: "oneof",
      arguments: [
        { name: "on", type: "pure-token", token: "ON" },
        { name: "off", type: "pure-token", token: "OFF" },
      ],
    },
  ],
  run: ({ argv, reply, client }) => {
    const on = argv.isWord(2, "ON");
    if (!on && !argv.isWord(2, "OFF")) {
      reply.error(SYNTAX_ERROR);
      return;
    }
    client.noTouch = on;
    reply.ok();
  },
};

/** CLIENT REPLY ON|OFF|SKIP */
export const clientReply: EdgeCommand = {
  kind: "edge",
  name: "client|reply",
  summary: "Turns replies to the connection on or off",
  complexity: "O(1)",
  since: "3.2.0",
  group: "connection",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["noscript", "loading", "stale"],
  categories: ["slow", "connection"],
  keySpecs: [],
  arguments: [
    {
      name: "on_off_skip",
      type: "oneof",
      arguments: [
        { name: "on", type: "pure-token", token: "ON" },
        { name: "off", type: "pure-token", token: "OFF" },
        { name: "skip", type: "pure-token", token: "SKIP" },
      ],
    },
  ],
  run: runReply,
};

function runReply(context: EdgeContext): void {
  const { argv, client } = context;
  if (argv.isWord(2, "ON")) {
    client.replyMode = "on";
    // Read after the mode changed: ON is answered even when replies were off.
    context.reply.ok();
  } else if (argv.isWord(2, "OFF")) {
    client.replyMode = "off";
  } else if (argv.isWord(2, "SKIP")) {
    if (client.replyMode !== "off") client.replyMode = "skipNext";
  } else {
    context.reply.error(SYNTAX_ERROR);
  }
}
