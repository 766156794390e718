import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";

import { tiers } from "../../scripts/suites/steps.ts";
import { PlantedTree, repository } from "./planted-tree.ts";

const steps = [...tiers.values()].flat().flatMap((stage) => stage.steps);

/** Returns the program and the arguments with which CI runs the named check. */
function gateArguments(name: string): [string, ...string[]] {
  const [program, ...args] = steps.find((step) => step.name === name)?.args ?? [];
  if (program === undefined) {
    throw new RangeError(`no gate is called ${name}`);
  }
  return [program, ...args];
}

describe("The format check", () => {
  test.each([
    ["export const a: number = 1;\n", 0],
    ["export const a : number=1\n", 1],
  ])("on the source text %j exits with %i", (text, exitCode) => {
    const tree = new PlantedTree().write("src/a.ts", text);
    expect(tree.run(...gateArguments("format")).exitCode).toBe(exitCode);
  });

  test("does not modify files", () => {
    const text = "export const a : number=1\n";
    const tree = new PlantedTree().write("src/a.ts", text);
    tree.run(...gateArguments("format"));
    expect(readFileSync(join(tree.root, "src/a.ts"), "utf8")).toBe(text);
  });
});

describe("The type check", () => {
  const pure = `{ "extends": "./tsconfig.base.json", "include": ["src"], "compilerOptions": { "rootDir": "src", "outDir": "dist" } }`;
  test.each([
    ["accepts a correct program", "export const a: number = 1;\n", null],
    ["rejects a wrong type", `export const a: number = "one";\n`, "TS2322"],
    ["rejects an enum, which type stripping cannot run", "export enum A {\n  B,\n}\n", "TS1294"],
    ["rejects a timer in a package without Node's types", "setTimeout(() => {}, 1);\n", "TS2304"],
    ["rejects node:fs in a package without Node's types", `import "node:fs";\n`, "TS2882"],
  ])("%s", (_, text, code) => {
    const tree = new PlantedTree().write("package.json", `{ "type": "module" }`);
    tree.write("tsconfig.json", pure).write("src/a.ts", text);
    const { exitCode, output } = tree.run(...gateArguments("types"));
    expect(output).toContain(code ?? "");
    expect(exitCode === 0).toBe(code === null);
  });
});

describe("The check for unused code (knip)", () => {
  const manifest = JSON.stringify({ name: "planted", type: "module", workspaces: ["packages/*"] });
  const member = JSON.stringify({ name: "@ferrite/raft", type: "module", main: "src/index.ts" });
  function plant(): PlantedTree {
    const tree = new PlantedTree().write("package.json", manifest);
    tree.write("pnpm-workspace.yaml", "packages:\n  - packages/*\n");
    return tree.write("packages/raft/package.json", member);
  }

  test("reports an unused file", () => {
    const tree = plant().write("packages/raft/src/index.ts", "export const a: number = 1;\n");
    tree.write("packages/raft/src/forgotten.ts", "export const b: number = 1;\n");
    const { exitCode, output } = tree.run(...gateArguments("knip"));
    expect(output).toContain("forgotten.ts");
    expect(exitCode).not.toBe(0);
  });

  test("reports an unused export", () => {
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

test("Every step of every test tier runs a script or executable that exists", () => {
  const missing = steps
    .map((step) => step.args.find((arg) => /\.(ts|mjs|js)$|\/bin\//.test(arg)) ?? step.name)
    .filter((program) => !existsSync(join(repository, program)));
  expect(missing).toEqual([]);
});
