import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";

import { tiers } from "../../scripts/suites/steps.ts";
import { PlantedTree, repository } from "./planted-tree.ts";

const steps = [...tiers.values()].flat(3);

/** The arguments with which the test tiers run the check. */
function gateArguments(name: string): [string, ...string[]] {
  const [program, ...args] = steps.find((step) => step.name === name)?.args ?? [];
  if (program === undefined) {
    throw new RangeError(`no gate is called ${name}`);
  }
  return [program, ...args];
}

describe("format", () => {
  test.each([
    ["export const a: number = 1;\n", 0],
    ["export const a : number=1\n", 1],
  ])("%j exits with %i", (text, exitCode) => {
    const tree = new PlantedTree().write("src/a.ts", text);
    expect(tree.run(...gateArguments("format")).exitCode).toBe(exitCode);
  });

  test("The check does not modify files", () => {
    const text = "export const a : number=1\n";
    const tree = new PlantedTree().write("src/a.ts", text);
    tree.run(...gateArguments("format"));
    expect(readFileSync(join(tree.root, "src/a.ts"), "utf8")).toBe(text);
  });
});

describe("types", () => {
  const pure = `{ "extends": "./tsconfig.base.json", "include": ["src"], "compilerOptions": { "rootDir": "src", "outDir": "dist" } }`;
  test.each([
    ["a correct program", "export const a: number = 1;\n", null],
    ["a wrong type", `export const a: number = "one";\n`, "TS2322"],
    ["an enum, which type stripping cannot run", "export enum A {\n  B,\n}\n", "TS1294"],
    ["a timer in a package without Node's types", "setTimeout(() => {}, 1);\n", "TS2304"],
    ["Node's modules in such a package", `import "node:fs";\n`, "TS2882"],
  ])("%s", (_, text, code) => {
    const tree = new PlantedTree().write("package.json", `{ "type": "module" }`);
    tree.write("tsconfig.json", pure).write("src/a.ts", text);
    const { exitCode, output } = tree.run(...gateArguments("types"));
    expect(output).toContain(code ?? "");
    expect(exitCode === 0).toBe(code === null);
  });
});

describe("knip", () => {
  const manifest = JSON.stringify({ name: "planted", type: "module", workspaces: ["packages/*"] });
  const member = JSON.stringify({ name: "@ferrite/raft", type: "module", main: "src/index.ts" });
  function plant(): PlantedTree {
    const tree = new PlantedTree().write("package.json", manifest);
    tree.write("pnpm-workspace.yaml", "packages:\n  - packages/*\n");
    return tree.write("packages/raft/package.json", member);
  }

  test("An unused file is reported", () => {
    const tree = plant().write("packages/raft/src/index.ts", "export const a: number = 1;\n");
    tree.write("packages/raft/src/forgotten.ts", "export const b: number = 1;\n");
    const { exitCode, output } = tree.run(...gateArguments("knip"));
    expect(output).toContain("forgotten.ts");
    expect(exitCode).not.toBe(0);
  });

  test("An unused export is reported", () => {
    const tree = plant();
    tree.write("packages/raft/src/index.ts", `export { wanted } from "./parts.ts";\n`);
    tree.write(
      "packages/raft/src/parts.ts",
      "export const wanted: number = 1;\nexport const lonely: number = 1;\n",
    );
    const { exitCode, output } = tree.run(...gateArguments("knip"));
    expect(output).toContain("lonely");
    expect(output).not.toContain("wanted");
    expect(exitCode).not.toBe(0);
  });
});

test("Every step of every tier names a program that exists", () => {
  const missing = steps
    .map((step) => step.args.find((arg) => /\.(ts|mjs|js)$|\/bin\//.test(arg)) ?? step.name)
    .filter((program) => !existsSync(join(repository, program)));
  expect(missing).toEqual([]);
});
