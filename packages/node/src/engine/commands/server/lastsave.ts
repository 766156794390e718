import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import { lastSaveSeconds } from "./last-save.ts";

/** LASTSAVE */
export const lastsave: EdgeCommand = {
  kind: "edge",
  name: "lastsave",
  summary: "Returns the Unix time of the last snapshot",
  differs: "returns the node's start time until it writes a snapshot",
  complexity: "O(1)",
  since: "1.0.0",
  group: "server",
  arity: 1,
  needsLevel: BASE_LEVEL,
  flags: ["loading", "stale", "fast"],
  categories: ["admin", "fast", "dangerous"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output"],
  run: runLastsave,
};

function runLastsave({ reply, server }: EdgeContext): void {
  reply.integer(lastSaveSeconds(server));
}
