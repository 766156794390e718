import { describe, expect, test } from "vitest";

import { checkBoundaries } from "../../scripts/boundaries/check.ts";
import { findImports } from "../../scripts/boundaries/imports.ts";
import { PlantedTree, plantPackages } from "./planted-tree.ts";

const GATE = "scripts/boundaries.ts";

function check(tree: PlantedTree) {
  return tree.run(GATE, "--root", tree.root);
}

test("The boundary check passes a source tree that respects the layers, and prints the allowed imports", () => {
  const { exitCode, output } = check(plantPackages(new PlantedTree()));
  expect(output).toContain("cli      may import node, acl");
  expect(output).toMatch(/boundaries: 0 imports in \d+ files, 0 not allowed/);
  expect(exitCode).toBe(0);
});

describe("An import that violates the layers", () => {
  test.each([
    ["raft/src/a.ts", `import { x } from "@ferrite/storage";`, "not declared"],
    ["raft/src/a.ts", `import { readFileSync } from "node:fs";`, "pure"],
    ["raft/src/a.ts", `const fs = await import("node:fs");`, "pure"],
    ["acl/src/a.ts", `import net from "node:net";`, "pure"],
    ["storage/src/a.ts", `import { Role } from "@ferrite/raft";`, "only types of raft"],
    ["storage/src/a.ts", `import { type Role } from "@ferrite/raft";`, "only types of raft"],
    ["storage/src/keyspace/a.ts", `import { log } from "../disk/log.ts";`, "code of disk"],
    ["storage/src/keyspace/a.ts", `import { hash } from "node:crypto";`, "pure"],
    ["node/src/engine/resp/a.ts", `import type { S } from "../lua/s.ts";`, "types of lua"],
    ["node/src/engine/lua/a.ts", `import { s } from "../../platform/os/s.ts";`, "code of platform"],
    ["node/src/engine/new/a.ts", `import { readFileSync } from "node:fs";`, "pure"],
    ["node/src/engine/commands/a.ts", `export { s } from "../../platform/tls/s.ts";`, "code of"],
    ["node/src/platform/files/a.ts", `import { log } from "../logging/l.ts";`, "code of logging"],
    ["node/src/config/a.ts", `import type { S } from "../server/redis/s.ts";`, "not below config"],
    ["node/src/search/worker/a.ts", `import "../../cluster/replica/s.ts";`, "not below search"],
    ["node/src/cluster/replica/a.ts", `import "../gossip/s.ts";`, "gossip is not below replica"],
    ["node/src/server/tracking/a.ts", `import "../pubsub/s.ts";`, "pubsub is not below tracking"],
    ["node/src/attic/a.ts", `import type { S } from "../config/s.ts";`, "attic is in no layer"],
    ["node/src/server/redis/a.ts", `import "../attic/s.ts";`, "attic is in no layer"],
    ["node/src/a.ts", `import {\n  x,\n} from "../../storage/src/index.ts";`, "leaves"],
    ["node/src/a.ts", `import "../test/setup.ts";`, "leaves"],
    ["node/src/a.ts", `import left from "left-pad";`, "not declared"],
    ["node/src/a.ts", `import { readFileSync } from "fs";`, "node: in front"],
    ["cli/src/a.ts", `import { x } from "@ferrite/raft";`, "not declared"],
  ])("is reported in %s: %s", (file, statement, reason) => {
    const tree = plantPackages(new PlantedTree()).write(`packages/${file}`, `${statement}\n`);
    expect(checkBoundaries(tree.root).problems).toEqual([expect.stringContaining(reason)]);
  });

  test("makes the check fail with the file and line", () => {
    const tree = plantPackages(new PlantedTree());
    tree.write("packages/raft/src/a.ts", `import "node:fs";\n`);
    const { exitCode, output } = check(tree);
    expect(output).toContain("packages/raft/src/a.ts:1: node:fs");
    expect(exitCode).toBe(1);
  });
});

describe("The check for import cycles", () => {
  const types = (file: string): string => `import type { T } from "${file}";\nexport type { T };\n`;

  test.each([
    ["between folders", { "user/a.ts": "../certs/b.ts", "certs/c.ts": "../user/d.ts" }, "cli/src"],
    ["between files", { "user/a.ts": "./b.ts", "user/b.ts": "./a.ts" }, "cli/src/user"],
    [
      "between a folder and a sibling file",
      { "world.ts": "./user/a.ts", "user/b.ts": "../world.ts" },
      "cli/src",
    ],
    [
      "between nested folders",
      { "user/x/a.ts": "../y/b.ts", "user/y/b.ts": "../x/c.ts" },
      "cli/src/user",
    ],
    [
      "of three folders",
      { "a/a.ts": "../b/a.ts", "b/b.ts": "../c/a.ts", "c/c.ts": "../a/b.ts" },
      "cli/src",
    ],
  ])(
    "reports a cycle %s, even of type imports",
    (_, files: Readonly<Record<string, string>>, folder) => {
      const tree = plantPackages(new PlantedTree());
      for (const [file, imported] of Object.entries(files)) {
        tree.write(`packages/cli/src/${file}`, types(imported));
      }
      const { exitCode, output } = check(tree);
      expect(output).toMatch(new RegExp(`^packages/${folder}: .* is a circle`, "m"));
      expect(exitCode).toBe(1);
    },
  );

  test("reports the shortest of overlapping cycles, with its imports", () => {
    const tree = plantPackages(new PlantedTree());
    const folder = "packages/storage/src/disk";
    tree.write(`${folder}/a.ts`, types("./b.ts")).write(`${folder}/b.ts`, types("./c.ts"));
    tree.write(`${folder}/c.ts`, types("./a.ts") + types("./b.ts"));
    expect(checkBoundaries(tree.root).problems).toEqual([
      `${folder}: b.ts -> c.ts -> b.ts is a circle: b.ts imports c.ts; c.ts imports b.ts`,
    ]);
  });

  test("accepts imports that go in only one direction", () => {
    const tree = plantPackages(new PlantedTree());
    tree.write("packages/cli/src/user/a.ts", types("../certs/b.ts") + types("./b.ts"));
    tree.write("packages/cli/src/user/b.ts", types("../certs/b.ts"));
    expect(checkBoundaries(tree.root).problems).toEqual([]);
  });
});

test("The boundary check reports a forbidden dependency in package.json, even without an import", () => {
  const manifest = { name: "@ferrite/acl", dependencies: { "@ferrite/node": "workspace:*" } };
  const tree = plantPackages(new PlantedTree());
  tree.write("packages/acl/package.json", JSON.stringify(manifest));
  expect(checkBoundaries(tree.root).problems).toEqual([
    "packages/acl/package.json: may not depend on node",
  ]);
});

test("The boundary check fails if it finds no files", () => {
  const { exitCode, output } = check(new PlantedTree());
  expect(output).toContain("nothing was checked");
  expect(exitCode).toBe(1);
});

test("findImports ignores import statements in comments and strings", () => {
  const text = [
    "/* import a from 'a'; */",
    "// import b from 'b'",
    `const text = "import c from 'c'";`,
    `import type { D } from "d";`,
    `export * from "e";`,
  ].join("\n");
  expect(findImports(text)).toEqual([
    { specifier: "d", typeOnly: true, line: 4 },
    { specifier: "e", typeOnly: false, line: 5 },
  ]);
});
