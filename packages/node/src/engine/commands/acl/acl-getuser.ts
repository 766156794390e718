import type { SelectorDescription, User } from "@ferrite/acl";
import { BASE_LEVEL } from "../../feature-level.ts";
import type { Reply } from "../../resp/reply.ts";
import type { EdgeContext, EdgeCommand } from "../command.ts";
import { replyByteStrings, replyBytes } from "./byte-string.ts";

/**
 * ACL GETUSER username: Redis' map. Limits that Redis does not know (expire-at, max-clients, ops-per-sec) follow behind
 * its fields, and only where the user has them.
 */
export const aclGetuser: EdgeCommand = {
  kind: "edge",
  name: "acl|getuser",
  summary: "Returns information about the rules of a user",
  differs:
    "returns command rules as they were entered, slow password hashes, and limits that Redis " +
    "does not have",
  complexity: "O(N) where N is the number of rules and passwords of the user",
  since: "6.0.0",
  group: "server",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [{ name: "username", type: "string" }],
  history: [
    ["6.2.0", "Added channel patterns."],
    ["7.0.0", "Added selectors; patterns are returned in rule syntax."],
  ],
  run: runGetuser,
};

/** Its fields; each of `selectors` is a map of three. */
const REDIS_FIELDS = 6;

function runGetuser({ argv, reply, server }: EdgeContext): void {
  const user = server.access.users().get(argv.latin1(2));
  if (user === undefined) return reply.nullBulk();
  const [own, ...selectors] = user.selectors();
  const limits = limitsOf(user);
  reply.map(REDIS_FIELDS + limits.length + Number(own.databases !== undefined));
  replyFlags(reply, user.flags());
  reply.bulkText("passwords");
  replyByteStrings(reply, user.passwords);
  replySelector(reply, own);
  reply.bulkText("selectors");
  reply.array(selectors.length);
  for (const selector of selectors) {
    reply.map(3 + Number(selector.databases !== undefined));
    replySelector(reply, selector);
  }
  for (const [name, value] of limits) {
    reply.bulkText(name);
    reply.integer(value);
  }
}

function replyFlags(reply: Reply, flags: readonly string[]): void {
  reply.bulkText("flags");
  reply.set(flags.length);
  for (const flag of flags) reply.bulkText(flag);
}

/** Three names and their values, and Valkey's `databases` where they are restricted. */
function replySelector(
  reply: Reply,
  { commands, keys, channels, databases }: SelectorDescription,
): void {
  reply.bulkText("commands");
  replyBytes(reply, commands);
  reply.bulkText("keys");
  replyBytes(reply, keys);
  reply.bulkText("channels");
  replyBytes(reply, channels);
  if (databases === undefined) return;
  reply.bulkText("databases");
  reply.bulkText(databases);
}

/** In the units of the rules that set them: seconds since 1970, connections, commands a second. */
function limitsOf(user: User): readonly (readonly [string, number])[] {
  const all: readonly (readonly [string, number])[] = [
    ["expire-at", Math.ceil(user.expiresAtMs / 1000)],
    ["max-clients", user.clientsMax],
    ["ops-per-sec", user.operationsPerSecondMax],
  ];
  return all.filter(([, value]) => value > 0);
}
