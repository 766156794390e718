import { BASE_LEVEL } from "../../feature-level.ts";
import type { LaterContext, EdgeCommand } from "../command.ts";
import { proposeUsers } from "./propose-users.ts";

/**
 * ACL DELUSER username [username ...]: the number of users there were. Their connections are closed on every node
 * before the answer is given.
 */
export const aclDeluser: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "acl|deluser",
  summary: "Removes users",
  differs:
    "the change applies cluster-wide, and the user's connections are closed, before the reply " +
    "is sent",
  complexity: "O(1) for each user",
  since: "6.0.0",
  group: "server",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [{ name: "username", type: "string", flags: ["multiple"] }],
  run: runDeluser,
};

function runDeluser(context: LaterContext): void {
  const { argv, reply } = context;
  const names: string[] = [];
  for (let index = 2; index < argv.count; index++) {
    const name = argv.latin1(index);
    if (name === "default") return reply.error("ERR The 'default' user cannot be removed");
    names.push(name);
  }
  return proposeUsers(context, { kind: "delete", names }, (later, count) => later.integer(count));
}
