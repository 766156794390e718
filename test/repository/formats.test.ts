/** The table of format versions in CONTRIBUTING.md is correct and complete. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

import { listFiles } from "../../scripts/source-files.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const page = readFileSync(join(root, "CONTRIBUTING.md"), "utf8");

/** Matches a row of the table, whose columns are the format, the source file that writes it, the version and the commit. */
const ROW = /^\| [^|]+ \| `([^`]+\.ts)` \| (\d+) \| `(?:[0-9a-f]{7}|next)` \|$/gm;
/** How a source file declares a version: as a constant, or as the field "format" of a JSON file. */
const DECLARED = [
  /\b(?:FORMAT|FORMAT_\w+|formatVersion|VERSION|PROTOCOL_VERSION|\w+_FORMAT_VERSION|FEATURE_LEVEL_MAX) = (\d+);/g,
  /\bformat: z\.(?:literal|union)\(.*\b(\d+)\)/g,
];

/** The newest version that a source file declares, or null. */
function versionIn(source: string): number | null {
  const found = DECLARED.flatMap((pattern) => [...source.matchAll(pattern)]);
  return found.length === 0 ? null : Math.max(...found.map(([, version]) => Number(version)));
}

test("the table in CONTRIBUTING.md lists every format with its newest version", () => {
  const sources = listFiles(root, "packages", [".ts"]).filter((path) => path.includes("/src/"));
  const declared = sources.flatMap((path) => {
    const version = versionIn(readFileSync(join(root, path), "utf8"));
    return version === null ? [] : [`${path}: ${version}`];
  });
  const newest = new Map<string, number>();
  for (const [, path = "", version] of page.matchAll(ROW)) {
    newest.set(path, Math.max(newest.get(path) ?? 0, Number(version)));
  }
  expect(declared.length).toBeGreaterThan(10);
  expect([...newest].map(([path, version]) => `${path}: ${version}`).toSorted()).toEqual(declared);
});

test("canary: versionIn returns the newest of several declared versions, and ignores unrelated constants", () => {
  expect(versionIn("const FORMAT = 2;\nconst FORMAT_WITH_MEMBERS = 3;\n")).toBe(3);
  expect(versionIn("  format: z.union([z.literal(1), z.literal(2)]),\n")).toBe(2);
  expect(versionIn("const VERSION = 0xa0;\nconst FORMATS_MAX = 9;\n")).toBe(null);
});
