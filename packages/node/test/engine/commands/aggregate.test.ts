import { beforeEach, describe, expect, it } from "vitest";
import {
  FORMATTED_BYTES_MAX,
  SPLIT_PARTS_MAX,
  TIME_FORMAT_BYTES_MAX,
} from "../../../src/search/commands/aggregate/functions.ts";
import { EXPRESSION_DEPTH_MAX } from "../../../src/engine/search/aggregate/expression-parser.ts";
import {
  EXPRESSION_BYTES_MAX,
  NAME_BYTES_MAX,
  SAMPLE_SIZE_MAX,
  SORT_KEYS_MAX,
  STEPS_MAX,
} from "../../../src/engine/search/aggregate/aggregate-parser.ts";
import { PROPERTIES_MAX } from "../../../src/engine/search/aggregate/plan.ts";
import { blob, SearchedDocuments } from "../../search/document-index/searched-documents.ts";
import type { Answer } from "./keyspace-client.ts";

const VECTOR = "v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2";
const PARAMS = ["PARAMS", "4", "q", blob([0]), "three", "3"];

let node: SearchedDocuments;

beforeEach(() => {
  node = new SearchedDocuments();
  node.ask(`FT.CREATE i PREFIX 1 p SCHEMA kind TAG price NUMERIC name TEXT SORTABLE ${VECTOR}`);
  node.send([..."HSET p1 kind tea price 3.0 name Green tags a,b v".split(" "), blob([3])]);
  node.send([..."HSET p2 kind tea price 5 tags b name".split(" "), "green green", "v", blob([1])]);
  node.send([..."HSET p3 kind cup price 9 name Blue v".split(" "), blob([2])]);
});

function aggregate(steps: string, query = "*", index = "i"): Answer {
  return node.send(["FT.AGGREGATE", index, query, ...steps.split(" "), ...PARAMS]);
}

/** Runs FT.AGGREGATE and joins each row of the reply into one string. */
function lines(steps: string, query?: string, index?: string): Answer {
  const reply = aggregate(steps, query, index);
  return Array.isArray(reply)
    ? reply.map((row) => (Array.isArray(row) ? row.join(" ") : row))
    : reply;
}

function evaluated(expression: string): Answer {
  const reply = node.send(["FT.AGGREGATE", "i", "blue", "APPLY", expression, "AS", "x", ...PARAMS]);
  return typeof reply === "string" ? reply : (reply as Answer[][])[1].at(-1)!;
}

describe("FT.AGGREGATE", () => {
  it.each<[string, ...Answer[]]>([
    ["LOAD 4 @__key price AS cost", 3, "__key p1 cost 3", "__key p2 cost 5", "__key p3 cost 9"],
    ["LOAD 1 tags LIMIT 1 5", 3, "tags b", ""],
    ["LIMIT 0 0", 3],
    ["SORTBY 2 @name ASC MAX 2", 3, "name blue", "name green"],
    ["LOAD 1 @name SORTBY 1 @name MAX 2", 3, "name Blue", "name Green"],
    ["LOAD 1 tags SORTBY 2 @tags DESC", 3, "tags b", "tags a,b", ""],
    ["LIMIT 0 1 SORTBY 3 @kind DESC @price", 3, "kind tea price 3"],
    ["FILTER @price>$three APPLY @price*2 AS price", 2, "price 10", "price 18"],
    [
      "GROUPBY 1 @kind REDUCE COUNT 0 AS n REDUCE SUM 1 @price",
      2,
      "kind cup n 1 __generated_aliassumprice 9",
      "kind tea n 2 __generated_aliassumprice 8",
    ],
    [
      "LOAD 1 tags FILTER exists(@tags) APPLY split(@tags) AS t GROUPBY 1 @t REDUCE TOLIST 1 price AS l",
      2,
      "t a l 3",
      "t b l 3,5",
    ],
    ["GROUPBY 1 @kind GROUPBY 0 REDUCE COUNT 0 AS n", 1, "n 2"],
    ["SORTBY 1 @price MAX 2 GROUPBY 0 REDUCE MAX 1 @price AS m", 1, "m 5"],
  ])("returns the expected rows for %s", (steps, ...expected) =>
    expect(lines(steps)).toEqual(expected),
  );

  it.each([
    ["AVG 1 @price", "5.66666666667"],
    ["STDDEV 1 @price", "3.0550504633"],
    ["MIN 1 @price", "3"],
    ["MIN 1 @kind", "inf"],
    ["SUM 1 @kind", "nan"],
    ["QUANTILE 2 @price 0.5", "5"],
    ["COUNT_DISTINCTISH 1 @kind", "2"],
    ["TOLIST 1 @kind", ["cup", "tea"]],
    ["FIRST_VALUE 1 @kind", "tea"],
    ["FIRST_VALUE 4 @kind BY @price DESC", "cup"],
    [
      "RANDOM_SAMPLE 2 @price 2",
      [expect.stringMatching(/^[359]$/), expect.stringMatching(/^[359]$/)],
    ],
  ])("computes the reducer %s", (reducer, expected) => {
    expect(aggregate(`GROUPBY 0 REDUCE ${reducer} AS x`)).toEqual([1, ["x", expected]]);
  });

  it("computes SUM without rounding errors", () => {
    for (const [at, price] of ["1e300", "0.1", "-1e300"].entries())
      node.ask(`HSET p${at + 1} price ${price}`);
    expect(lines("GROUPBY 0 REDUCE SUM 1 @price AS x")).toEqual([1, "x 0.1"]);
  });

  it("distinguishes long group keys that differ only in their last byte", () => {
    for (const [at, end] of ["a", "b", "a"].entries())
      node.ask(`HSET p${at + 1} t ${"x".repeat(20_000)}${end}`);
    const steps = "LOAD 1 t GROUPBY 1 @t REDUCE COUNT 0 AS n APPLY substr(@t,-1,1) AS t";
    expect(lines(steps)).toEqual([2, "t a n 2", "t b n 1"]);
  });

  it("loads all fields of hashes and JSON documents", () => {
    expect(lines("LOAD * FILTER exists(@tags) APPLY 0 AS v LIMIT 0 1")).toEqual([
      2,
      "tags a,b v 0 kind tea price 3.0 name Green",
    ]);
    node.ask("FT.CREATE j ON JSON SCHEMA $.t[*] AS t TAG");
    node.ask('JSON.SET j $ {"t":["a","b"],"y":true}');
    expect(lines("LOAD *", "*", "j")).toEqual([1, '$ {"t":["a","b"],"y":true}']);
    expect(lines("LOAD 6 t $.t $.y AS y none", "*", "j")).toEqual([1, 't a $.t ["a","b"] y 1']);
    expect(lines("LOAD 1 t APPLY upper(@t) AS u DIALECT 3", "*", "j")).toEqual([
      1,
      't ["a","b"] u A',
    ]);
  });

  it("returns relevance scores and vector distances", () => {
    expect(lines("ADDSCORES SCORER DISMAX", "green")).toEqual([2, "__score 1", "__score 2"]);
    expect(lines("ADDSCORES SCORER BM25STD.NORM SORTBY 2 @__score DESC MAX 1", "green")).toEqual([
      2,
      "__score 1",
    ]);
    expect(lines("LOAD 2 __key d", "*=>[KNN 2 @v $q AS d]")).toEqual([
      2,
      "d 1 __key p2",
      "d 4 __key p3",
    ]);
  });

  it("replies in RESP3 format, and returns cursor 0 for WITHCURSOR when the first batch holds all rows", () => {
    node.protocol = 3;
    const results = [["extra_attributes", ["kind", "cup"], "values", []]];
    const reply = [
      "attributes",
      [],
      "format",
      "STRING",
      "results",
      results,
      "total_results",
      1,
      "warning",
      [],
    ];
    expect(aggregate("LOAD 1 kind WITHCURSOR COUNT 5 MAXIDLE 9", "blue")).toEqual([reply, 0]);
  });

  it("shows only the documents that the user may read", () => {
    node.evaluator.reader = { searchableKeys: () => (key) => key === "p2" };
    expect(lines("GROUPBY 0 REDUCE SUM 1 @price AS x")).toEqual([1, "x 5"]);
    expect(hybrid("green VSIM @v $q LOAD 1 @__key")).toEqual(["__key p2"]);
  });

  it("counts only the rows that it has to keep in memory against request-memory-limit", () => {
    for (let at = 0; at < 400; at++) node.ask(`HSET p:${at} price ${at} t ${"x".repeat(10_000)}`);
    const { settings } = node.evaluator;
    settings.current = { ...settings.current, requestMemoryBytesMax: 2 ** 20 };
    const query = "-@kind:{tea|cup}";
    expect(aggregate("LOAD 1 t SORTBY 3 @t @price DESC MAX 3", query)).toHaveLength(4);
    expect(lines("LOAD 1 t GROUPBY 0 REDUCE COUNT_DISTINCT 1 t AS n", query)).toEqual([1, "n 1"]);
    expect(aggregate("LOAD 1 t", query)).toMatch(/request-memory-limit/);
    expect(aggregate(`FILTER ${"log(0)+".repeat(5000)}1`, query)).toMatch(/limit/);
  });

  it.each([
    ["GROUPBY 1 @none", "Property 'none' not loaded nor in schema"],
    ["GROUPBY 1 @kind SORTBY 1 @price", "Property 'price' not loaded nor in pipeline"],
    ["GROUPBY 1 @kind REDUCE COUNT 0 AS kind", "specified more than once"],
    ["GROUPBY 0 REDUCE MEDIAN 0", "No such reducer 'MEDIAN'"],
    ["GROUPBY 0 LOAD 1 kind", "LOAD cannot follow GROUPBY"],
    ["SORTBY 1 @kind SORTBY 1 @price", "Multiple SORTBY"],
    ["LOAD 1 tags FILTER @tags", "no value for the property 'tags'"],
    ["WITHSCHEMA", "FT.AGGREGATE WITHSCHEMA is not supported"],
    ["LIMIT 1000001 1", "at most 1000000"],
    [`GROUPBY 0 REDUCE RANDOM_SAMPLE 2 kind ${SAMPLE_SIZE_MAX + 1}`, "at most 1000 values"],
    [`SORTBY ${SORT_KEYS_MAX + 1}${" @kind".repeat(SORT_KEYS_MAX + 1)}`, "at most 8 properties"],
    [`LOAD ${PROPERTIES_MAX + 1}${" a".repeat(PROPERTIES_MAX + 1)}`, "at most 1024 properties"],
    [`LOAD 1 ${"a".repeat(NAME_BYTES_MAX + 1)}`, "at most 4096 bytes"],
    [`FILTER 1${" FILTER 1".repeat(STEPS_MAX)}`, "at most 1024 steps"],
    [`FILTER 1${"0".repeat(EXPRESSION_BYTES_MAX)}`, "at most 262144 bytes"],
    [`FILTER ${"(".repeat(EXPRESSION_DEPTH_MAX + 1)}`, "at most 128 levels"],
    [`FILTER timefmt(0,'${"x".repeat(TIME_FORMAT_BYTES_MAX + 1)}')`, "at most 1024 bytes"],
    [
      `APPLY 1 AS a${" APPLY format('%s%s',@a,@a) AS a".repeat(25)}`,
      `at most ${FORMATTED_BYTES_MAX} bytes`,
    ],
  ])("refuses invalid request %#", (steps, error) => expect(aggregate(steps)).toContain(error));
});

describe("An FT.AGGREGATE expression", () => {
  it.each<[string, Answer]>([
    ["1 + 2 * 3 ^ 2 ^ 2 - 7 % 4 / 2", "161.5"],
    ["-2^2 + @price-1", "12"],
    ["1e-5 / 3", "3.33333333333e-06"],
    ["2^62", "4611686018427387904"],
    ["-1/0", "-inf"],
    ["!1 == 2 && (0 || 'a' < 'b')", "1"],
    ["0 && 'a' + 1", "0"],
    ["$three == 3 && '10' > 9 && '10' < '9' && NULL == NULL && 'a' != 1", "1"],
    ["case(@price > 9, 'a' + 1, 'it\\'s')", "it's"],
    ["floor(log(exp(2.5))) + log2(8) + sqrt(abs(-16)) + CEIL(0.1)", "10"],
    ["abs('x')", "nan"],
    ["format('%s-%s%%%s', upper(@kind), 1.5, NULL)", "CUP-1.5%(null)"],
    ["lower(1)", null],
    ["substr('abcdef', -4, -1)", "cde"],
    ["contains('aaaba', 'aa') + startswith('ab', 'a') + strlen('é')", "5"],
    ["split(' a;; b ,c', ',;')", ["a", "b", "c"]],
    [
      `split('${"a,".repeat(SPLIT_PARTS_MAX + 1)}')`,
      Array.from({ length: SPLIT_PARTS_MAX }, () => "a"),
    ],
    ["to_str(to_number('1e3'))", "1000"],
    ["timefmt(1517417144)", "2018-01-31T16:45:44Z"],
    ["timefmt(1609459200, '%c|%G-%V|%j|%U|%I%p')", "Fri Jan  1 00:00:00 2021|2020-53|001|00|12AM"],
    ["parsetime('29 february 2024 1:02 pm', '%d %B %Y %I:%M %p')", "1709211720"],
    ["parsetime('2018-13-01', '%F')", null],
    [
      "format('%s %s %s', month(1517417144), day(1517417144), hour(1517417144))",
      "1514764800 1517356800 1517414400",
    ],
    [
      "format('%s %s %s', dayofweek(1517417144), dayofyear(1517417144), monthofyear(1517417144))",
      "3 30 0",
    ],
    ["year(-1)", null],
    ["geodistance('13.361389,38.115556', 15.087269, 37.502669)", "166274.26"],
    ["geodistance(1, 2, '1 2')", "0"],
    ["geodistance('x', '1,2')", "nan"],
    ["'a' * 2", "-ERR Could not convert 'a' to a number"],
    ["1 < 2 < 3", "-ERR Syntax error at offset 6 near '< 3': expected an operator"],
    ["matched_terms()", "-ERR the function matched_terms is not supported"],
    ["constructor(1)", "-ERR Unknown function name 'constructor'"],
    ["substr('a')", "-ERR Function 'substr' expects 3 arguments, but got 1"],
    ["timefmt(0, '%Q')", "-ERR the directive '%Q' of timefmt is not supported"],
  ])("evaluates to the expected result (case %#)", (expression, expected) =>
    expect(evaluated(expression)).toEqual(expected),
  );

  it("formats and parses times as Date does", () => {
    for (let seconds = -5e9; seconds < 2e10; seconds += 86_399_977) {
      const text = new Date(seconds * 1000).toISOString().replace(".000", "");
      expect(evaluated(`timefmt(${seconds})`)).toBe(text);
      expect(evaluated(`parsetime('${text}', '%FT%TZ')`)).toBe(String(seconds));
    }
  });
});

function hybrid(rest: string): Answer {
  const reply = node.send(["FT.HYBRID", "i", "SEARCH", ...rest.split(" "), ...PARAMS]);
  return typeof reply === "string" ? reply : (reply as string[][][])[3].map((row) => row.join(" "));
}

describe("FT.HYBRID", () => {
  it("combines the text and vector results by reciprocal rank fusion by default, and reports its execution time", () => {
    node.protocol = 3;
    let nowMs = 0;
    node.indexes.monotonicMs = () => (nowMs += 1.5);
    const results = [["__key", "p3", "__score", "0.032522474881"]];
    expect(
      node.send(["FT.HYBRID", "i", "SEARCH", "blue", "VSIM", "@v", blob([0]), "LIMIT", "0", "1"]),
    ).toEqual(["total_results", 3, "results", results, "warnings", [], "execution_time", ",1.5"]);
  });

  it.each([
    ["green VSIM @v $q COMBINE RRF 4 CONSTANT 1 WINDOW 1", "__key p2 __score 1"],
    [
      "green SCORER DISMAX YIELD_SCORE_AS t VSIM @v $q KNN 2 K 2 YIELD_SCORE_AS s COMBINE LINEAR 6 ALPHA 1 BETA 10 YIELD_SCORE_AS c",
      "t 2 s 0.5 c 7 __key p2",
      "s 0.2 c 2 __key p3",
      "t 1 c 1 __key p1",
    ],
    ["none VSIM @v $q RANGE 2 RADIUS 5 FILTER @kind:{tea} LOAD 1 @price", "price 5"],
    ["none VSIM @v $q FILTER 3 @kind:{cup} POLICY ADHOC LOAD 1 @price", "price 9"],
    ["green VSIM @v $q GROUPBY 1 @kind REDUCE COUNT 0 AS n FILTER @n>1", "kind tea n 2"],
  ])("returns the expected rows for SEARCH %s", (rest, ...expected) =>
    expect(hybrid(rest)).toEqual(expected),
  );

  it.each([
    ["a KNN @v $q", "expects VSIM"],
    ["a VSIM @v $none", "No such parameter 'none'"],
    ["a VSIM @v $three", "must be 1 finite FLOAT32"],
    ["a VSIM @v $q RANGE 0", "needs a non-negative RADIUS"],
    ["a VSIM @v $q COMBINE LINEAR 2 ALPHA 1", "both ALPHA and BETA"],
    ["a VSIM @v $q COMBINE RRF 2 WINDOW 1000001", "WINDOW must be between 1 and 1000000"],
    ["a VSIM @v $q WITHCURSOR", "FT.HYBRID WITHCURSOR is not supported"],
  ])("refuses %s", (rest, error) => expect(hybrid(rest)).toContain(error));
});
