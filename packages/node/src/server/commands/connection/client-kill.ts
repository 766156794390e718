import { edge, type EdgeContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import type { ClientView } from "../../../security/client/client-view.ts";
import { clientTypeOf, type ClientType } from "../../../security/client/client-line.ts";
import type { KillFilter } from "../../pubsub/other-nodes.ts";
import type { ServerView } from "../server-view.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import { SYNTAX_ERROR } from "../../../engine/commands/error-texts.ts";
import { parseInteger } from "../../../engine/commands/arguments/integer.ts";
import { quotedArgument, syntaxErrorText } from "../../../engine/commands/registry/refusal.ts";
import type { Argv } from "../../../engine/resp/argv.ts";

const TYPES: readonly (readonly [string, ClientType])[] = [
  ["NORMAL", "normal"],
  ["SLAVE", "replica"],
  ["REPLICA", "replica"],
  ["PUBSUB", "pubsub"],
  ["MASTER", "master"],
];

export function readClientType(argv: Argv, index: number): ClientType | null {
  for (const [word, type] of TYPES) if (argv.isWord(index, word)) return type;
  return null;
}

export function unknownClientType(argv: Argv, index: number): string {
  return `ERR Unknown client type '${quotedArgument(argv, index)}'`;
}

/** CLIENT KILL ip:port, and CLIENT KILL with filters. */
export const clientKill: EdgeCommand = edge("client|kill", "connection", {
  summary: "Closes connections on all nodes",
  differs: "in a transaction, the reply counts only the connections of this node",
  complexity: "O(N) where N is the number of connections",
  since: "2.4.0",
  arity: -3,
  flags: ["admin", "noscript", "loading", "stale"],
  syntax:
    "<filter: old-format(ip:port)!2.8.12 | <new-format: [ID client-id:integer]@2.8.12 | " +
    "[TYPE <client-type: NORMAL | MASTER@3.2.0 | SLAVE | REPLICA@5.0.0 | PUBSUB>]@2.8.12 | " +
    "[USER username] | [ADDR addr(ip:port)] | [LADDR laddr(ip:port)]@6.2.0 | " +
    "[SKIPME <skipme: YES | NO>] | [MAXAGE maxage:integer]@7.4.0>...>",
  history: [
    ["2.8.12", "Added filters as an alternative to an address."],
    ["2.8.12", "Added the `ID` filter."],
    ["3.2.0", "`TYPE master`."],
    ["5.0.0", "`TYPE replica`; `slave` means the same."],
    ["6.2.0", "Added the `LADDR` filter."],
    ["7.4.0", "Added the `MAXAGE` filter."],
  ],
  run(context) {
    const { argv, reply } = context;
    if (argv.count === 3) {
      killEverywhere(context, { address: argv.latin1(2), skipSelf: false }, (to, count) =>
        count === 0 ? to.error("ERR No such client") : to.ok(),
      );
      return;
    }
    const filter: OwnFilter = { skipSelf: true };
    for (let index = 2; index < argv.count; index += 2) {
      const problem = index + 1 < argv.count ? readFilter(context, index, filter) : SYNTAX_ERROR;
      if (problem !== null) return reply.error(problem);
    }
    killEverywhere(context, filter, (to, count) => to.integer(count));
  },
});

interface OwnFilter extends KillFilter {
  skipSelf: boolean;
}

/** Parses the filter at `index` and its value into `filter`. Returns an error text or null. */
function readFilter(context: EdgeContext, index: number, filter: OwnFilter): string | null {
  const { argv } = context;
  const value = index + 1;
  if (argv.isWord(index, "ID")) {
    const id = parseInteger(argv.buffer, argv.starts[value], argv.ends[value]);
    if (id === null || id < 1) return "ERR client-id should be greater than 0";
    filter.id = Number(id);
  } else if (argv.isWord(index, "TYPE")) {
    const type = readClientType(argv, value);
    if (type === null) return unknownClientType(argv, value);
    filter.type = type;
  } else if (argv.isWord(index, "ADDR")) {
    filter.address = argv.latin1(value);
  } else if (argv.isWord(index, "LADDR")) {
    filter.localAddress = argv.latin1(value);
  } else if (argv.isWord(index, "USER")) {
    const user = argv.latin1(value);
    if (context.server.access.users().get(user) === undefined)
      return `ERR No such user '${quotedArgument(argv, value)}'`;
    filter.user = user;
  } else if (argv.isWord(index, "MAXAGE")) {
    const seconds = parseInteger(argv.buffer, argv.starts[value], argv.ends[value]);
    if (seconds === null) return "ERR maxage is not an integer or out of range";
    if (seconds < 1) return "ERR maxage should be greater than 0";
    filter.leastAgeMs = Number(seconds) * 1000;
  } else if (argv.isWord(index, "SKIPME")) {
    const yes = argv.isWord(value, "YES");
    if (!yes && !argv.isWord(value, "NO")) return SYNTAX_ERROR;
    filter.skipSelf = yes;
  } else {
    return syntaxErrorText(argv, "CLIENT KILL");
  }
  return null;
}

/**
 * An ID or an address names one connection, so a match here ends the search. A transaction cannot wait for the other nodes, and
 * counts only the connections of this one.
 */
function killEverywhere(
  context: EdgeContext,
  { skipSelf, ...filter }: OwnFilter,
  write: (reply: Reply, count: number) => void,
): void {
  const { server, client } = context;
  const here = killMatching(server, filter, { client, skipSelf });
  if (here > 0 && (filter.id !== undefined || filter.address !== undefined))
    return write(context.reply, here);
  if (context.answersNow) {
    server.otherNodes.kill(filter, () => undefined);
    return write(context.reply, here);
  }
  const answer = context.answerLater();
  return server.otherNodes.kill(filter, (there) => answer((reply) => write(reply, here + there)));
}

/** Closes the matching connections of this node. The requesting client receives its reply first. */
export function killMatching(
  server: ServerView,
  filter: KillFilter,
  asker?: { readonly client: ClientView; readonly skipSelf: boolean },
): number {
  const { leastAgeMs = 0 } = filter;
  const matching: ClientView[] = [];
  for (const client of server.clients()) {
    const isYounger = leastAgeMs > 0 && server.nowMs() - client.connectedAtMs < leastAgeMs;
    const isSpared = isYounger || (client === asker?.client && asker.skipSelf);
    if (!isSpared && matches(client, filter)) matching.push(client);
  }
  for (const client of matching) client.close(client === asker?.client);
  return matching.length;
}

function matches(client: ClientView, filter: KillFilter): boolean {
  if (filter.id !== undefined && client.id !== filter.id) return false;
  if (filter.type !== undefined && filter.type !== clientTypeOf(client)) return false;
  if (filter.address !== undefined && client.address !== filter.address) return false;
  if (filter.localAddress !== undefined && client.localAddress !== filter.localAddress)
    return false;
  return filter.user === undefined || client.user === filter.user;
}
