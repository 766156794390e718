/** A regular expression that tries a long text again from every place holds a node for minutes; in apply, every node, and at each start. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseAst } from "rolldown/parseAst";
import { analyse } from "scslre";
import { expect, test } from "vitest";

import { listFiles } from "../../scripts/source-files.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

/** They only ever see short texts. */
const OF_SHORT_TEXTS: readonly string[] = [
  // The name of the node itself.
  String.raw`packages/node/src/config/founders.ts: ^([^.]*?)(?:0|[1-9]\d*)(\..*)?$`,
];

/** Those in a source whose time can grow faster than the text. */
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

test("the product has no pattern that takes quadratic time", { timeout: 120_000 }, () => {
  const sources = listFiles(root, "packages", [".ts"]).filter((path) => path.includes("/src/"));
  const slow = sources.flatMap((path) =>
    slowPatterns(readFileSync(join(root, path), "utf8")).map((pattern) => `${path}: ${pattern}`),
  );
  expect(slow).toEqual(OF_SHORT_TEXTS);
});

test("canary: digits that two parts can take, and a run that is looked for from every place", () => {
  const source = String.raw`const all: RegExp[] = [/^\d+\.?\d*$/, /0+$/, /^\d+(?:\.\d*)?$/, /(?<!0)0+$/];`;
  expect(slowPatterns(source)).toEqual([String.raw`^\d+\.?\d*$`, "0+$"]);
});
