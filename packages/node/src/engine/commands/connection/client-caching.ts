import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";

const NOT_TRACKING =
  "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled";

/** CLIENT CACHING YES|NO: about the next command. */
export const clientCaching: EdgeCommand = {
  kind: "edge",
  name: "client|caching",
  summary: "Sets whether the keys that the next command reads are tracked",
  complexity: "O(1)",
  since: "6.0.0",
  group: "connection",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["noscript", "loading", "stale"],
  categories: ["slow", "connection"],
  keySpecs: [],
  arguments: [
    {
      name: "mode",
      type: "oneof",
      arguments: [
        { name: "yes", type: "pure-token", token: "YES" },
        { name: "no", type: "pure-token", token: "NO" },
      ],
    },
  ],
  run: ({ argv, reply, client: { tracking } }) => {
    if (tracking === null) return reply.error(NOT_TRACKING);
    const isYes = argv.isWord(2, "YES");
    if (!isYes && !argv.isWord(2, "NO")) return reply.error(SYNTAX_ERROR);
    if (isYes ? !tracking.isOptIn : !tracking.isOptOut) {
      const [word, mode] = isYes ? ["YES", "OPTIN"] : ["NO", "OPTOUT"];
      const text = `ERR CLIENT CACHING ${word} is only valid when tracking is enabled in ${mode} mode.`;
      return reply.error(text);
    }
    tracking.isCachingGiven = true;
    reply.ok();
  },
};
