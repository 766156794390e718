/** Collects the packages' exports: values by importing them, and types from their declarations. */
import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import type { Facts, Surface } from "./surface.ts";

/** Internal entry points for this repository's tests. */
const FOR_OWN_TESTS = ["./simulation", "./testing"];

/** Uses Node.js's own loader. The test runner's would transform every compiled file, which can take minutes. */
const load = createRequire(import.meta.url);

interface Manifest {
  readonly name: string;
  readonly exports: Readonly<Record<string, { readonly types: string; readonly default: string }>>;
}

export function surveyExports(root: string): Surface {
  const found: Record<string, Facts> = {};
  for (const folder of readdirSync(join(root, "packages"))) {
    const path = join(root, "packages", folder);
    const { name, exports } = JSON.parse(
      readFileSync(join(path, "package.json"), "utf8"),
    ) as Manifest;
    for (const [door, files] of Object.entries(exports)) {
      if (FOR_OWN_TESTS.includes(door)) continue;
      const values = load(join(path, files.default)) as object;
      const types = declaredIn(join(path, files.types));
      found[join(name, door)] = {
        values: Object.keys(values),
        types: types.filter((type) => !(type in values)),
      };
    }
  }
  return { package: found };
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
