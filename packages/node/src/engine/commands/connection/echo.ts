import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, KeyContext } from "../command.ts";

/** ECHO message */
export const echo: EdgeCommand = {
  kind: "edge",
  name: "echo",
  summary: "Returns the given string",
  complexity: "O(1)",
  since: "1.0.0",
  group: "connection",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["loading", "stale", "fast"],
  categories: ["fast", "connection"],
  keySpecs: [],
  arguments: [{ name: "message", type: "string" }],
  run: runEcho,
  runInScript: runEcho,
};

function runEcho({ argv, reply }: Pick<KeyContext, "argv" | "reply">): void {
  reply.bulkRange(argv.buffer, argv.starts[1], argv.ends[1]);
}
