/**
 * A regular expression that takes quadratic time can block a node for minutes on a long input. If it runs while a Raft log entry is
 * applied, it blocks every node, and blocks them again whenever they replay the entry.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseAst } from "rolldown/parseAst";
import { analyse } from "scslre";
import { expect, test } from "vitest";

import { listFiles } from "../../scripts/source-files.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

/** Slow patterns that are allowed because their input is always short. */
const SHORT_INPUT_PATTERNS: readonly string[] = [
  // This pattern is applied only to the node's own name.
  String.raw`packages/node/src/config/founders.ts: ^([^.]*?)(?:0|[1-9]\d*)(\..*)?$`,
];

/** The patterns in a source file whose running time can grow faster than the input. */
function slowPatterns(source: string): readonly string[] {
  const slow: string[] = [];
  const visit = (node: unknown): void => {
    if (typeof node !== "object" || node === null) return;
    const { regex } = node as { regex?: { pattern: string; flags: string } };
    if (regex === undefined) for (const part of Object.values(node)) visit(part);
    else if (analyse({ source: regex.pattern, flags: regex.flags }).reports.length > 0) {
      slow.push(regex.pattern);
    }
  };
  visit(parseAst(source, { lang: "ts" }));
  return slow;
}

test(
  "the source code has no regular expression that can take quadratic time, except those in SHORT_INPUT_PATTERNS",
  { timeout: 120_000 },
  () => {
    const sources = listFiles(root, "packages", [".ts"]).filter((path) => path.includes("/src/"));
    const slow = sources.flatMap((path) =>
      slowPatterns(readFileSync(join(root, path), "utf8")).map((pattern) => `${path}: ${pattern}`),
    );
    expect(slow).toEqual(SHORT_INPUT_PATTERNS);
  },
);

test("canary: slowPatterns reports two kinds of quadratic regular expression, but not their linear equivalents", () => {
  const source = String.raw`const all: RegExp[] = [/^\d+\.?\d*$/, /0+$/, /^\d+(?:\.\d*)?$/, /(?<!0)0+$/];`;
  expect(slowPatterns(source)).toEqual([String.raw`^\d+\.?\d*$`, "0+$"]);
});
