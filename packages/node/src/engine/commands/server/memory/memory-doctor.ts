import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../../command.ts";
import { memoryReport } from "./memory-report.ts";

/** MEMORY DOCTOR */
export const memoryDoctor: EdgeCommand = {
  kind: "edge",
  name: "memory|doctor",
  summary: "Reports memory problems on this node",
  differs: "the report uses Ferrite's own wording; `FERRITE.DOCTOR` runs broader checks",
  complexity: "O(N) where N is the number of connections",
  since: "4.0.0",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
  run: runDoctor,
};

function runDoctor({ reply, server }: EdgeContext): void {
  reply.verbatim("txt", memoryReport(server));
}
