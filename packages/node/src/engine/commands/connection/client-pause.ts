import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import { parseInt64 } from "../arguments/integer.ts";
import { subcommandSyntaxText } from "../registry/subcommand-syntax.ts";

/** CLIENT PAUSE timeout [WRITE | ALL] */
export const clientPause: EdgeCommand = {
  kind: "edge",
  name: "client|pause",
  summary: "Suspends command processing for a given time",
  differs: "pauses only the clients of this node; `CLIENT UNPAUSE` is served during the pause",
  complexity: "O(1)",
  since: "2.9.50",
  group: "connection",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous", "connection"],
  keySpecs: [],
  arguments: [
    { name: "timeout", type: "integer" },
    {
      name: "mode",
      type: "oneof",
      since: "6.2.0",
      flags: ["optional"],
      arguments: [
        { name: "write", type: "pure-token", token: "WRITE" },
        { name: "all", type: "pure-token", token: "ALL" },
      ],
    },
  ],
  history: [["6.2.0", "Added the `WRITE` mode."]],
  run: runPause,
};

function runPause({ argv, reply, server }: EdgeContext): void {
  if (argv.count > 4) return reply.error(subcommandSyntaxText(argv, "CLIENT"));
  const isForWrites = argv.count === 4 && argv.isWord(3, "WRITE");
  if (argv.count === 4 && !isForWrites && !argv.isWord(3, "ALL")) {
    return reply.error("ERR CLIENT PAUSE mode must be WRITE or ALL");
  }
  const milliseconds = parseInt64(argv.buffer, argv.starts[2], argv.ends[2]);
  if (milliseconds === null) return reply.error("ERR timeout is not an integer or out of range");
  if (milliseconds < 0n) return reply.error("ERR timeout is negative");
  server.pause.begin(isForWrites ? "writes" : "all", Number(milliseconds));
  return reply.ok();
}
