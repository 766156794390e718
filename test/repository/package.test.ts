/** Tests the assembly of the published package on a small workspace of two packages. */
import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { assemble } from "../../scripts/package/assemble.ts";
import { checkDependencies } from "../../scripts/package/manifest.ts";
import { PlantedTree, repository } from "./planted-tree.ts";

const CONSOLE = "packages/node/src/server/http/console";

let tree: PlantedTree;
beforeEach(() => {
  const entry = { "@ferrite/source": "./src/index.ts", types: "./dist/index.d.ts" };
  tree = new PlantedTree()
    .write("packages/cli/package.json", JSON.stringify({ dependencies: { pino: "10.4.0" } }))
    .write(
      "packages/node/package.json",
      JSON.stringify({ name: "@ferrite/node", exports: { ".": entry } }),
    )
    .write(
      "packages/cli/src/bin.ts",
      `import "pino";\nimport "node:fs";\nconsole.log(import.meta.resolve("stemmer/wasm"));\n`,
    )
    .write("packages/cli/src/embedding/index.ts", `export { start } from "@ferrite/node";\n`)
    .write("packages/node/src/index.ts", `export const start = (): string => "started";\n`)
    .write("packages/node/src/log-worker.ts", `await import("@scope/late/part");\n`)
    .write("packages/node/src/unused.ts", `import "unused";\n`)
    .write(
      "packages/cli/dist/embedding/index.d.ts",
      `export type A = import("./a.ts").A;\n//# sourceMappingURL=index.d.ts.map`,
    )
    .write("packages/cli/dist/embedding/a.d.ts", `export type { B as A } from "@ferrite/node";\n`)
    .write("packages/node/dist/index.d.ts", `export type { B } from "zod";\n`);
  const links = join(tree.root, "packages/cli/node_modules/@ferrite");
  mkdirSync(links, { recursive: true });
  symlinkSync(join(tree.root, "packages/node"), join(links, "node"));
  mkdirSync(join(tree.root, CONSOLE), { recursive: true });
  symlinkSync(join(repository, CONSOLE, "page"), join(tree.root, CONSOLE, "page"));
});

const written = (path: string): string => readFileSync(join(tree.root, "dist", path), "utf8");

describe("The package", () => {
  test("bundles the workspace packages, and leaves third-party code as dependencies", async () => {
    expect(await assemble(tree.root)).toEqual(["@scope/late", "pino", "stemmer", "zod"]);
    expect(readdirSync(join(tree.root, "dist/cli")).toSorted()).toEqual([
      "bin.js",
      "embedding",
      "embedding.js",
      "log-worker.js",
      "page",
    ]);
    expect(written("cli/embedding.js")).toContain(`() => "started"`);
    expect(written("cli/page/index.html")).toContain("main.js");
    expect(written("cli/page/licenses.txt")).toMatch(/^preact \d/m);
  });

  test("has the declarations of the embedding API, with relative imports", async () => {
    await assemble(tree.root);
    expect(written("cli/embedding/index.d.ts")).toBe(`export type A = import("./a.js").A;\n`);
    expect(written("cli/embedding/a.d.ts")).toBe(
      `export type { B as A } from "../../node/index.js";\n`,
    );
  });

  test("must list exactly the dependencies that it imports, in the versions that the workspace packages use", () => {
    const manifest = (dependencies: Record<string, string>) => ({
      name: "planted",
      version: "1.0.0",
      dependencies,
    });
    const check = (dependencies: Record<string, string>): readonly string[] =>
      checkDependencies(tree.root, manifest(dependencies), ["pino"]);
    expect(check({ pino: "10.4.0" })).toEqual([]);
    expect(check({})).toEqual(["pino is imported and not among the dependencies"]);
    expect(check({ pino: "10.4.0", zod: "4.6.7" })).toEqual([
      "zod is among the dependencies and imported by nothing",
    ]);
    expect(check({ pino: "10.4.1" })).toEqual([expect.stringContaining("pino is 10.4.0 in")]);
  });
});

describe("The package's launcher", () => {
  const program = join(repository, "scripts/package/ferrite.cjs");

  test.each(["18.20.8", "25.1.0"])(
    "names the required version when run on Node.js %s",
    (version) => {
      const pretend = `Object.defineProperty(process.versions, "node", { value: "${version}" });`;
      const script = `${pretend} require(${JSON.stringify(program)});`;
      const { status, stderr } = spawnSync(process.execPath, ["-e", script], { encoding: "utf8" });
      expect(stderr).toContain(`this is Node.js ${version}; Ferrite needs 26 or newer`);
      expect(status).toBe(1);
    },
  );

  test("reports that the package was installed without being compiled", () => {
    for (const path of ["scripts/package/ferrite.cjs", "scripts/node-check.cjs"]) {
      tree.write(path, readFileSync(join(repository, path), "utf8"));
    }
    const copy = join(tree.root, "scripts/package/ferrite.cjs");
    const { status, stderr } = spawnSync(process.execPath, [copy, "dev"], { encoding: "utf8" });
    expect(stderr).toContain("was never compiled");
    expect(status).toBe(1);
  });
});
