/** What goes into the package that others install: shown a small workspace of two packages. */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { assemble } from "../../scripts/package/assemble.mjs";
import { checkDependencies, entryPointsOf, readManifest } from "../../scripts/package/manifest.mjs";
import { PlantedTree, repository } from "./planted-tree.ts";

let tree: PlantedTree;
beforeEach(() => {
  const door = { types: "./dist/index.d.ts", default: "./dist/index.js" };
  const inner = { types: "./dist/inner/index.d.ts", default: "./dist/inner/index.js" };
  tree = new PlantedTree()
    .write("packages/cli/package.json", JSON.stringify({ dependencies: { pino: "10.4.0" } }))
    .write("packages/node/package.json", JSON.stringify({ exports: { ".": door, "./in": inner } }))
    .write(
      "packages/cli/dist/bin.js",
      `import { start } from "@ferrite/node";\nimport { pino } from "pino";\nimport "node:fs";\n` +
        `export const late = () => [import("@ferrite/node/in"), "not from \\"here\\""];\n//# sourceMappingURL=bin.js.map`,
    )
    .write("packages/node/dist/index.js", `export const start = "./log-worker.js";\n`)
    .write("packages/node/dist/log-worker.js", `export {};\n`)
    .write("packages/node/dist/inner/index.js", `export { start } from "../index.js";\n`)
    .write("packages/node/dist/inner/index.d.ts", `export type A = import("./a.ts").A;\n`)
    .write("packages/node/dist/inner/a.d.ts", `export type { B as A } from "@ferrite/node";\n`)
    .write("packages/node/dist/index.d.ts", `export type B = 1;\n`)
    .write("packages/node/dist/forgotten.test.js", `export {};\n`);
});

const written = (path: string): string => readFileSync(join(tree.root, "dist", path), "utf8");

describe("The package", () => {
  test("holds what its doors reach, with paths in the place of our packages' names", () => {
    const { fileCount, dependencies } = assemble(tree.root, [
      "cli/bin.js",
      "node/inner/index.d.ts",
    ]);
    expect(written("cli/bin.js")).toBe(
      `import { start } from "../node/index.js";\nimport { pino } from "pino";\nimport "node:fs";\n` +
        `export const late = () => [import("../node/inner/index.js"), "not from \\"here\\""];\n`,
    );
    expect(written("node/inner/index.d.ts")).toBe(`export type A = import("./a.js").A;\n`);
    expect(written("node/inner/a.d.ts")).toBe(`export type { B as A } from "../index.js";\n`);
    expect(existsSync(join(tree.root, "dist/node/log-worker.js"))).toBe(true);
    expect(existsSync(join(tree.root, "dist/node/forgotten.test.js"))).toBe(false);
    expect(fileCount).toBe(7);
    expect(dependencies).toEqual(["pino"]);
  });

  test("lists what it imports, no more and no less, in the versions of our packages", () => {
    const manifest = (dependencies: Record<string, string>) => ({
      name: "planted",
      version: "1.0.0",
      exports: {},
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

  test("begins at the program and at every door of package.json", () => {
    expect(entryPointsOf(readManifest(repository))).toContain("cli/bin.js");
    expect(entryPointsOf(readManifest(repository)).length).toBeGreaterThan(2);
  });
});

describe("The program of the package", () => {
  const program = join(repository, "scripts/package/ferrite.cjs");

  test.each(["0.12.18", "18.20.8"])("says what to do on Node.js %s", (version) => {
    const pretend = `Object.defineProperty(process.versions, "node", { value: "${version}" });`;
    const script = `${pretend} require(${JSON.stringify(program)});`;
    const { status, stderr } = spawnSync(process.execPath, ["-e", script], { encoding: "utf8" });
    expect(stderr).toContain(`this is Node.js ${version}; Ferrite needs 26 or newer`);
    expect(status).toBe(1);
  });

  test("says so when it was installed without being compiled", () => {
    tree.write("scripts/package/ferrite.cjs", readFileSync(program, "utf8"));
    const copy = join(tree.root, "scripts/package/ferrite.cjs");
    const { status, stderr } = spawnSync(process.execPath, [copy, "dev"], { encoding: "utf8" });
    expect(stderr).toContain("was never compiled");
    expect(status).toBe(1);
  });
});
