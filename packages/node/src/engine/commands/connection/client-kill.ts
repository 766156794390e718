import { BASE_LEVEL } from "../../feature-level.ts";
import { arg, edge, multiple, oneOf, optional, word } from "../builders.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import type { ClientView } from "../views/client-view.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { quotedArgument } from "../registry/refusal.ts";
import { clientTypeOf, readClientType, unknownClientType, type ClientType } from "./client-type.ts";

/** CLIENT KILL ip:port, and CLIENT KILL with filters. */
export const clientKill: EdgeCommand = edge("client|kill", "connection", {
  summary: "Closes connections",
  complexity: "O(N) where N is the number of connections",
  since: "2.4.0",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  arguments: [
    oneOf(
      "filter",
      { ...arg("ip:port", "string"), deprecatedSince: "2.8.12" },
      multiple(
        oneOf(
          "new-format",
          { ...optional(arg("client-id", "integer", "ID")), since: "2.8.12" },
          {
            ...optional(
              oneOf(
                "normal_master_slave_pubsub",
                word("NORMAL"),
                { ...word("MASTER"), since: "3.2.0" },
                word("SLAVE"),
                { ...word("REPLICA"), since: "5.0.0" },
                word("PUBSUB"),
              ),
            ),
            token: "TYPE",
            since: "2.8.12",
          },
          optional(arg("username", "string", "USER")),
          optional(arg("ip:port", "string", "ADDR")),
          { ...optional(arg("ip:port", "string", "LADDR")), since: "6.2.0" },
          optional(arg("yes/no", "string", "SKIPME")),
          { ...optional(arg("maxage", "integer", "MAXAGE")), since: "7.4.0" },
        ),
      ),
    ),
  ],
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
      const killed = killMatching(context, { address: argv.latin1(2), skipSelf: false });
      if (killed === 0) reply.error("ERR No such client");
      else reply.ok();
      return;
    }
    const filter: KillFilter = { skipSelf: true };
    for (let index = 2; index < argv.count; index += 2) {
      const problem = index + 1 < argv.count ? readFilter(context, index, filter) : SYNTAX_ERROR;
      if (problem !== null) {
        reply.error(problem);
        return;
      }
    }
    reply.integer(killMatching(context, filter));
  },
});

interface KillFilter {
  id?: number;
  type?: ClientType;
  address?: string;
  localAddress?: string;
  user?: string;
  /** Younger connections do not match. */
  leastAgeSeconds?: number;
  skipSelf: boolean;
}

/** Parses the filter at `index` and its value into `filter`. Returns an error text or null. */
function readFilter(context: EdgeContext, index: number, filter: KillFilter): string | null {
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
    filter.leastAgeSeconds = Number(seconds);
  } else if (argv.isWord(index, "SKIPME")) {
    const yes = argv.isWord(value, "YES");
    if (!yes && !argv.isWord(value, "NO")) return SYNTAX_ERROR;
    filter.skipSelf = yes;
  } else {
    return SYNTAX_ERROR;
  }
  return null;
}

/** Closes the matching connections. The requesting client receives its reply first. */
function killMatching(context: EdgeContext, filter: KillFilter): number {
  const matching: ClientView[] = [];
  for (const client of context.server.clients()) {
    const spared =
      (filter.skipSelf && client === context.client) || isYounger(context, client, filter);
    if (!spared && matches(client, filter)) matching.push(client);
  }
  for (const client of matching) client.close(client === context.client);
  return matching.length;
}

function isYounger(
  { server }: EdgeContext,
  { connectedAtMs }: ClientView,
  { leastAgeSeconds }: KillFilter,
): boolean {
  return leastAgeSeconds !== undefined && server.nowMs() - connectedAtMs < leastAgeSeconds * 1000;
}

function matches(client: ClientView, filter: KillFilter): boolean {
  if (filter.id !== undefined && client.id !== filter.id) return false;
  if (filter.type !== undefined && filter.type !== clientTypeOf(client)) return false;
  if (filter.address !== undefined && client.address !== filter.address) return false;
  if (filter.localAddress !== undefined && client.localAddress !== filter.localAddress)
    return false;
  return filter.user === undefined || client.user === filter.user;
}
