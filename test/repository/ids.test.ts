/**
 * Tests refer to known bugs and expected behaviours by IDs such as R12. test/ids.md must explain every ID in use, and may list an
 * ID as tested only if a test names it.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

import { listFiles } from "../../scripts/source-files.ts";
import { idsIn, readExplainedIds } from "../ids.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const { shown, waiting } = readExplainedIds();
const explained = new Set([...shown, ...waiting]);

/** The files to search for IDs. test/ids.md defines the IDs and this file has only examples, so both are excluded. */
const files = listFiles(root, ".", [".ts", ".md"]).filter((path) => {
  return !path.endsWith("/ids.md") && !path.endsWith("repository/ids.test.ts");
});
const used = new Map(files.map((path) => [path, idsIn(readFileSync(join(root, path), "utf8"))]));

test("every ID in use is explained in test/ids.md", () => {
  const unknown = [...used].flatMap(([path, ids]) => {
    return ids.filter((id) => !explained.has(id)).map((id) => `${path}: ${id}`);
  });
  expect(unknown).toEqual([]);
});

test("every ID in test/ids.md is named by a test or listed as not yet tested", () => {
  const inTests = new Set([...used].flatMap(([path, ids]) => (isTest(path) ? ids : [])));
  expect(shown.length).toBeGreaterThan(200);
  expect(shown.filter((id) => !inTests.has(id))).toEqual([]);
  expect(waiting.filter((id) => shown.includes(id))).toEqual([]);
  expect(explained.size).toBe(shown.length + waiting.length);
});

test("canary: the ID parsers accept an ID only as a whole word, and a table row only if it has an explanation", () => {
  expect(idsIn("(F1, F27) R12-late, 0xF1, C350, F271x, C0")).toEqual(["F1", "F27", "R12"]);
  const page =
    "| R01 | a fault |\n| R02 |\n\n## Waiting for what they are about\n\n| S04 | a | b |\n";
  expect(readExplainedIds(page)).toEqual({ shown: ["R01"], waiting: ["S04"] });
});

function isTest(path: string): boolean {
  return /(^|\/)test\/.*\.ts$/.test(path);
}
