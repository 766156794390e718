/**
 * Reads a node's settings from the command line, the environment and its file, for all commands that use its data
 * directory.
 */
import {
  parseConfig,
  plainVariable,
  readConfigFile,
  acceptedNames,
  REDIS_DIRECTIVES,
  SETTING_FIELDS,
  SETTINGS,
  type NodeConfig,
  type HostFacts,
  type FlagValue,
  type SettingField,
} from "@ferrite/node/config";
import { memoryFacts } from "@ferrite/node/machine";
import { isThere } from "@ferrite/node/text-files";
import type { World } from "../world.ts";
import type { GivenStart } from "./start-failure.ts";
import { InvalidArgumentError, Option, type Command } from "commander";

/** Alternative flags for a setting. */
const SECOND_FLAGS: Readonly<Partial<Record<SettingField, string>>> = { dataDir: "--data-dir" };

/**
 * The value syntax of Redis flags that do not take exactly one value. `ferrite dev` passes `--supervised` without a
 * value.
 */
const REDIS_VALUES: Readonly<Record<string, string>> = {
  save: "<value...>",
  supervised: "[by]",
};

/** Adds a flag for every setting. Uncommon ones are hidden from the help. */
export function addSettingOptions(command: Command): Command {
  for (const field of SETTING_FIELDS) {
    const setting = SETTINGS[field];
    const flag = `--${setting.name}`;
    const second = SECOND_FLAGS[field];
    const flags = second === undefined ? flag : `${second}, ${flag}`;
    const option = new Option(`${flags} <${placeholder(setting.kind.label)}>`, help(field));
    command.addOption(setting.common ? option : option.hideHelp());
    for (const alias of acceptedNames(field).filter((name) => name !== setting.name)) {
      command.addOption(new Option(`--${alias} <value>`, help(field)).hideHelp());
    }
  }
  // Accept the flags of Redis start scripts. They are interpreted like the same directives in a file.
  for (const name of REDIS_DIRECTIVES) {
    command.addOption(new Option(`--${name} ${REDIS_VALUES[name] ?? "<value>"}`).hideHelp());
  }
  return command.option(
    "--set <name=value>",
    "any setting, also those not listed here (repeatable)",
    collectSet,
    [],
  );
}

function help(field: SettingField): string {
  const { about, defaultText, defaultMeaning } = SETTINGS[field];
  const sentence = about.slice(0, about.indexOf(".") + 1) || about;
  const shown = defaultMeaning ?? defaultText;
  return shown === "" ? sentence : `${sentence} Default: ${shown}`;
}

function placeholder(label: string): string {
  const word = /^[a-z:]+$/.exec(label)?.[0];
  return word ?? "value";
}

/** Converts the parsed flags to configuration input. A setting's own flag overrides `--set`. */
export function givenFlags(options: Readonly<Record<string, unknown>>): FlagValue[] {
  const sets = (options["set"] as readonly FlagValue[] | undefined) ?? [];
  const flags: FlagValue[] = [...sets];
  // The preferred name comes last, so it wins if both names of a setting are given.
  for (const name of SETTING_FIELDS.flatMap((field) => acceptedNames(field).toReversed())) {
    const value = options[new Option(`--${name} <value>`).attributeName()];
    if (typeof value === "string") flags.push({ name, value, flag: `--${name}` });
  }
  for (const name of REDIS_DIRECTIVES) {
    const value = options[new Option(`--${name} <value>`).attributeName()];
    const text = Array.isArray(value) ? value.join(" ") : value;
    if (typeof text === "string") flags.push({ name, value: text, flag: `--${name}` });
  }
  return flags;
}

/** Parses `name=value`. The flag's display text has only the name, because the value may be a password. */
export function collectSet(text: string, previous: readonly FlagValue[]): FlagValue[] {
  const at = text.indexOf("=");
  if (at < 1) throw new InvalidArgumentError("It must be name=value.");
  const name = text.slice(0, at);
  return [...previous, { name, value: text.slice(at + 1), flag: `--set ${name}` }];
}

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
  const host = hostFacts(world, Number(options["localNodes"] ?? 1));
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

/** The properties of the machine on which the settings depend. `nodeCount` nodes share its memory. */
export function hostFacts(world: World, nodeCount = 1): HostFacts {
  const { hostname, workingDirectory, isTerminal, environment } = world;
  const { HOME: homeDirectory = "" } = environment;
  return {
    hostname,
    workingDirectory,
    isTerminal,
    homeDirectory,
    ...memoryFacts(nodeCount),
    exists: isThere,
  };
}
