import { BASE_LEVEL } from "../../feature-level.ts";
import type { LaterContext, EdgeCommand } from "../command.ts";
import { answerLater } from "./answer-later.ts";
import { proposeWith } from "./propose-users.ts";

/**
 * ACL LOAD: the users of this node's ACL file become the users of the whole cluster, all of them or, when a line is
 * wrong, none.
 */
export const aclLoad: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "acl|load",
  summary: "Reloads all users from the ACL file",
  differs:
    "replaces the users of the whole cluster; without `aclfile` it reads `acl.conf` in the data directory",
  complexity: "O(N) where N is the number of users",
  since: "6.0.0",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  run: runLoad,
};

function runLoad(context: LaterContext): void {
  const { server, client } = context;
  const answer = answerLater(context);
  void server.access.file.read().then((file) => {
    if (!file.ok) return answer((reply) => reply.error(file.errorText));
    return proposeWith(
      { server, client },
      { kind: "replace", lines: file.lines },
      { answer, write: (reply) => reply.ok() },
    );
  });
}
