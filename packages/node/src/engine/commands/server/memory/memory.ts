import { BASE_LEVEL } from "../../../feature-level.ts";
import type { ContainerCommand } from "../../command.ts";
import { memoryDoctor } from "./memory-doctor.ts";
import { memoryHelp } from "./memory-help.ts";
import { memoryMallocStats } from "./memory-malloc-stats.ts";
import { memoryPurge } from "./memory-purge.ts";
import { memoryStats } from "./memory-stats.ts";
import { memoryUsage } from "./memory-usage.ts";

/** MEMORY DOCTOR | HELP | MALLOC-STATS | PURGE | STATS | USAGE */
export const memory: ContainerCommand = {
  kind: "container",
  name: "memory",
  summary: "A container for commands about memory",
  complexity: "Depends on the subcommand",
  since: "4.0.0",
  group: "server",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  subcommands: [memoryDoctor, memoryHelp, memoryMallocStats, memoryPurge, memoryStats, memoryUsage],
};
