import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import { lastSaveSeconds } from "./last-save.ts";

/** LASTSAVE */
export const lastsave: EdgeCommand = {
  kind: "edge",
  name: "lastsave",
  summary: "Tells when a snapshot was last written",
  differs: "the start of the node, as long as it has written none since",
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
