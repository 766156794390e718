/** CLIENT, and its subcommands that change the mode of a connection, or pause and release other clients. */
import { container } from "../../../engine/commands/builders.ts";
import type { ContainerCommand, EdgeCommand } from "../../../engine/commands/command.ts";
import {
  clientCaching,
  clientGetredir,
  clientTracking,
  clientTrackinginfo,
} from "./client-tracking.ts";
import {
  clientCapa,
  clientGetname,
  clientId,
  clientInfo,
  clientList,
  clientSetinfo,
  clientSetname,
} from "./client-identity.ts";
import { answerLater } from "../replies.ts";
import { clientKill } from "./client-kill.ts";
import { helpCommand } from "../../../engine/commands/registry/help.ts";
import { edge, type EdgeContext, type LaterContext } from "../edge-command.ts";
import { SYNTAX_ERROR, NOT_AN_INTEGER } from "../../../engine/commands/error-texts.ts";
import { parseInt64, parseInteger } from "../../../engine/commands/arguments/integer.ts";
import { subcommandSyntaxText } from "../../../engine/commands/registry/refusal.ts";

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

export const clientPause: EdgeCommand = edge("client|pause", "connection", {
  summary: "Suspends command processing on all nodes for a given time",
  differs: "`CLIENT UNPAUSE` is served during the pause",
  since: "3.0.0",
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: "timeout:integer [mode: WRITE | ALL]@6.2.0",
  history: [["6.2.0", "Added the `WRITE` mode."]],
  run(context) {
    const { argv, reply, server } = context;
    if (argv.count > 4) return reply.error(subcommandSyntaxText(argv, "CLIENT"));
    const isForWrites = argv.count === 4 && argv.isWord(3, "WRITE");
    if (argv.count === 4 && !isForWrites && !argv.isWord(3, "ALL")) {
      return reply.error("ERR CLIENT PAUSE mode must be WRITE or ALL");
    }
    const milliseconds = parseInt64(argv.buffer, argv.starts[2], argv.ends[2]);
    if (milliseconds === null) return reply.error("ERR timeout is not an integer or out of range");
    if (milliseconds < 0n) return reply.error("ERR timeout is negative");
    const held = isForWrites ? "writes" : "all";
    server.pause.begin(held, Number(milliseconds));
    return server.otherNodes.pause(held, Number(milliseconds), okWhenDone(context));
  },
});

/** Returns a function that replies OK. A transaction cannot wait, so it gets the reply at once. */
function okWhenDone(context: EdgeContext): () => void {
  if (context.answersNow) {
    context.reply.ok();
    return () => undefined;
  }
  const answer = context.answerLater();
  return () => answer((reply) => reply.ok());
}

export const clientUnpause: EdgeCommand = edge("client|unpause", "connection", {
  summary: "Resumes command processing on all nodes",
  complexity: "O(N) where N is the number of paused connections",
  since: "6.2.0",
  flags: ["admin", "noscript", "loading", "stale"],
  run: (context) => {
    context.server.pause.end();
    context.server.otherNodes.unpause(okWhenDone(context));
  },
});

export const clientUnblock: EdgeCommand = edge("client|unblock", "connection", {
  answersLater: false,
  summary: "Unblocks a client of any node that is waiting in a blocking command",
  differs: "in a transaction, the reply is 0 for a client of another node",
  since: "5.0.0",
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: "client-id:integer [unblock-type: TIMEOUT | ERROR]",
  run: runUnblock,
});

function runUnblock(context: LaterContext): void {
  const { argv, reply, server } = context;
  if (argv.count > 4) return reply.error(subcommandSyntaxText(argv, "CLIENT"));
  const isError = argv.count > 3 && argv.isWord(3, "ERROR");
  if (argv.count > 3 && !isError && !argv.isWord(3, "TIMEOUT"))
    return reply.error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  const id = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (id === null) return reply.error(NOT_AN_INTEGER);
  const client = server.clientById(Number(id));
  const how = isError ? "error" : "timeout";
  if (client === undefined) return unblockElsewhere(context, Number(id), how);
  if (context.answersNow) {
    reply.integer(client.isBlocked ? 1 : 0);
    return client.unblock(how, () => undefined);
  }
  const state = { isAnswered: false, isGone: false };
  let waiting: { resume(): void } | null = null;
  // Whether the blocked client was served first is known only once the cancellation is committed.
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

const UNBLOCK_UNCONFIRMED =
  "UNKNOWNOUTCOME the client's node did not reply in time, so the client may have been unblocked";

function unblockElsewhere(context: LaterContext, id: number, how: "timeout" | "error"): void {
  const { remoteClients } = context.server;
  if (context.answersNow || remoteClients.nodes().length === 0) {
    context.reply.integer(0);
    return remoteClients.unblock(id, how, () => undefined);
  }
  const answer = answerLater(context);
  return remoteClients.unblock(id, how, (hasEnded) =>
    answer((reply) =>
      hasEnded === null ? reply.error(UNBLOCK_UNCONFIRMED) : reply.integer(hasEnded ? 1 : 0),
    ),
  );
}

/** CLIENT HELP: the text of Redis, without unsupported subcommands. */
const clientHelp: EdgeCommand = helpCommand("client", { group: "connection", since: "5.0.0" }, [
  "CACHING (YES|NO)",
  "    Enable/disable tracking of the keys for next command in OPTIN/OPTOUT modes.",
  "GETREDIR",
  "    Return the client ID we are redirecting to when tracking is enabled.",
  "GETNAME",
  "    Return the name of the current connection.",
  "ID",
  "    Return the ID of the current connection.",
  "INFO",
  "    Return information about the current client connection.",
  "KILL <ip:port>",
  "    Kill connection made from <ip:port>.",
  "KILL <option> <value> [<option> <value> [...]]",
  "    Kill connections. Options are:",
  "    * ADDR (<ip:port>|<unixsocket>:0)",
  "      Kill connections made from the specified address",
  "    * LADDR (<ip:port>|<unixsocket>:0)",
  "      Kill connections made to specified local address",
  "    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)",
  "      Kill connections by type.",
  "    * USER <username>",
  "      Kill connections authenticated by <username>.",
  "    * SKIPME (YES|NO)",
  "      Skip killing current connection (default: yes).",
  "LIST [options ...]",
  "    Return information about client connections. Options:",
  "    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)",
  "      Return clients of specified type.",
  "UNPAUSE",
  "    Stop the current client pause, resuming traffic.",
  "PAUSE <timeout> [WRITE|ALL]",
  "    Suspend all, or just write, clients for <timeout> milliseconds.",
  "REPLY (ON|OFF|SKIP)",
  "    Control the replies sent to the current connection.",
  "SETINFO (LIB-NAME|LIB-VER) <value>",
  "    Set the name or version of the client library.",
  "SETNAME <name>",
  "    Assign the name <name> to the current connection.",
  "UNBLOCK <clientid> [TIMEOUT|ERROR]",
  "    Unblock the specified blocked client.",
  "NO-EVICT (ON|OFF)",
  "    Protect current client connection from eviction.",
  "NO-TOUCH (ON|OFF)",
  "    Do not count accesses of this connection as use of keys.",
]);

export const client: ContainerCommand = container("client", "connection", {
  summary: "A container for commands about connections",
  since: "2.4.0",
  subcommands: [
    clientCaching,
    clientCapa,
    clientGetname,
    clientGetredir,
    clientHelp,
    clientId,
    clientInfo,
    clientKill,
    clientList,
    clientNoEvict,
    clientNoTouch,
    clientPause,
    clientReply,
    clientSetinfo,
    clientSetname,
    clientTracking,
    clientTrackinginfo,
    clientUnblock,
    clientUnpause,
  ],
});
