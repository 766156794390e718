/** Turns a path as a user writes it into an absolute one. */
import { isAbsolute, resolve } from "node:path";
import type { HostFacts } from "../node-config.ts";

export type ResolvedPath =
  | { readonly ok: true; readonly path: string }
  | { readonly ok: false; readonly problem: string };

/**
 * Expands `~`, or resolves a relative path against the first of `directories` in which it exists, and otherwise the first of
 * all.
 */
export function resolvePath(
  text: string,
  directories: readonly string[],
  host: Pick<HostFacts, "homeDirectory" | "exists">,
): ResolvedPath {
  if (text.startsWith("~")) return expandHome(text, host);
  if (isAbsolute(text)) return { ok: true, path: resolve(text) };
  const paths = directories.map((place) => resolve(place, text));
  const path = paths.find((each) => host.exists?.(each) === true) ?? paths[0] ?? text;
  return { ok: true, path };
}

function expandHome(
  text: string,
  { homeDirectory = "" }: Pick<HostFacts, "homeDirectory">,
): ResolvedPath {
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
