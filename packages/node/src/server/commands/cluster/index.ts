/** The cluster commands. */
import type { CommandSpec } from "../../../engine/commands/command.ts";
import { asking, readonly, readwrite } from "./routing-commands.ts";
import { cluster } from "./cluster.ts";

export const clusterCommands: readonly CommandSpec[] = [asking, cluster, readonly, readwrite];
