import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { replyByteStrings } from "./byte-string.ts";

/** ACL LIST: the users as lines of the ACL file, in the order of their names. */
export const aclList: EdgeCommand = {
  kind: "edge",
  name: "acl|list",
  summary: "Lists all users in ACL file format",
  differs: "returns command rules as they were entered, and slow password hashes",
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
      users.map((user) => user.describe()),
    );
  },
};
