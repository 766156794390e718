/** The latency family. */
import type { CommandSpec } from "../command.ts";
import { latency } from "./latency.ts";

export const latencyCommands: readonly CommandSpec[] = [latency];
