/** The CLIENT subcommands that name and describe connections. */
import { LEVEL_0_2 } from "../../../engine/feature-level.ts";
import { parseInteger } from "../../../engine/commands/arguments/integer.ts";
import { edge, type LaterContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { quotedArgument, syntaxErrorText } from "../../../engine/commands/registry/refusal.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import { clientLine, clientTypeOf } from "../../../security/client/client-line.ts";
import type { ClientFilter } from "../../pubsub/remote-clients.ts";
import { answerLater } from "../replies.ts";
import { readClientType, unknownClientType } from "./client-kill.ts";

export const clientId: EdgeCommand = edge("client|id", "connection", {
  summary: "Returns the ID of the connection",
  since: "5.0.0",
  flags: ["noscript", "loading", "stale"],
  run: ({ reply, client }) => reply.integer(client.id),
});

export const clientGetname: EdgeCommand = edge("client|getname", "connection", {
  summary: "Returns the name of this connection",
  since: "2.6.9",
  flags: ["noscript", "loading", "stale"],
  run: ({ reply, client }) => {
    if (client.name === "") reply.nullBulk();
    else reply.bulkText(client.name);
  },
});

/** CLIENT SETNAME connection-name: an empty name clears it. */
export const clientSetname: EdgeCommand = edge("client|setname", "connection", {
  summary: "Sets the name of the connection",
  since: "2.6.9",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  flags: ["noscript", "loading", "stale"],
  syntax: "connection-name",
  run: ({ argv, reply, client }) => {
    const name = argv.latin1(2);
    if (!isPrintable(name)) return reply.error(INVALID_CLIENT_NAME);
    client.name = name;
    reply.ok();
  },
});

/** CLIENT SETINFO LIB-NAME libname | LIB-VER libver: from Redis 7.2, as current client libraries send it. */
export const clientSetinfo: EdgeCommand = edge("client|setinfo", "connection", {
  summary: "Sets the name or version of the client library",
  since: "7.2.0",
  flags: ["noscript", "loading", "stale"],
  syntax: "<attr: LIB-NAME libname | LIB-VER libver>",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  run({ argv, reply, client }) {
    const isName = argv.isWord(2, "LIB-NAME");
    if (!isName && !argv.isWord(2, "LIB-VER"))
      return reply.error(`ERR Unrecognized option '${quotedArgument(argv, 2)}'`);
    const value = argv.latin1(3);
    if (!isPrintable(value)) {
      const attribute = argv.latin1(2);
      reply.error(`ERR ${attribute} cannot contain spaces, newlines or special characters.`);
      return;
    }
    if (isName) client.libraryName = value;
    else client.libraryVersion = value;
    reply.ok();
  },
});

/** CLIENT CAPA capability [capability ...], from Valkey */
export const clientCapa: EdgeCommand = edge("client|capa", "connection", {
  summary: "Declares capabilities of the client, as in Valkey",
  since: "8.0.0",
  needsLevel: LEVEL_0_2,
  flags: ["noscript", "loading", "stale", "allow_busy"],
  differs: "has no effect, because every node accepts writes and none redirects",
  syntax: "capability...",
  run: ({ reply }) => reply.ok(),
});

export const clientInfo: EdgeCommand = edge("client|info", "connection", {
  summary: "Returns information about this connection",
  since: "6.2.0",
  flags: ["noscript", "loading", "stale"],
  tips: ["nondeterministic_output"],
  run: ({ reply, client, server }) =>
    reply.verbatim("txt", Buffer.from(`${clientLine(client, server.nowMs())}\n`, "latin1")),
});

export const clientList: EdgeCommand = edge("client|list", "connection", {
  answersLater: false,
  summary: "Returns information about the connections of all nodes",
  differs:
    "omits the connections of unreachable nodes, and in a transaction those of all other nodes",
  complexity: "O(N) where N is the number of connections",
  since: "2.4.0",
  flags: ["admin", "noscript", "loading", "stale"],
  syntax:
    "[TYPE <client-type: NORMAL | MASTER | REPLICA | PUBSUB>]@5.0.0 " +
    "[ID client-id:integer...]@6.2.0",
  history: [
    ["2.8.12", "Added the `id` field."],
    ["5.0.0", "Added the `TYPE` filter."],
    ["6.0.0", "Added the `user` field."],
    ["6.2.0", "Added the `argv-mem`, `tot-mem`, `laddr` and `redir`, and the filter `ID` fields."],
    ["7.0.0", "Added the `resp`, `multi-mem`, `rbs` and `rbp` fields."],
    ["7.0.3", "Added the `ssub` field."],
    ["7.2.0", "Added the `lib-name` and `lib-ver` fields."],
    ["7.4.0", "Added the `watch` field."],
    ["8.0.0", "Added the `io-thread` field."],
  ],
  tips: ["nondeterministic_output"],
  run: runList,
});

function runList(context: LaterContext): void {
  const { argv, server } = context;
  const filter = readListFilter(argv);
  if (typeof filter === "string") return context.reply.error(filter);
  const { type, ids } = filter;
  const nowMs = server.nowMs();
  const own = new Map<number, string>();
  for (const client of ids?.flatMap((id) => server.clientById(id) ?? []) ?? server.clients()) {
    if (type === undefined || clientTypeOf(client) === type)
      own.set(client.id, clientLine(client, nowMs));
  }
  const write = (reply: Reply, remote: ReadonlyMap<number, string>): void => {
    const lines = ids?.flatMap((id) => own.get(id) ?? remote.get(id) ?? []) ?? [
      ...remote.values(),
      ...own.values(),
    ];
    reply.verbatim("txt", Buffer.from(lines.map((line) => `${line}\n`).join(""), "latin1"));
  };
  const isComplete = server.remoteClients.nodes().length === 0 || ids?.every((id) => own.has(id));
  if (context.answersNow || isComplete === true) return write(context.reply, new Map());
  const answer = answerLater(context);
  return server.remoteClients.list(filter, (remote) => answer((reply) => write(reply, remote)));
}

/** Returns an error text for invalid arguments. */
function readListFilter(argv: Argv): ClientFilter | string {
  if (argv.count === 2) return {};
  if (argv.count === 4 && argv.isWord(2, "TYPE")) {
    const type = readClientType(argv, 3);
    return type === null ? unknownClientType(argv, 3) : { type };
  }
  if (argv.count > 3 && argv.isWord(2, "ID")) {
    const ids: number[] = [];
    for (let index = 3; index < argv.count; index++) {
      const id = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
      if (id === null) return "ERR Invalid client ID";
      ids.push(Number(id));
    }
    return { ids };
  }
  return syntaxErrorText(argv, "CLIENT LIST");
}

export const INVALID_CLIENT_NAME =
  "ERR Client names cannot contain spaces, newlines or special characters.";

/**
 * Whether latin1 text is printable ASCII without spaces. Other client or library names would break the lines of CLIENT
 * LIST.
 */
export function isPrintable(text: string): boolean {
  return /^[!-~]*$/.test(text);
}
