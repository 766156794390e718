import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { replyByteStrings } from "./byte-string.ts";

/** ACL USERS: names, in the order of their bytes. */
export const aclUsers: EdgeCommand = {
  kind: "edge",
  name: "acl|users",
  summary: "Lists the names of all users",
  complexity: "O(N) where N is the number of users",
  since: "6.0.0",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  run: ({ reply, server }) => {
    const users = server.access.users().all();
    replyByteStrings(
      reply,
      users.map((user) => user.name),
    );
  },
};
