/** Everything that the repository's Markdown pages refer to exists in the repository. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, normalize } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

import { listFiles } from "../../scripts/source-files.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const pages = listFiles(root, ".", [".md"]);

/** The targets of all links (`[text](target)`) outside code. */
function linksOf(page: string): readonly string[] {
  const prose = page.replaceAll(/^(```|~~~)[\s\S]*?^\1/gm, "").replaceAll(/`[^`\n]*`/g, "code");
  return [...prose.matchAll(/\]\(([^()\s]+)\)/g)].map(([, target = ""]) => target);
}

/** The anchors of the rendered headings: lower case, with hyphens for spaces and no punctuation. */
function anchorsOf(page: string): readonly string[] {
  const prose = page.replaceAll(/^(```|~~~)[\s\S]*?^\1/gm, "");
  return [...prose.matchAll(/^#{1,6} (.+)$/gm)].map(([, title = ""]) => {
    const words = title.toLowerCase().replaceAll(/[^\p{L}\p{N}\s_-]/gu, "");
    return words.trim().replaceAll(" ", "-");
  });
}

function linkResolves(
  from: string,
  target: string,
  read: (path: string) => string | null,
): boolean {
  if (/^[a-z]+:/.test(target)) return true;
  const [path = "", anchor] = target.split("#");
  const page = read(path === "" ? from : normalize(join(dirname(from), path)));
  return page !== null && (anchor === undefined || anchorsOf(page).includes(anchor));
}

/** The repository files that a page names, such as `decoder.ts` or `engine/resp/decoder.ts`. */
function filesNamedIn(page: string): readonly string[] {
  return [...page.matchAll(/`([\w@][\w@./-]*\.(?:ts|mjs|md))`/g)].map(([, name = ""]) => name);
}

/**
 * Matches citations of issue numbers and of sections of papers. Pages must avoid them, because the reader would have to look them
 * up elsewhere.
 */
const CITED_ELSEWHERE =
  /\/(?:issues|pull)\/\d|\bissues? #?\d|\b(?:thesis|paper)\b[^.]*\b\d+\.\d|\b(?:section|figure) \d/i;

function readPage(path: string): string | null {
  const fullPath = join(root, path);
  if (!existsSync(fullPath)) return null;
  return path.endsWith(".md") ? readFileSync(fullPath, "utf8") : "";
}

test.each(pages)("%s has no broken links", (path) => {
  const broken = linksOf(readPage(path) ?? "").filter(
    (link) => !linkResolves(path, link, readPage),
  );
  expect(broken).toEqual([]);
});

test("every file that a page names exists under that name", () => {
  const files = listFiles(root, ".", [".ts", ".mjs", ".md"]);
  const lost = pages.flatMap((path) => {
    const names = filesNamedIn(readPage(path) ?? "");
    const gone = names.filter((name) => !files.some((file) => `/${file}`.endsWith(`/${name}`)));
    return gone.map((name) => `${path}: ${name}`);
  });
  expect(lost).toEqual([]);
});

test("no page cites issue numbers or sections of papers", () => {
  expect(pages.length).toBeGreaterThan(20);
  const citing = pages.flatMap((path) => {
    const lines = (readPage(path) ?? "").split("\n");
    return lines.filter((line) => CITED_ELSEWHERE.test(line)).map((line) => `${path}: ${line}`);
  });
  expect(citing).toEqual([]);
});

const SEARCH_TERMS = {
  "disaster recovery": "operating/disaster-recovery.md",
  sizing: "operating/sizing.md",
  troubleshooting: "operating/troubleshooting.md",
  "high availability": "concepts/overview.md",
  "rolling upgrade": "operating/upgrading.md",
  "point-in-time": "operating/backups.md",
  corruption: "operating/disk-failures.md",
  "network partition": "concepts/overview.md",
};

test.each(Object.entries(SEARCH_TERMS))(
  "a search of the manual for '%s' leads to %s",
  (term, page) => {
    const linesOf = (path: string): string[] => (readPage(path) ?? "").toLowerCase().split("\n");
    const inIndex = linesOf("docs/README.md").filter((line) => line.includes(term));
    expect(inIndex.flatMap(linksOf)).toEqual([page]);
    const headings = linesOf(`docs/${page}`).filter((line) => /^#+ /.test(line));
    expect(headings).toContainEqual(expect.stringContaining(term));
  },
);

test("the index of the manual lists every page", () => {
  const listed = linksOf(readPage("docs/README.md") ?? "").map((link) => `docs/${link}`);
  const manual = pages.filter((path) => path.startsWith("docs/") && path !== "docs/README.md");
  expect(listed.toSorted()).toEqual(manual.toSorted());
});

test("canary: the checks detect a link to a missing file or heading, and a cited issue or section number", () => {
  const there = "# One\n\n## Who is `who`, today?\n";
  const read = (path: string): string | null => (path === "docs/there.md" ? there : null);
  const of = (target: string): boolean => linkResolves("docs/here.md", target, read);
  expect(linksOf("[a](there.md) `[b](code.md)`\n```\n[c](code.md)\n```\n")).toEqual(["there.md"]);
  expect(of("there.md#who-is-who-today") && of("https://example.org/")).toBe(true);
  expect([of("lost.md"), of("there.md#lost")]).toEqual([false, false]);
  expect(filesNamedIn("`a/b.ts`, `.ts` and `x.json`, c.ts")).toEqual(["a/b.ts"]);
  expect(CITED_ELSEWHERE.test("see issue 12")).toBe(true);
  expect(CITED_ELSEWHERE.test("(thesis, 4.2.1)")).toBe(true);
  expect(CITED_ELSEWHERE.test("the issuer of 2 certificates")).toBe(false);
});
