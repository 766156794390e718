/** Runs random writes and queries, and compares the results with a model that checks every document against the query. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { blob, SearchedDocuments } from "./searched-documents.ts";

interface Document {
  tags?: string[];
  text?: string[];
  n?: number;
  v?: number[];
}
type Metric = "COSINE" | "IP" | "L2";
interface Filter {
  readonly text: string;
  test(document: Document, distanceTo: (document: Document) => number): boolean;
}

const DIMENSIONS = 4;
const word = fc.constantFrom("red", "Red", "reddish", "bored", "blue", "sky", "é", "Éclair");
const lower = (text: string): string => text.toLowerCase();
const number = fc.integer({ min: -4, max: 4 }).map((half) => half / 2);
const vector = fc.array(number, { minLength: DIMENSIONS, maxLength: DIMENSIONS });
const document = fc.record<Document>(
  {
    tags: fc.array(word, { minLength: 1, maxLength: 3 }),
    text: fc.array(fc.oneof(word, fc.constant("the")), { minLength: 1, maxLength: 5 }),
    n: number,
    v: vector,
  },
  { requiredKeys: [] },
);

function distance(metric: Metric, one: number[], other: number[]): number {
  const dot = (a: number[], b: number[]): number => a.reduce((sum, x, at) => sum + x * b[at], 0);
  const product = dot(one, other);
  if (metric === "IP") return 1 - product;
  if (metric === "L2") return dot(one, one) + dot(other, other) - 2 * product;
  const lengths = Math.sqrt(dot(one, one)) * Math.sqrt(dot(other, other));
  return Math.fround(1 - Math.fround(product === 0 ? 0 : product / lengths));
}

const wordsIn = ({ text = [] }: Document): string[] => text.map(lower).filter((w) => w !== "the");
const pattern = fc.oneof(
  word.map((w) => ({ text: w, test: (term: string) => term === lower(w) })),
  fc.constantFrom(
    { text: "re*", test: (term: string) => term.startsWith("re") },
    { text: "*ed", test: (term: string) => term.endsWith("ed") },
    { text: "*red*", test: (term: string) => term.includes("red") },
  ),
);
const leaf: fc.Arbitrary<Filter> = fc.oneof(
  fc.array(pattern, { minLength: 1, maxLength: 2 }).map((patterns) => ({
    text: `@tags:{${patterns.map(({ text }) => text).join("|")}}`,
    test: ({ tags = [] }: Document) => tags.some((tag) => patterns.some((p) => p.test(lower(tag)))),
  })),
  fc.tuple(fc.constantFrom("", "@text:"), pattern).map(([field, { text, test }]) => ({
    text: field + text,
    test: (one: Document) => wordsIn(one).some(test),
  })),
  fc.tuple(word, word).map((words) => ({
    text: `@text:"${words.join(" ")}"`,
    test: (one: Document) => ` ${wordsIn(one).join(" ")} `.includes(` ${lower(words.join(" "))} `),
  })),
  fc.tuple(number, number, fc.boolean(), fc.boolean()).map(([a, b, isOpen, isUnbounded]) => {
    const [min, max] = [Math.min(a, b), isUnbounded ? Infinity : Math.max(a, b)];
    return {
      text: `@n:[${isOpen ? "(" : ""}${min} ${isUnbounded ? "+inf" : max}]`,
      test: ({ n = NaN }: Document) => (isOpen ? n > min : n >= min) && n <= max,
    };
  }),
  fc.constant({ text: "ismissing(@tags)", test: ({ tags }: Document) => tags === undefined }),
  fc.constantFrom(0, 0.5, 1, 3).map((radius): Filter => ({
    text: `@v:[VECTOR_RANGE ${radius} $v]`,
    test: (one, distanceTo) => distanceTo(one) <= radius,
  })),
);
const { filter } = fc.letrec<{ filter: Filter }>((tie) => ({
  filter: fc.oneof(
    { maxDepth: 3 },
    leaf,
    tie("filter").map((a): Filter => ({ text: `-(${a.text})`, test: (...d) => !a.test(...d) })),
    fc.tuple(tie("filter"), tie("filter"), fc.boolean()).map(([a, b, isAnd]): Filter => ({
      text: `(${a.text})${isAnd ? " " : " | "}(${b.text})`,
      test: (...d) => (isAnd ? a.test(...d) && b.test(...d) : a.test(...d) || b.test(...d)),
    })),
  ),
}));

const key = fc.nat(39).map((n) => `${n < 36 ? "d" : "other"}:${n}`);
const put = fc.record({ kind: fc.constant("put"), key, document });
const step = fc.oneof(
  { weight: 6, arbitrary: put },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constantFrom("del", "string", "expire", "expireField", "persist"),
      key,
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("rename"), key, to: key }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("wait") }) },
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant("search"),
      filter: fc.oneof(filter, fc.constant<Filter>({ text: "*", test: () => true })),
      vector,
      nearest: fc.option(fc.integer({ min: 1, max: 5 })),
      order: fc.constantFrom(null, "ASC", "DESC"),
      offset: fc.nat(2),
      limit: fc.constantFrom(0, 3, 50),
      mayWait: fc.boolean(),
      isRestricted: fc.boolean(),
    }),
  },
);
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;
type Search = Extract<Step, { kind: "search" }>;
interface Entry {
  document: Document | null;
  expires?: boolean;
  fieldExpires?: boolean;
}

const mayRead = (name: string): boolean => /[0-6]$/.test(name);

function expected(model: Map<string, Entry>, metric: Metric, search: Search): unknown[] {
  const distanceTo = ({ v }: Document): number => (v ? distance(metric, v, search.vector) : NaN);
  let hits = [...model]
    .flatMap(([name, entry]) => (entry.document === null ? [] : [{ name, ...entry.document }]))
    .filter(({ name }) => name.startsWith("d:") && (!search.isRestricted || mayRead(name)))
    .filter((hit) => search.filter.test(hit, distanceTo))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  if (search.nearest !== null) {
    const withVector = hits.filter(({ v }) => v !== undefined);
    hits = withVector.toSorted((a, b) => distanceTo(a) - distanceTo(b)).slice(0, search.nearest);
  }
  if (search.order !== null) {
    const rank = ({ n }: Document): number => (n ?? NaN) * (search.order === "ASC" ? 1 : -1);
    const place = (hit: Document): number => (Number.isNaN(rank(hit)) ? 99 : rank(hit));
    hits.sort((a, b) => place(a) - place(b) || (a.name < b.name ? -1 : 1));
  }
  const page = hits.slice(search.offset, search.offset + search.limit);
  return [hits.length, ...page.map(({ name }) => name)];
}

function write(node: SearchedDocuments, name: string, one: Document, isJson: boolean): void {
  const text = one.text?.join(", ");
  if (isJson) return void node.send(["JSON.SET", name, "$", JSON.stringify({ ...one, text })]);
  const fields = {
    tags: one.tags?.join(" ,"),
    text,
    n: one.n?.toString(),
    v: one.v && blob(one.v),
  };
  const pairs = Object.entries(fields).flatMap(([field, value]) => (value ? [field, value] : []));
  node.send(["HSET", name, "unindexed", "x", ...pairs]);
}

function change(
  node: SearchedDocuments,
  model: Map<string, Entry>,
  next: Exclude<Step, Search>,
  isJson: boolean,
): void {
  if (next.kind === "wait") {
    node.clock.nowMs += 2000;
    for (const [name, entry] of model) {
      if (entry.expires) model.delete(name);
      if (entry.fieldExpires) entry.document = entry.document!.v ? { v: entry.document!.v } : {};
    }
    return;
  }
  const entry = model.get(next.key);
  if (next.kind === "put") {
    node.ask(`DEL ${next.key}`);
    write(node, next.key, next.document, isJson);
    model.set(next.key, { document: { ...next.document } });
  } else if (next.kind === "string") {
    node.ask(`SET ${next.key} x`);
    model.set(next.key, { document: null });
  } else if (entry === undefined) return;
  else if (next.kind === "del" || next.kind === "rename") {
    node.ask(next.kind === "rename" ? `RENAME ${next.key} ${next.to}` : `DEL ${next.key}`);
    model.delete(next.key);
    if (next.kind === "rename") model.set(next.to, entry);
  } else if (next.kind !== "expireField") {
    entry.expires = next.kind === "expire";
    node.ask(entry.expires ? `EXPIRE ${next.key} 1` : `PERSIST ${next.key}`);
  } else if (!isJson && entry.document !== null) {
    node.ask(`HEXPIRE ${next.key} 1 FIELDS 3 n tags text`);
    entry.fieldExpires = true;
  }
}

it("FT.SEARCH returns the same results as a model that tests every document", async () => {
  let threadSearches = 0;
  const property = fc.property(
    fc.constantFrom<Metric>("COSINE", "IP", "L2"),
    fc.boolean(),
    fc.array(put, { maxLength: 120, size: "max" }),
    fc.array(step, { maxLength: 60, size: "max" }),
    async (metric, isJson, before, steps) => {
      const node = new SearchedDocuments({ scannedNumbersMax: 2 * DIMENSIONS, inlineKeysMax: 2 });
      const model = new Map<string, Entry>();
      for (const next of before) change(node, model, next, isJson);
      const field = (name: string): string => (isJson ? `$.${name} AS ${name}` : name);
      const created = node.ask(
        `FT.CREATE i ON ${isJson ? "JSON" : "HASH"} PREFIX 1 d: SCHEMA ${field("tags")} TAG ` +
          `INDEXMISSING ${field("text")} TEXT ${field("n")} NUMERIC ${field("v")} VECTOR FLAT 6 ` +
          `TYPE FLOAT32 DIM ${DIMENSIONS} DISTANCE_METRIC ${metric}`,
      );
      expect(created).toBe("OK");
      for (const next of steps) {
        if (next.kind !== "search") {
          change(node, model, next, isJson);
          continue;
        }
        const { text } = next.filter;
        const query = next.nearest === null ? text : `(${text})=>[KNN ${next.nearest} @v $v]`;
        const words = ["i", query, "NOCONTENT", "PARAMS", "2", "v", blob(next.vector)];
        // Ordering by score is tested in ranking.property.test.ts.
        if (next.nearest === null) words.push("SCORER", "DOCSCORE");
        if (next.order !== null) words.push("SORTBY", "n", next.order);
        words.push("LIMIT", String(next.limit === 0 ? 0 : next.offset), String(next.limit));
        node.evaluator.reader = { searchableKeys: () => (next.isRestricted ? mayRead : null) };
        const reply = next.mayWait
          ? await node.search(...words)
          : node.send(["FT.SEARCH", ...words]);
        expect(reply, query).toEqual(expected(model, metric, next));
      }
      threadSearches += node.vectors.searches;
      await node.indexes.close();
    },
  );
  await fc.assert(property, { numRuns: scaled(300) });
  expect(threadSearches).toBeGreaterThan(0);
});
