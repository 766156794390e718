/** Compares random FT.AGGREGATE pipelines with a brute-force model, both on one node and merged from three shards. */
import * as fc from "fast-check";
import { pack, unpack } from "msgpackr";
import { expect, it, vi } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import type { ReadCommand } from "../../../src/engine/commands/command.ts";
import {
  blob,
  SearchedDocuments,
  type Words,
} from "../../search/document-index/searched-documents.ts";
import type { Answer } from "./keyspace-client.ts";

const CREATE =
  "FT.CREATE i SCHEMA g TAG n NUMERIC f NUMERIC t TEXT v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2";
const PARAMS = ["PARAMS", "2", "q", blob([0])];

const documents = fc.array(
  fc.record({
    shard: fc.nat(2),
    g: fc.option(fc.constantFrom("a", "b", "B", "c"), { nil: undefined }),
    n: fc.integer({ min: -4, max: 9 }),
    f: fc.oneof(fc.double({ noNaN: true }), fc.constantFrom(1e16, -1e16, 0.1)),
    t: fc.constantFrom("red", "red fox", "fox fox red", "dog"),
    v: fc.nat(5),
  }),
  { maxLength: 30, size: "max" },
);
type Documents = typeof documents extends fc.Arbitrary<infer Value> ? Value : never;
type Row = { readonly g: string | null | undefined; readonly n: number };

const sum = (numbers: number[]): number => numbers.reduce((one, other) => one + other, 0);
const REDUCERS: Record<string, (numbers: number[]) => number> = {
  "COUNT 0": (numbers) => numbers.length,
  "COUNT_DISTINCT 1 @n": (numbers) => new Set(numbers).size,
  "SUM 1 @n": sum,
  "MIN 1 @n": (numbers) => Math.min(...numbers),
  "MAX 1 @n": (numbers) => Math.max(...numbers),
  "AVG 1 @n": (numbers) => sum(numbers) / numbers.length,
  "QUANTILE 2 @n 0.5": (numbers) => numbers.toSorted((a, b) => a - b)[(numbers.length - 1) >> 1],
  "FIRST_VALUE 1 @n": (numbers) => numbers[0],
  "FIRST_VALUE 4 @n BY @n DESC": (numbers) => Math.max(...numbers),
  "STDDEV 1 @n": (numbers) => {
    const { length } = numbers;
    const spread = length * sum(numbers.map((n) => n * n)) - sum(numbers) ** 2;
    return length < 2 ? 0 : Math.sqrt(spread / (length * (length - 1)));
  },
};

/** Generates optional APPLY, FILTER, SORTBY and LIMIT steps, for use before or after a GROUPBY. */
const section = fc.record({
  factor: fc.option(fc.integer({ min: -2, max: 3 })),
  least: fc.option(fc.nat(4)),
  page: fc.option(
    fc.record({ sign: fc.constantFrom(0, 1, -1), offset: fc.nat(3), count: fc.nat(12) }),
  ),
});
type Section = typeof section extends fc.Arbitrary<infer Value> ? Value : never;

/** The model: returns the FT.AGGREGATE arguments for one group of generated steps, and the rows and total that they must produce. */
function modelled(rows: readonly Row[], total: number, { factor, least, page }: Section) {
  const steps: string[] = [];
  if (factor !== null) {
    steps.push(`APPLY @n*${factor}+1 AS n`);
    rows = rows.map(({ g, n }) => ({ g, n: n * factor + 1 }));
  }
  if (least !== null) {
    steps.push(`FILTER @n>=${least}`);
    total -= rows.filter(({ n }) => n < least).length;
    rows = rows.filter(({ n }) => n >= least);
  }
  if (page !== null) {
    const { sign, offset, count } = page;
    if (sign !== 0) steps.push(`SORTBY 2 @n ${sign > 0 ? "ASC" : "DESC"}`);
    steps.push(`LIMIT ${offset} ${count}`);
    rows = rows.toSorted((a, b) => sign * (a.n - b.n)).slice(offset, offset + count);
  }
  return { steps, rows, total };
}

const [whole, ...shards] = Array.from({ length: 4 }, () => new SearchedDocuments());

function fill(given: Documents): void {
  for (const node of [whole, ...shards]) {
    node.evaluator.clear();
    node.ask(CREATE);
  }
  for (const [at, { shard, v, ...fields }] of given.entries()) {
    const pairs = Object.entries(fields).filter(([, value]) => value !== undefined);
    const words = ["HSET", `d${100 + at}`, ...pairs.flat().map(String), "v", blob([v])];
    for (const node of [whole, shards[shard]]) node.send(words);
  }
}

/** Runs the request on each shard and merges the partial results, which are serialised as they would be between real shards. */
function gathered(words: Words): Answer {
  const commandOf = (node: SearchedDocuments): ReadCommand =>
    node.evaluator.table.byName(String(words[0]).toLowerCase()) as ReadCommand;
  const { acrossShards } = commandOf(whole);
  const runOn = (node: SearchedDocuments, run: ReadCommand["run"]): Answer => {
    const spy = vi.spyOn(commandOf(node), "run").mockImplementation(run);
    try {
      return node.send(words);
    } finally {
      spy.mockRestore();
    }
  };
  const round = (given: unknown): Answer => {
    const parts: unknown[] = [];
    for (const shard of shards) {
      runOn(shard, (context) => {
        parts.push(unpack(pack(acrossShards!.part(context, given))));
        context.reply.ok();
      });
    }
    let next: unknown;
    const reply = runOn(shards[0], (context) => {
      next = acrossShards!.merge(context, parts);
      if (next !== undefined) context.reply.ok();
    });
    return next === undefined ? reply : round(next);
  };
  return round(undefined);
}

it("An FT.AGGREGATE pipeline returns the same rows as a brute-force model, however the documents are sharded", async () => {
  const groups = fc.array(fc.tuple(fc.constantFrom(...Object.keys(REDUCERS)), section), {
    maxLength: 1,
  });
  const property = fc.property(
    documents,
    fc.option(fc.nat(20), { freq: 2 }),
    section,
    groups,
    (given, nearest, first, later) => {
      fill(given);
      const matches =
        nearest === null ? given : given.toSorted((a, b) => a.v - b.v).slice(0, nearest);
      let model = modelled(matches, matches.length, first);
      const steps = ["LOAD 2 @g @n", ...model.steps];
      for (const [reducer, next] of later) {
        const { rows } = model;
        const grouped = [null, "B", "a", "b", "c"].flatMap((g) => {
          const numbers = rows.filter((row) => (row.g ?? null) === g).map(({ n }) => n);
          return numbers.length === 0 ? [] : [{ g, n: REDUCERS[reducer](numbers) }];
        });
        model = modelled(grouped, grouped.length, next);
        steps.push(`GROUPBY 1 @g REDUCE ${reducer} AS n`, ...model.steps);
      }
      const query = nearest === null ? "*" : `*=>[KNN ${nearest} @v $q AS n2]`;
      const words = ["FT.AGGREGATE", "i", query, ...steps.join(" ").split(" "), ...PARAMS];
      const reply = whole.send(words) as [number, ...Answer[][]];
      const [total, ...rows] = reply;
      expect(total).toBe(model.total);
      expect(rows.map((row) => (row[0] === "n2" ? row.slice(2) : row))).toEqual(
        model.rows.map(({ g, n }) => [
          ...(g === undefined ? [] : ["g", g]),
          "n",
          String(Number(n.toPrecision(12))),
        ]),
      );
      expect(gathered(words)).toEqual(reply);
    },
  );
  await fc.assert(property, { numRuns: scaled(1000) });
});

it("Sums, random samples, relevance scores and FT.HYBRID rankings are the same on one node as on three shards", async () => {
  const exact = "APPLY @s-floor(@s) AS fraction";
  const requests = [
    `FT.AGGREGATE i * GROUPBY 1 @g REDUCE SUM 1 @f AS s REDUCE STDDEV 1 @f REDUCE AVG 1 @f ${exact}`,
    "FT.AGGREGATE i * GROUPBY 2 @g @t REDUCE RANDOM_SAMPLE 2 @__key 2 REDUCE TOLIST 1 @n",
    "FT.AGGREGATE i red|fox ADDSCORES LOAD * SORTBY 2 @__score DESC MAX 4",
    "FT.AGGREGATE i fox ADDSCORES SCORER BM25STD.NORM GROUPBY 1 @g REDUCE RANDOM_SAMPLE 2 @__score 2",
    "FT.HYBRID i SEARCH fox VSIM @v $q KNN 2 K 3 COMBINE RRF 2 WINDOW 5",
    "FT.HYBRID i SEARCH ~red SCORER BM25STD.NORM VSIM @v $q RANGE 2 RADIUS 9 FILTER @n>0 COMBINE LINEAR 2 WINDOW 4 LOAD 2 @t @__score",
  ].map((line) => [...line.split(" "), ...PARAMS]);
  const property = fc.property(documents, (given) => {
    fill(given);
    for (const words of requests) {
      const reply = whole.send(words);
      expect(reply).toBeInstanceOf(Array);
      expect(gathered(words)).toEqual(reply);
    }
  });
  await fc.assert(property, { numRuns: scaled(250) });
});
