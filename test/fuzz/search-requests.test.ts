/**
 * FT.CREATE and FT.SEARCH with mutated arguments, run against real indexes in this process. Each request gets exactly one reply in
 * bounded time and nothing throws. A refused definition changes nothing, and an accepted one survives a snapshot.
 */
import { expect, test, vi } from "vitest";
import type { ReadCommand } from "../../packages/node/src/engine/commands/command.ts";
import { SearchIndexes } from "../../packages/node/src/engine/commands/search-indexes.ts";
import { SCORERS } from "../../packages/node/src/engine/search/query.ts";
import { sha1 } from "../../packages/node/src/platform/os/sha1.ts";
import type { Answer } from "../../packages/node/test/engine/commands/keyspace-client.ts";
import {
  blob,
  SearchedDocuments,
} from "../../packages/node/test/search/document-index/searched-documents.ts";
import type { Prng } from "../compat/prng.ts";
import { announceSeed, roundName, roundRandom, rounds } from "./fuzz-seed.ts";
import { mutateStream } from "./mutate.ts";
import { threadMs } from "./thread-time.ts";

const QUERY_ROUNDS = rounds(30_000);
const DEFINITION_ROUNDS = rounds(10_000);
const REQUEST_MS_MAX = 1000;

const VECTOR = "VECTOR HNSW 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC COSINE M 4";
const DEFINITIONS = [
  `ON HASH PREFIX 1 h SCHEMA t TEXT WEIGHT 2 INDEXEMPTY g TAG SEPARATOR , n NUMERIC SORTABLE INDEXMISSING p GEO v ${VECTOR}`,
  `ON JSON SCORE 1 STOPWORDS 1 the SCHEMA $.t AS t TEXT $.g[*] AS g TAG $..n AS n NUMERIC INDEXMISSING $.p AS p GEO $.v AS v ${VECTOR}`,
];
const DEFINITION_WORDS = [...DEFINITIONS.join(" ").split(" "), "0", "-1", "", "$[?(@.n>1)]", "GEO"];
const CLAUSES = [
  ["*", "red", "the", "re*", "*ed", "*e*", '"red fox"', "$word", String.raw`a\.b`, '@t:""'],
  ["@t:(red|-fox)", "@t|t:fox", "@g:{a | b c | $word | 'x' | a*}", "ismissing(@n)"],
  ["@n:[(1 +inf]", "@n:[-$one 2]", "@n>=1", "@n!=$one", "fox=>{$weight: 2}"],
  ["@v:[VECTOR_RANGE 0.5 $vector]", "@v:[VECTOR_RANGE $one $vector]=>{$yield_distance_as: d}"],
  ["%rad%", "%%%$word%%%", "w'r?d*'", "@g:{w'*c'}", "~fox", "foxes", "red=>{$weight: 1e308}"],
  ["(fox red)=>{$slop: 1; $inorder: true}", "@p:[1 2 200 km]", "@p:[-180 85 inf m]"],
].flat();
const NEAREST = ["", "", "=>[KNN 2 @v $vector]", "=>[KNN $one @v $vector EF_RUNTIME 5 AS k]"];
const QUERY_TOKENS = "( ) { } [ ] | - * @ : $ \\ \" ' => % ~ ; , = < inf 1e999 \0 \u00ff".split(
  " ",
);
const OPTIONS = [
  "NOCONTENT",
  "RETURN 4 n $.g AS k",
  "SORTBY n DESC",
  "SORTBY t",
  "LIMIT 1 2",
  "DIALECT 1",
  "DIALECT 2",
  "DIALECT 3 WITHSORTKEYS",
  "VERBATIM NOSTOPWORDS",
  "LANGUAGE german",
  "SLOP 1 INORDER",
  "INFIELDS 1 t INKEYS 2 h0 j1",
  "FILTER n (0 inf GEOFILTER p 1 2 100 mi",
  ...SCORERS.map((scorer) => `WITHSCORES SCORER ${scorer}`),
];
const PARAMETERS = ["PARAMS", "6", "one", "1", "word", "Red", "vector", blob([1, 2])];

function filledNode(): SearchedDocuments {
  const node = new SearchedDocuments();
  for (const [n, t] of ["red fox", "the fox is red", ""].entries()) {
    node.send(["HSET", `h${n}`, "t", t, "g", "a,b c", "n", String(n), "v", blob([n, 1])]);
    node.send(["HSET", `h${n}`, "p", `${n},2`]);
    node.send([
      "JSON.SET",
      `j${n}`,
      "$",
      JSON.stringify({ t, g: ["a", "x"], n, p: `${n},2`, v: [n, 1] }),
    ]);
  }
  return node;
}

function filterOf(random: Prng, depth: number): string {
  if (depth === 0 || random.oneIn(3)) return random.pick(CLAUSES);
  const [left, right] = [filterOf(random, depth - 1), filterOf(random, depth - 1)];
  return `${random.pick(["", "-"])}(${left}${random.pick([" ", " | "])}${right})`;
}

/** Removes, replaces, inserts or mutates up to two arguments. */
function mutated(words: readonly string[], others: readonly string[], random: Prng): Buffer[] {
  const result: Buffer[] = words.map((word) => Buffer.from(word, "latin1"));
  for (let left = random.below(3); left > 0 && result.length > 0; left--) {
    const at = random.below(result.length);
    const change = random.below(4);
    if (change === 0) result[at] = mutateStream(result[at], random);
    else if (change === 1) result.splice(at, 1);
    else result.splice(at, random.below(2), Buffer.from(random.pick(others), "latin1"));
  }
  return result;
}

/** Whether the request was accepted. `send` throws unless there is exactly one reply. */
function isAccepted(node: SearchedDocuments, words: readonly (string | Buffer)[]): boolean {
  const startMs = threadMs();
  const reply: Answer = node.send(words);
  if (threadMs() - startMs > REQUEST_MS_MAX) throw new Error("the request took too long");
  if (typeof reply !== "string" || !reply.startsWith("-")) return true;
  if (!reply.startsWith("-ERR ") || reply.length > 600)
    throw new Error(`an unclear error: ${reply}`);
  return false;
}

function inRound(round: number, run: (random: Prng) => boolean): number {
  try {
    return Number(run(roundRandom(round)));
  } catch (error) {
    throw new Error(roundName(round), { cause: error });
  }
}

test("a mutated search gets a result or an error", () => {
  announceSeed("search requests");
  const node = filledNode();
  for (const [at, text] of DEFINITIONS.entries()) node.ask(`FT.CREATE ${at} ${text}`);
  const optionWords = OPTIONS.join(" ").split(" ");
  let accepted = 0;
  for (let round = 0; round < QUERY_ROUNDS; round++) {
    accepted += inRound(round, (random) => {
      const text = Buffer.from(filterOf(random, 3) + random.pick(NEAREST), "latin1");
      const query = random.oneIn(4) ? text : mutateStream(text, random, QUERY_TOKENS);
      const options = `${random.pick(OPTIONS)} ${random.pick(OPTIONS)}`.split(" ");
      const rest = random.oneIn(4) ? mutated(options, optionWords, random) : options;
      node.protocol = random.oneIn(2) ? 2 : 3;
      return isAccepted(node, [
        "FT.SEARCH",
        String(random.below(2)),
        query,
        ...rest,
        ...PARAMETERS,
      ]);
    });
  }
  expect(accepted / QUERY_ROUNDS).toBeGreaterThan(0.15);
  expect(accepted / QUERY_ROUNDS).toBeLessThan(0.85);
});

const STEPS = [
  "LOAD 4 @__key $.g AS k",
  "LOAD *",
  "ADDSCORES",
  "GROUPBY 1 @n REDUCE TOLIST 1 @t AS t REDUCE FIRST_VALUE 4 @g BY @n DESC AS g",
  "GROUPBY 2 @g @t REDUCE STDDEV 1 @n AS n REDUCE QUANTILE 2 @n 0.5 REDUCE RANDOM_SAMPLE 2 @t 2",
  "SORTBY 3 @n DESC @t MAX 2",
  "LIMIT 1 2",
];
const EXPRESSIONS = [
  "-@n ^ 2.5 % 3 + log2($one) / exp(@n) >= 1e3 || !exists(@t) && @g != 'a'",
  "case(@n, split(format('%s,%s', @t, NULL), ',', ' '), substr(upper('abc'), -2, @n))",
  "parsetime(timefmt(month(@n * 1e9), '%c %V'), '%a %b %e %T %Y') + contains('aa', 'a')",
  "geodistance('1,2', @n, 3)",
];
const HYBRID_CLAUSES = [
  "SCORER BM25 YIELD_SCORE_AS a VSIM @v $vector KNN 2 K 2 FILTER @n>0 COMBINE RRF 2 CONSTANT 1",
  "VSIM @v $vector RANGE 2 RADIUS 1 YIELD_SCORE_AS b COMBINE LINEAR 4 ALPHA 1 BETA 2",
];

test("a mutated aggregation or hybrid search gets a result or an error", () => {
  const node = filledNode();
  for (const [at, text] of DEFINITIONS.entries()) node.ask(`FT.CREATE ${at} ${text}`);
  const others = [...STEPS, ...HYBRID_CLAUSES, "0 -1 1e999"].join(" ").split(" ");
  let accepted = 0;
  for (let round = 0; round < QUERY_ROUNDS; round++) {
    accepted += inRound(round, (random) => {
      const isHybrid = random.oneIn(3);
      const words = isHybrid ? ["SEARCH", "red", ...random.pick(HYBRID_CLAUSES).split(" ")] : ["*"];
      for (let left = random.below(3); left > 0; left--)
        words.push(...random.pick(STEPS).split(" "));
      const text = Buffer.from(random.pick(EXPRESSIONS), "latin1");
      const expression = random.oneIn(2) ? text : mutateStream(text, random, QUERY_TOKENS);
      node.protocol = random.oneIn(2) ? 2 : 3;
      return isAccepted(node, [
        isHybrid ? "FT.HYBRID" : "FT.AGGREGATE",
        String(random.below(2)),
        ...(random.oneIn(2) ? mutated(words, others, random) : words),
        ...(random.oneIn(2) ? ["FILTER", expression] : ["APPLY", expression, "AS", "t"]),
        ...PARAMETERS,
      ]);
    });
  }
  expect(accepted / QUERY_ROUNDS).toBeGreaterThan(0.15);
  expect(accepted / QUERY_ROUNDS).toBeLessThan(0.85);
});

test("a mutated FT.CREATE is refused, or creates an index that survives a snapshot and works with FT.SEARCH and FT.INFO", () => {
  const node = filledNode();
  const { searchIndexes } = node.evaluator;
  let accepted = 0;
  for (let round = 0; round < DEFINITION_ROUNDS; round++) {
    accepted += inRound(round, (random) => {
      const words = mutated(random.pick(DEFINITIONS).split(" "), DEFINITION_WORDS, random);
      const isCreated = isAccepted(node, ["FT.CREATE", "i", ...words]);
      expect(searchIndexes.all()).toHaveLength(Number(isCreated));
      if (!isCreated) return false;
      const restored = new SearchIndexes(sha1);
      restored.restore(searchIndexes.record());
      expect(restored.all()).toEqual(searchIndexes.all());
      expect(isAccepted(node, ["FT.SEARCH", "i", "*"])).toBe(true);
      expect(isAccepted(node, ["FT.INFO", "i"])).toBe(true);
      return isAccepted(node, ["FT.DROPINDEX", "i"]);
    });
  }
  expect(accepted / DEFINITION_ROUNDS).toBeGreaterThan(0.15);
  expect(accepted / DEFINITION_ROUNDS).toBeLessThan(0.85);
});

test("canary: the checks detect an FT.SEARCH that replies twice", () => {
  const node = filledNode();
  const command = node.evaluator.table.byName("ft.search") as ReadCommand;
  vi.spyOn(command, "run").mockImplementation(({ reply }) => {
    reply.array(0);
    reply.error("ERR too late");
  });
  expect(() => isAccepted(node, ["FT.SEARCH", "i", "*"])).toThrow("no single reply");
});
