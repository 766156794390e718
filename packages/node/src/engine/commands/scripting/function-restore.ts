import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import { payloadVersionMax } from "../dump/payload-version.ts";
import { readLibraries } from "../../rdb/libraries.ts";
import type { Argv } from "../../resp/argv.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { subcommandSyntaxText } from "../registry/subcommand-syntax.ts";
import type { RestorePolicy } from "../views/scripts-view.ts";
import { unpackingCharge, scriptCost } from "../costs.ts";

/** FUNCTION RESTORE serialized-value [FLUSH | APPEND | REPLACE] */
export const functionRestore: WriteCommand = {
  kind: "write",
  name: "function|restore",
  summary: "Restores libraries serialized by FUNCTION DUMP",
  complexity: "O(N) where N is the length of their code",
  since: "7.0.0",
  group: "scripting",
  arity: -3,
  flags: ["write", "denyoom", "noscript"],
  categories: ["write", "slow", "scripting"],
  keySpecs: [],
  arguments: [
    { name: "serialized-value", type: "string" },
    {
      name: "policy",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "flush", type: "pure-token", token: "FLUSH" },
        { name: "append", type: "pure-token", token: "APPEND" },
        { name: "replace", type: "pure-token", token: "REPLACE" },
      ],
    },
  ],
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  needsLevel: APPLICATIONS_LEVEL,
  cost: scriptCost,
  run: runRestore,
};

function runRestore(context: WriteContext): void {
  const { argv, reply, scripts } = context;
  if (argv.count > 4) return reply.error(subcommandSyntaxText(argv, "FUNCTION"));
  const policy = argv.count === 4 ? policyOf(argv) : "append";
  if (policy === null) {
    return reply.error(
      "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.",
    );
  }
  const codes = readLibraries(argv.bytes(2), payloadVersionMax(context), unpackingCharge(context));
  if (typeof codes === "string") return reply.error(codes);
  // Cluster clients send the command to every shard, and the first call loads it for all of them.
  const loaded =
    context.slots?.isSharded === true && policy === "append" ? scripts.libraries.all : [];
  const added = codes.filter((code) => !loaded.some((library) => library.code === code));
  const error = scripts.libraries.restore(added, policy, context.budget);
  if (error === null) reply.ok();
  else reply.error(error);
}

function policyOf(argv: Argv): RestorePolicy | null {
  if (argv.isWord(3, "APPEND")) return "append";
  if (argv.isWord(3, "REPLACE")) return "replace";
  return argv.isWord(3, "FLUSH") ? "flush" : null;
}
