/** test/ids.md explains every id in use, such as R12, and lists as tested only ids that a test names. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

import { listFiles } from "../../scripts/source-files.ts";
import { idsIn, readExplainedIds } from "../ids.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const { shown, waiting } = readExplainedIds();
const explained = new Set([...shown, ...waiting]);

/** This file is excluded, because its ids are only examples. */
const files = listFiles(root, ".", [".ts", ".md"]).filter((path) => {
  return !path.endsWith("/ids.md") && !path.endsWith("repository/ids.test.ts");
});
const used = new Map(files.map((path) => [path, idsIn(readFileSync(join(root, path), "utf8"))]));

test("every id in use is explained", () => {
  const unknown = [...used].flatMap(([path, ids]) => {
    return ids.filter((id) => !explained.has(id)).map((id) => `${path}: ${id}`);
  });
  expect(unknown).toEqual([]);
});

test("every explained id is named by a test or listed as not yet tested", () => {
  const inTests = new Set([...used].flatMap(([path, ids]) => (isTest(path) ? ids : [])));
  expect(shown.length).toBeGreaterThan(200);
  expect(shown.filter((id) => !inTests.has(id))).toEqual([]);
  expect(waiting.filter((id) => shown.includes(id))).toEqual([]);
  expect(explained.size).toBe(shown.length + waiting.length);
});

test("canary: an id must be a whole word, and a table row counts only if it has an explanation", () => {
  expect(idsIn("(F1, F27) R12-late, 0xF1, C350, F271x, C0")).toEqual(["F1", "F27", "R12"]);
  const page =
    "| R01 | a fault |\n| R02 |\n\n## Waiting for what they are about\n\n| S04 | a | b |\n";
  expect(readExplainedIds(page)).toEqual({ shown: ["R01"], waiting: ["S04"] });
});

function isTest(path: string): boolean {
  return /(^|\/)test\/.*\.ts$/.test(path);
}
