/**
 * Reads a node's settings from the command line, the environment and its file, for all commands that use its data
 * directory.
 */
import {
  parseConfig,
  plainVariable,
  readConfigFile,
  type NodeConfig,
  type HostFacts,
} from "@ferrite/node/config";
import { memoryLimit } from "@ferrite/node/machine";
import { isThere } from "@ferrite/node/text-files";
import type { World } from "../world.ts";
import type { GivenStart } from "./other-ports.ts";
import { givenFlags } from "./setting-options.ts";

export interface GivenSettings {
  readonly config: NodeConfig;
  readonly warnings: readonly string[];
  readonly given: GivenStart;
}

/** @param options Commander's options, including `config` and those of `addSettingOptions` @throws ConfigError */
export function readSettings(
  world: World,
  options: Readonly<Record<string, unknown>>,
): GivenSettings {
  const host = hostFacts(world);
  const path = options["config"] ?? plainVariable(world.environment, "FERRITE_CONFIG");
  const file = typeof path === "string" ? path : null;
  const flags = givenFlags(options);
  const { config, warnings } = parseConfig(
    {
      flags,
      environment: world.environment,
      file: file === null ? null : readConfigFile(file, host),
    },
    host,
  );
  return { config, warnings, given: { file, flags } };
}

/** The properties of the machine on which the settings depend. */
export function hostFacts(world: World): HostFacts {
  const { hostname, workingDirectory, isTerminal, environment } = world;
  const { HOME: homeDirectory = "" } = environment;
  const { bytes, isOfGroup } = memoryLimit();
  const memoryLimitBytes = isOfGroup ? bytes : undefined;
  return {
    hostname,
    workingDirectory,
    isTerminal,
    homeDirectory,
    memoryLimitBytes,
    exists: isThere,
  };
}
