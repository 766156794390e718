import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../../command.ts";
import { memoryReport } from "./memory-report.ts";

/** MEMORY DOCTOR */
export const memoryDoctor: EdgeCommand = {
  kind: "edge",
  name: "memory|doctor",
  summary: "Says what is remarkable about the memory of this node",
  differs: "in words of its own; `FERRITE.DOCTOR` looks at all else too",
  complexity: "O(N) in the connections",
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
