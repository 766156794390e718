import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { quotedArgument } from "../registry/refusal.ts";
import { scriptCost } from "../costs.ts";

/** FUNCTION LOAD [REPLACE] function-code */
export const functionLoad: WriteCommand = {
  kind: "write",
  name: "function|load",
  summary: "Loads a function library",
  complexity: "O(N) where N is the length of the code",
  since: "7.0.0",
  group: "scripting",
  arity: -3,
  flags: ["write", "denyoom", "noscript"],
  categories: ["write", "slow", "scripting"],
  keySpecs: [],
  arguments: [
    { name: "replace", type: "pure-token", token: "REPLACE", flags: ["optional"] },
    { name: "function-code", type: "string" },
  ],
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  needsLevel: APPLICATIONS_LEVEL,
  cost: scriptCost,
  run: ({ argv, reply, scripts, budget, slots }) => {
    const last = argv.count - 1;
    for (let index = 2; index < last; index++) {
      if (argv.isWord(index, "REPLACE")) continue;
      return reply.error(`ERR Unknown option given: ${quotedArgument(argv, index)}`);
    }
    const code = argv.latin1(last);
    // Cluster clients send the command to every shard, and the first call loads it for all of them.
    const isRepeated =
      slots?.isSharded === true && scripts.libraries.all.some((one) => one.code === code);
    const library = scripts.libraries.load(code, last > 2 || isRepeated, budget);
    if (typeof library === "string") reply.error(library);
    else reply.bulkText(library.name);
  },
};
