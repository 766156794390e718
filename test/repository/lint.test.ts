import { beforeAll, describe, expect, test } from "vitest";

import { PlantedTree } from "./planted-tree.ts";

const GATE = "node_modules/oxlint/bin/oxlint";
const TSCONFIG = `{ "extends": "./tsconfig.base.json", "compilerOptions": { "types": ["node"] } }`;

interface Finding {
  readonly code: string;
  readonly filename: string;
}

function plant(files: Readonly<Record<string, string>>): PlantedTree {
  const tree = new PlantedTree().write("tsconfig.json", TSCONFIG);
  for (const [path, text] of Object.entries(files)) {
    tree.write(path, text);
  }
  return tree;
}

test("The linter passes code without violations", () => {
  const tree = plant({ "packages/raft/src/a.ts": "export const answer: number = 1;\n" });
  const { exitCode, output } = tree.run(GATE, "--type-aware");
  expect(output).toContain("0 errors");
  expect(exitCode).toBe(0);
});

describe("The linter", () => {
  const impure = {
    clock: ["no-restricted-globals", "export const now: number = Date.now();\n"],
    dice: ["no-restricted-properties", "export const dice: number = Math.random();\n"],
    timer: ["no-restricted-globals", "setTimeout(() => {}, 1);\n"],
    process: ["no-restricted-globals", "export const id: number = process.pid;\n"],
  };
  const pureModules = [
    "packages/raft/src",
    "packages/storage/src/keyspace",
    "packages/acl/src",
    "packages/node/src/engine/commands",
    "packages/node/src/server/commands",
    "packages/node/src/search/commands",
    "packages/node/src/engine/membership",
    "packages/node/src/engine/state-machine",
  ];
  const promise = "async function later(): Promise<void> {}\n";
  const union =
    'export function f(side: "a" | "b"): void {\n  switch (side) {\n    case "a":\n      break;\n  }\n}\n';
  const violations: [rule: string, path: string, text: string][] = [
    ...pureModules.flatMap((folder) =>
      Object.entries(impure).map(([name, [rule, text]]): [string, string, string] => [
        rule,
        `${folder}/${name}.ts`,
        text,
      ]),
    ),
    ["no-floating-promises", "packages/node/src/floating.ts", `${promise}later();\n`],
    [
      "no-misused-promises",
      "packages/node/src/misused.ts",
      `${promise}if (later()) {\n  later;\n}\n`,
    ],
    ["switch-exhaustiveness-check", "packages/node/src/union.ts", union],
    ["no-explicit-any", "packages/node/src/any.ts", "export const x: any = 1;\n"],
    ["explicit-module-boundary-types", "packages/node/src/bare.ts", "export function f() {}\n"],
    ["no-default-export", "packages/node/src/default.ts", "export default 1;\n"],
    ["filename-case", "packages/node/src/camelCase.ts", "export {};\n"],
    ["no-console", "packages/node/src/print.ts", 'console.log("x");\n'],
    ["no-cycle", "packages/node/src/hen.ts", 'export { egg as hen } from "./egg.ts";\n'],
    ["no-cycle", "packages/node/src/egg.ts", 'export { hen as egg } from "./hen.ts";\n'],
  ];
  let findings: readonly Finding[] = [];
  let exitCode = 0;

  beforeAll(() => {
    const tree = plant(Object.fromEntries(violations.map(([, path, text]) => [path, text])));
    const run = tree.run(GATE, "--type-aware", "--format=json");
    exitCode = run.exitCode;
    findings = (JSON.parse(run.output) as { diagnostics: Finding[] }).diagnostics;
  });

  test("exits with 1 if it finds violations", () => {
    expect(exitCode).toBe(1);
  });

  test.each(violations)("reports a violation of %s in %s", (rule, path) => {
    const codes = findings.filter((finding) => finding.filename === path).map(({ code }) => code);
    expect(codes).toContainEqual(expect.stringContaining(`(${rule})`));
  });

  test("allows Date.now() outside the modules that must be deterministic", () => {
    const tree = plant({ "packages/node/src/clock.ts": impure.clock[1] });
    expect(tree.run(GATE, "--type-aware").exitCode).toBe(0);
  });
});
