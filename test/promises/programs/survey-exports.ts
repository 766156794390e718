/** Collects the exports of `ferrite-server`, which are the only public ones: values by importing them, and types from their declarations. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import type { Surface } from "./surface.ts";

/** Uses Node.js's own loader. The test runner's would transform every compiled file, which can take minutes. */
const load = createRequire(import.meta.url);

export function surveyExports(root: string): Surface {
  const entry = join(root, "packages/cli/dist/embedding/index");
  const values = load(`${entry}.js`) as object;
  const types = declaredIn(`${entry}.d.ts`).filter((type) => !(type in values));
  return { package: { "ferrite-server": { values: Object.keys(values), types } } };
}

/** The names that a declaration file exports, including re-exports. */
function declaredIn(file: string): string[] {
  const text = readFileSync(file, "utf8");
  const own = [
    ...text.matchAll(
      /^export (?:declare )?(?:abstract )?(?:interface|type|class|const|function) (\w+)/gm,
    ),
  ].map(([, name = ""]) => name);
  const listed = [...text.matchAll(/^export (?:type )?\{([^}]*)\}/gm)].flatMap(([, names = ""]) =>
    names.split(",").map((name) => name.trim().replace(/^type |^.* as /g, "")),
  );
  const others = [...text.matchAll(/^export (?:type )?\* from "(.*)\.[jt]s"/gm)].flatMap(
    ([, other = ""]) => declaredIn(join(dirname(file), `${other}.d.ts`)),
  );
  return [...new Set([...own, ...listed, ...others])].filter((name) => name !== "");
}
