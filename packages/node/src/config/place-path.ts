/** Where a file is that somebody has named: from home, from the root, or in the first of some places that has it. */
import { isAbsolute, resolve } from "node:path";
import type { HostFacts } from "./host-facts.ts";

export type PlacedPath =
  | { readonly ok: true; readonly path: string }
  | { readonly ok: false; readonly problem: string };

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
