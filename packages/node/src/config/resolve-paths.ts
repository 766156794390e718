/**
 * Resolves the paths in settings. A relative path in a file is resolved against `dir`, as in Redis, and one in a flag
 * or variable against the working directory. If nothing exists there, the other directory is tried, and then that of the configuration file.
 */
import { dirname } from "node:path";
import type { ConfigProblem } from "./config-error.ts";
import { resolvePath } from "./file/resolve-path.ts";
import type { Origin } from "./given.ts";
import type { HostFacts, NodeConfig } from "./node-config.ts";
import { SETTING_FIELDS, SETTINGS, type Setting, type SettingField } from "./schema.ts";
import type { CollectedSettings } from "./sources.ts";

/** All path settings except `dir`. */
export const PATH_FIELDS: readonly SettingField[] = SETTING_FIELDS.filter(
  (field) => (SETTINGS[field] as Setting<unknown>).kind.isPath === true && field !== "dataDir",
);

export interface ResolvedPaths {
  readonly dataDir: string;
  /** The absolute path of each field, or null if it is not set. */
  readonly paths: Partial<NodeConfig>;
  readonly problems: readonly ConfigProblem[];
}

export function resolvePaths(
  collected: CollectedSettings,
  host: HostFacts,
  file: string | null,
): ResolvedPaths {
  const { values, sourceOf, originOf } = collected;
  const problems: ConfigProblem[] = [];
  const place = (field: SettingField, text: string, directories: readonly string[]): string => {
    const placed = resolvePath(text, directories, host);
    if (placed.ok) return placed.path;
    const { name } = SETTINGS[field];
    problems.push({
      setting: name,
      source: sourceOf(field),
      text: `${name}: ${placed.problem} (got ${JSON.stringify(text)})`,
    });
    return text;
  };
  const dataDir = place("dataDir", values.dataDir ?? ".", [host.workingDirectory]);
  const paths: Record<string, string | null> = {};
  for (const field of PATH_FIELDS) {
    const text = values[field] as string | null;
    // If `dir` is at its default, the working directory comes first for every source.
    const origin = originOf("dataDir") === "default" ? "flag" : originOf(field);
    // The `founded-file` has to outlast the data directory, and is the same path whether or not it exists.
    const directories =
      field === "foundedFile"
        ? [originOf(field) === "file" && file !== null ? dirname(file) : host.workingDirectory]
        : baseDirectoriesFor(origin, dataDir, host.workingDirectory, file);
    paths[field] = text === null ? null : place(field, text, directories);
  }
  return { dataDir, paths, problems };
}

/** The base directories for a relative path, in search order. */
export function baseDirectoriesFor(
  origin: Origin,
  dataDir: string,
  workingDirectory: string,
  file: string | null,
): string[] {
  const usual = origin === "file" ? [dataDir, workingDirectory] : [workingDirectory, dataDir];
  return file === null ? usual : [...usual, dirname(file)];
}
