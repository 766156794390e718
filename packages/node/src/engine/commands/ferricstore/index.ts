/** The commands from FerricStore: compare-and-set, locks, rate limits and stampede protection. */
import { commandsIn } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import { cas } from "./cas.ts";
import * as lockCommands from "./lock-commands.ts";
import * as fetchOrComputeCommands from "./fetch-or-compute.ts";
import * as keyInfoCommands from "./key-info.ts";
import { ratelimitAdd } from "./ratelimit-add.ts";

export const ferricstoreCommands: readonly CommandSpec[] = [
  ...commandsIn(lockCommands, fetchOrComputeCommands, keyInfoCommands),
  cas,
  ratelimitAdd,
];
