/** Tests that a request's work and memory budget stops expensive queries, and does not overcharge ordinary ones. */
import { expect, it, onTestFinished, vi } from "vitest";
import { FEATURE_LEVEL_MAX, LEVEL_0_3 } from "../../../src/engine/feature-level.ts";
import { parseDefinition } from "../../../src/engine/search/definition-parser.ts";
import { parseQuery } from "../../../src/engine/search/query-parser.ts";
import { DocumentWords } from "../../../src/search/document-index/document-words.ts";
import { blob, SearchedDocuments } from "./searched-documents.ts";

function indexed(
  texts: readonly string[],
  definition = "SCHEMA t TEXT",
  level = FEATURE_LEVEL_MAX,
) {
  const node = new SearchedDocuments();
  onTestFinished(() => node.indexes.close());
  node.evaluator.featureLevel = level;
  expect(node.ask(`FT.CREATE i ${definition}`)).toBe("OK");
  node.evaluator.featureLevel = FEATURE_LEVEL_MAX;
  for (const [at, text] of texts.entries()) node.send(["HSET", `d${at}`, "t", text]);
  return node;
}

function limitMemory({ evaluator: { settings } }: SearchedDocuments, bytes: number): void {
  settings.current = { ...settings.current, requestMemoryBytesMax: bytes };
}

it("the work limit stops an infix query whose comparison with a long word would take quadratic time", async () => {
  const node = indexed(["a".repeat(400_000)]);
  expect(await node.keys("*aab*")).toEqual([0]);
  expect(await node.keys(`*ab${"a".repeat(50_000)}*`)).toMatch(/^-.*work/);
});

it("a query stems each word of a document only once, regardless of how many query terms need word positions", async () => {
  const node = indexed(["foxes jumping"]);
  await node.keys("*");
  const stemOf = vi.spyOn(DocumentWords.prototype, "stemOf");
  onTestFinished(() => stemOf.mockRestore());
  expect(await node.keys("fox jump ".repeat(10), "SLOP", "0")).toEqual([1, "d0"]);
  expect(stemOf).toHaveBeenCalledTimes(2);
});

it("a phrase query is charged for the memory of one document's text at a time, not for all documents together", async () => {
  const node = indexed(Array.from({ length: 10 }, () => "x y ".repeat(5000)));
  limitMemory(node, 1_000_000);
  expect(await node.keys('"x y"', "LIMIT", "0", "0")).toEqual([10]);
  limitMemory(node, 300_000);
  expect(await node.keys('"x y"')).toContain("request-memory-limit");
});

it("a prefix query that merges the matches of 300 words is not charged for the same memory again in each merge pass", async () => {
  const words = Array.from({ length: 300 }, (_, at) => `w${at}`).join(" ");
  const node = indexed(Array.from({ length: 100 }, () => words));
  limitMemory(node, 1_200_000);
  expect(await node.keys("w*", "LIMIT", "0", "0")).toEqual([100]);
});

it("the query parser intersects INFIELDS with a clause's field list once, and shares the result among the clause's words", () => {
  const index = parseDefinition("i SCHEMA t TEXT u TEXT v TEXT".split(" "));
  const options = { dialect: 2, parameters: new Map(), fields: [1, 2] };
  const { filter } = parseQuery("@t|u:(x y)", index, options);
  const operands = filter.kind === "and" ? filter.operands : [];
  const lists = operands.map((word) => word.kind === "word" && word.fields);
  expect(lists).toEqual([[1], [1]]);
  expect(lists[0]).toBe(lists[1]);
});

it("NOOFFSETS and NOFIELDS also apply to an index that was created by release 0.2.0", async () => {
  const definition = "NOOFFSETS NOFIELDS SCHEMA t TEXT u TEXT";
  const node = indexed(["x y", "y x"], definition, LEVEL_0_3 - 1);
  expect(await node.keys('"x y"')).toEqual([2, "d0", "d1"]);
  expect(await node.keys("@u:x")).toEqual([2, "d0", "d1"]);
});

it("a query with a long field list is charged work for comparing that list with the fields in which a word occurs", async () => {
  const names = Array.from({ length: 256 }, (_, at) => `f${at}`);
  const node = indexed([], `SCHEMA ${names.map((name) => `${name} TEXT`).join(" ")}`);
  const fields = names.slice(0, 128).flatMap((name) => [name, "x"]);
  for (let at = 0; at < 200; at++) node.send(["HSET", `d${at}`, ...fields]);
  await node.keys("*");
  const { settings } = node.evaluator;
  settings.current = { ...settings.current, workMsMax: 2 };
  expect(await node.keys("@f255:x")).toEqual([0]);
  expect(await node.keys(`@${names.slice(128).join("|")}:x`)).toMatch(/^-.*work/);
});

it("a vector range query is charged memory for the distances that it yields for each hit", async () => {
  const node = indexed([], "SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2");
  for (let at = 0; at < 200; at++) node.send(["HSET", `d${at}`, "v", blob([0])]);
  const ranges = Array.from(
    { length: 100 },
    (_, at) => `@v:[VECTOR_RANGE 1 $v]=>{$yield_distance_as: d${at}}`,
  );
  const search = (limit: string) =>
    node.keys(ranges.join(" "), "LIMIT", "0", limit, "PARAMS", "2", "v", blob([0]));
  limitMemory(node, 800_000);
  expect(await search("1")).toEqual([200, "d0"]);
  expect(await search("200")).toContain("request-memory-limit");
});
