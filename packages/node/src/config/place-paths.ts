/**
 * Where the files and directories are that settings name. In Redis all are relative to `dir`, as it works there; what is
 * typed at a prompt is relative to where one stands. So a relative path counts from `dir` when a file of settings says it,
 * and from the working directory when a flag or a variable does; where nothing is there, the other place is tried.
 */
import { isAbsolute, resolve } from "node:path";
import type { ConfigProblem } from "./config-error.ts";
import type { Origin } from "./given.ts";
import type { HostFacts, NodeConfig } from "./node-config.ts";
import { SETTING_FIELDS, SETTINGS, type Setting, type SettingField } from "./schema.ts";
import type { CollectedSettings } from "./sources.ts";

/** All settings that name a file or a directory, but for `dir` itself. */
export const PATH_FIELDS: readonly SettingField[] = SETTING_FIELDS.filter(
  (field) => (SETTINGS[field] as Setting<unknown>).kind.isPath === true && field !== "dataDir",
);

export interface PlacedPaths {
  readonly dataDir: string;
  /** By field; null where nothing is named. */
  readonly paths: Partial<NodeConfig>;
  readonly problems: readonly ConfigProblem[];
}

export function placePaths(collected: CollectedSettings, host: HostFacts): PlacedPaths {
  const { values, sourceOf, originOf } = collected;
  const problems: ConfigProblem[] = [];
  const place = (field: SettingField, text: string, places: readonly string[]): string => {
    const placed = placePath(text, places, host);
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
    // A directory that nobody chose is no place to look for files.
    const origin = originOf("dataDir") === "default" ? "flag" : originOf(field);
    paths[field] =
      text === null ? null : place(field, text, placesFor(origin, dataDir, host.workingDirectory));
  }
  return { dataDir, paths, problems };
}

/** Where a relative path is looked for, the first place first. */
export function placesFor(origin: Origin, dataDir: string, workingDirectory: string): string[] {
  return origin === "file" ? [dataDir, workingDirectory] : [workingDirectory, dataDir];
}

export type PlacedPath =
  | { readonly ok: true; readonly path: string }
  | { readonly ok: false; readonly problem: string };

/** Where a file is that somebody has named: from home, from the root, or in the first of some places that has it. */
export function placePath(
  text: string,
  places: readonly string[],
  host: Pick<HostFacts, "homeDirectory" | "exists">,
): PlacedPath {
  if (text.startsWith("~")) return placeAtHome(text, host);
  if (isAbsolute(text)) return { ok: true, path: resolve(text) };
  const paths = places.map((place) => resolve(place, text));
  const path = paths.find((each) => host.exists?.(each) === true) ?? paths[0] ?? text;
  return { ok: true, path };
}

function placeAtHome(
  text: string,
  { homeDirectory = "" }: Pick<HostFacts, "homeDirectory">,
): PlacedPath {
  const [name = ""] = text.split("/", 1);
  if (name !== "~") {
    const problem = `"${name}" is not expanded: write the full path, or ./${name} for a file with that name`;
    return { ok: false, problem };
  }
  if (homeDirectory === "") {
    return { ok: false, problem: 'there is no home directory for "~": write the full path' };
  }
  return { ok: true, path: resolve(homeDirectory, `.${text.slice(1)}`) };
}
