import { existsSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { describe, expect, test } from "vitest";

import { groups, modules } from "../../scripts/boundaries/rules.ts";
import { repository } from "./planted-tree.ts";

const page = readFileSync(join(repository, "ARCHITECTURE.md"), "utf8");

/** Where names on the page begin: the root, a package, a group of the node. */
const BEGINNINGS = ["", "packages", "packages/node", "packages/node/src", "packages/acl/src"];

/** Files that a text names and that are nowhere. A bare name may also lie beside the file named before it. */
function missingFiles(text: string): string[] {
  const missing: string[] = [];
  let beside = "";
  for (const [, name] of text.matchAll(/`([\w./-]+\.(?:ts|md))`/g)) {
    const folders = [beside, ...BEGINNINGS];
    const found = folders.map((folder) => posix.join(folder, name)).find(isThere);
    if (found === undefined) missing.push(name);
    else beside = posix.dirname(found);
  }
  return missing;
}

function isThere(path: string): boolean {
  return existsSync(join(repository, path));
}

test("ARCHITECTURE.md draws the layers that the boundary check enforces", () => {
  const drawing = /^```\n([^]*?)^```/m.exec(page)![1];
  const drawn = [...drawing.matchAll(/^([\w-]+)\/ *(.*)$/gm)].map(([, group, inside]) => [
    group,
    inside,
  ]);
  const enforced = groups
    .slice(1)
    .map(([group]) => [group, (modules[group] ?? []).map((layer) => layer.join(", ")).join(" > ")]);
  expect(drawn).toEqual(enforced);
});

describe("Files that ARCHITECTURE.md names", () => {
  test("are there", () => {
    expect(missingFiles(page)).toEqual([]);
  });

  test("would be missed if they were not", () => {
    expect(missingFiles("`packages/raft/src/types.ts`, `ready.ts`, `gone.ts`")).toEqual([
      "gone.ts",
    ]);
    expect(missingFiles("`replica/state-machine.ts`")).toEqual(["replica/state-machine.ts"]);
  });
});
