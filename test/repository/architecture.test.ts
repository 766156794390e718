import { existsSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { describe, expect, test } from "vitest";

import { groups, modules } from "../../scripts/boundaries/rules.ts";
import { listFiles } from "../../scripts/source-files.ts";
import { repository } from "./planted-tree.ts";

const page = readFileSync(join(repository, "ARCHITECTURE.md"), "utf8");

/** The folders that paths on the page may be relative to. */
const BASE_FOLDERS = ["", "packages", "packages/node", "packages/node/src", "packages/acl/src"];

/** Returns the files that a text names but that do not exist. A name may also be relative to the previously named file's folder. */
function missingFiles(text: string): string[] {
  const missing: string[] = [];
  let previousFolder = "";
  for (const [, name] of text.matchAll(/`([\w./-]+\.(?:ts|md))`/g)) {
    const folders = [previousFolder, ...BASE_FOLDERS];
    const found = folders.map((folder) => posix.join(folder, name)).find(exists);
    if (found === undefined) missing.push(name);
    else previousFolder = posix.dirname(found);
  }
  return missing;
}

function exists(path: string): boolean {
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

test("a command that needs the node, such as HOTKEYS, is spread over at most five source files", () => {
  // The console is a client of the command, so its files do not count.
  const files = listFiles(repository, "packages", [".ts"])
    .filter((path) => path.includes("/src/") && !path.includes("/console/"))
    .filter((path) => /hotkeys/i.test(readFileSync(join(repository, path), "utf8")));
  expect(files).toContain("packages/node/src/server/commands/hotkeys.ts");
  expect(files.length, files.join("\n")).toBeLessThanOrEqual(5);
});

describe("Files that ARCHITECTURE.md names", () => {
  test("exist", () => {
    expect(missingFiles(page)).toEqual([]);
  });

  test("are reported if they do not exist (canary)", () => {
    expect(missingFiles("`packages/raft/src/types.ts`, `ready.ts`, `gone.ts`")).toEqual([
      "gone.ts",
    ]);
    expect(missingFiles("`replica/state-machine.ts`")).toEqual(["replica/state-machine.ts"]);
  });
});
