import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { answerLater } from "./answer-later.ts";

/** ACL SAVE: writes all users into the ACL file of this node. */
export const aclSave: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "acl|save",
  summary: "Writes all users to the ACL file",
  differs: "without `aclfile` it writes `acl.conf` in the data directory",
  complexity: "O(N) where N is the number of users",
  since: "6.0.0",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  run: (context) => {
    const answer = answerLater(context);
    void context.server.access.file.save().then((errorText) => {
      answer((reply) => {
        if (errorText === null) reply.ok();
        else reply.error(errorText);
      });
    });
  },
};
