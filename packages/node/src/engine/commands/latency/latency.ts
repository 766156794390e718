import { BASE_LEVEL } from "../../feature-level.ts";
import type { ContainerCommand } from "../command.ts";
import { latencyDoctor } from "./latency-doctor.ts";
import { latencyGraph } from "./latency-graph.ts";
import { latencyHelp } from "./latency-help.ts";
import { latencyHistogram } from "./latency-histogram.ts";
import { latencyHistory } from "./latency-history.ts";
import { latencyLatest } from "./latency-latest.ts";
import { latencyReset } from "./latency-reset.ts";

/** LATENCY DOCTOR | GRAPH | HELP | HISTOGRAM | HISTORY | LATEST | RESET */
export const latency: ContainerCommand = {
  kind: "container",
  name: "latency",
  summary: "A container for latency diagnostics commands",
  complexity: "Depends on the subcommand",
  since: "2.8.13",
  group: "server",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  subcommands: [
    latencyDoctor,
    latencyGraph,
    latencyHelp,
    latencyHistogram,
    latencyHistory,
    latencyLatest,
    latencyReset,
  ],
};
