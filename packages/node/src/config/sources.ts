/** Parses the settings from all sources. The order of precedence is flag, environment, file, default. */
import type { ConfigProblem } from "./config-error.ts";
import { readEnvironment } from "./environment.ts";
import type { ConfigFile } from "./file/conf-file.ts";
import { readFile } from "./file/read-directives.ts";
import { Given, type GivenValue, type Origin } from "./given.ts";
import type { RenamedCommand, UserLine } from "./node-config.ts";
import {
  defaultOf,
  fieldOfName,
  SETTING_FIELDS,
  SETTINGS,
  type Setting,
  type SettingField,
  type SettingValues,
} from "./schema.ts";

/** A setting from the command line. `flag` is the original spelling, for errors. */
export interface FlagValue {
  readonly name: string;
  readonly value: string;
  readonly flag: string;
}

export interface ConfigSources {
  readonly flags?: readonly FlagValue[];
  readonly environment?: Readonly<Record<string, string | undefined>>;
  /** The result of `readConfigFile`. A file without includes needs only `path` and `content`. */
  readonly file?: ConfigFile | null;
}

/** The winning value of every setting and where each came from. */
export interface CollectedSettings {
  readonly values: SettingValues;
  readonly sourceOf: (field: SettingField) => string;
  readonly originOf: (field: SettingField) => Origin;
  readonly hasComment: (field: SettingField) => boolean;
  readonly users: readonly UserLine[];
  readonly renamedCommands: readonly RenamedCommand[];
  /** The value of `min-replicas-to-write` and its source. */
  readonly replicasToWrite: { readonly count: number; readonly source: string };
  readonly problems: readonly ConfigProblem[];
  readonly warnings: readonly string[];
}

export const DEFAULT_SOURCE = "default";

/** An invalid value is reported in `problems` and replaced by the default. */
export function collectSettings(sources: ConfigSources): CollectedSettings {
  const given = new Given();
  if (sources.file) readFile(sources.file, given);
  readEnvironment(sources.environment ?? {}, given);
  readFlags(sources.flags ?? [], given);

  const problems = [...given.problems];
  const values: Partial<Record<SettingField, unknown>> = {};
  for (const field of SETTING_FIELDS) values[field] = parseOne(field, given.of(field), problems);
  return {
    values: values as unknown as SettingValues,
    sourceOf: (field) => given.of(field)?.source ?? DEFAULT_SOURCE,
    originOf: (field) => given.of(field)?.origin ?? "default",
    hasComment: (field) => given.of(field)?.hasComment === true,
    users: given.users,
    renamedCommands: given.renamedCommands,
    replicasToWrite: given.redis.replicasToWrite,
    problems,
    warnings: [...given.warnings, ...given.redis.warnings()],
  };
}

function parseOne(
  field: SettingField,
  given: GivenValue | undefined,
  problems: ConfigProblem[],
): unknown {
  if (given === undefined) return defaultOf(field);
  const setting: Setting<unknown> = SETTINGS[field];
  const parsed = setting.kind.parse(given.text);
  if (parsed.ok) return parsed.value;
  problems.push({
    setting: setting.name,
    source: given.source,
    text: `${setting.name}: ${parsed.problem}${setting.secret ? "" : ` (got ${JSON.stringify(given.text)})`}`,
  });
  return defaultOf(field);
}

function readFlags(flags: readonly FlagValue[], given: Given): void {
  for (const { name, value, flag } of flags) {
    const field = fieldOfName(name);
    if (field === undefined) {
      given.takeUnknown({ name, words: [value], source: flag, noun: "setting" });
      continue;
    }
    // A script saved on Windows leaves a carriage return in the argument.
    const text = value.replace(/(?<![\r\n])[\r\n]+$/, "");
    given.take(field, { text, source: flag, origin: "flag" });
  }
}
