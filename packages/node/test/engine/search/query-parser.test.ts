import { describe, expect, it } from "vitest";
import { parseDefinition } from "../../../src/engine/search/definition-parser.ts";
import type { Query } from "../../../src/engine/search/query.ts";
import {
  parseQuery,
  QUERY_DEPTH_MAX,
  RESULTS_MAX,
  type ParsedQuery,
} from "../../../src/engine/search/query-parser.ts";
import { QUERY_BYTES_MAX, QUERY_TERMS_MAX } from "../../../src/engine/search/query-terms.ts";

const INDEX = parseDefinition(
  (
    "i SCHEMA t TEXT u TEXT INDEXEMPTY g TAG c TAG CASESENSITIVE INDEXEMPTY n NUMERIC INDEXMISSING " +
    "hidden TEXT NOINDEX a.b TAG v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 at GEO"
  ).split(" "),
);
const vectorOf = (...numbers: number[]): string =>
  Buffer.from(Float32Array.from(numbers).buffer).toString("latin1");
const utf8 = (text: string): string => Buffer.from(text).toString("latin1");
const PARAMETERS = new Map([
  ["vec", vectorOf(1, 2)],
  ["short", vectorOf(1)],
  ["nan", vectorOf(1, NaN)],
  ["five", "5"],
  ["word", "A|b*"],
  ["empty", ""],
  ["escaped", String.raw`a\-b\c`],
  ["long", "x".repeat(QUERY_BYTES_MAX / 4)],
]);

const parse = (text: string, dialect = 2, isDefaultDialect = false): ParsedQuery =>
  parseQuery(text, INDEX, { dialect, isDefaultDialect, parameters: PARAMETERS });

function shown(query: Query): string {
  if (query.kind === "all" || query.kind === "keys") return query.kind;
  if (query.kind === "and" && query.proximity) {
    const { slop, isInOrder } = query.proximity;
    return `${isInOrder ? "ordered" : "near"} ${slop}(${query.operands.map(shown).join(", ")})`;
  }
  if ("operands" in query) return `${query.kind}(${query.operands.map(shown).join(", ")})`;
  if (query.kind === "weighted") return `${query.weight}(${shown(query.operand)})`;
  if ("operand" in query) return `${query.kind}(${shown(query.operand)})`;
  if (query.kind === "word") {
    const names = query.fields?.map((field) => INDEX.fields[field].name).join("|") ?? "any";
    return `${names} ${query.match === "exact" && !query.isStemmed ? "verbatim" : query.match} <${query.term}>`;
  }
  const { name } = INDEX.fields[query.field];
  if (query.kind === "missing") return `${name} missing`;
  if (query.kind === "tag") return `${name} ${query.match} <${query.term}>`;
  if (query.kind === "circle")
    return `${name} ${query.radiusMeters} m of ${query.longitude},${query.latitude}`;
  if (query.kind === "vectorRange")
    return `${name} within ${query.radius} as ${query.distanceName}`;
  const { min, max, excludesMin, excludesMax } = query;
  return `${name} ${excludesMin ? "(" : "["}${min} ${max}${excludesMax ? ")" : "]"}`;
}

describe("in dialect 1, the search query", () => {
  const brief = (query: ParsedQuery): string =>
    shown(query.filter).replaceAll(/ exact |[<>]/g, (found) => (found.length > 1 ? ":" : ""));

  it.each([
    [" * ", "all"],
    ["@t:x y", "and(t:x, t:y)"],
    ["@t:x y*", "and(t:x, any prefix y)"],
    ["@t:x the y", "and(t:x, any:y)"],
    ["@t:x y the z", "and(t:x, t:y, t:z)"],
    ["@t:x | y z", "or(t:x, and(t:y, t:z))"],
    ["@t:x | @u:y", "or(t:x, :y)"],
    ["@t:'x y'", "and(t:x, t:y)"],
    ['@t:"x y" z', "and(ordered 0(t verbatim x, t verbatim y), any:z)"],
    ["x y | z", "or(and(any:x, any:y), any:z)"],
    ["(x) (y) | (z)", "and(any:x, or(any:y, any:z))"],
    ["(@g:{a})|(@g:{c}) (@n:[1 1])", "and(or(g:a, g:c), n [1 1])"],
    ["-x y", "not(and(any:x, any:y))"],
    ["-@g:{a} @n:[1 2] -y", "and(not(and(g:a, n [1 2])), not(any:y))"],
    ["x ~y -z ~w", "and(any:x, optional(and(any:y, not(any:z))), optional(any:w))"],
    ["x -20", "and(any:x, any:-20)"],
    ["x y=>{$weight: 2}", "2(and(any:x, any:y))"],
  ])("%s is parsed as %s", (text, meaning) => {
    expect(brief(parse(text, 1))).toBe(meaning);
  });

  it.each([
    "(*)",
    "@g:{a} | @g:{b} @n:[1 2]",
    '-@g:{"a b"} y',
    "-@g:{a-b} y",
    "-@t:$five y",
    "-@n>1 y",
    "-@n:[1] y",
    "-ismissing(@n) y",
    '@u:""',
    "-x y=>[KNN 1 @v $vec]",
  ])("%s is refused, but is parsed in dialect 2 if the client did not name a dialect", (text) => {
    expect(() => parse(text, 1)).toThrow("this query needs DIALECT 2");
    expect(parse(text, 1, true)).toEqual(parse(text));
  });
});

describe("in dialect 2, the search query", () => {
  it.each([
    ["*", "all"],
    [" ( * ) ", "all"],
    ["", "or()"],
    ["Hello", "any exact <hello>"],
    ["@t:x @t:y | @t:z", "or(and(t exact <x>, t exact <y>), t exact <z>)"],
    ["@t:x (@t:y | @t:z)", "and(t exact <x>, or(t exact <y>, t exact <z>))"],
    ["-@t:x @t:y", "and(not(t exact <x>), t exact <y>)"],
    ["-(@t:x @t:y)", "not(and(t exact <x>, t exact <y>))"],
    ["@t:x y", "and(t exact <x>, any exact <y>)"],
    ["@t:(x -y|z)", "or(and(t exact <x>, not(t exact <y>)), t exact <z>)"],
    ["@u|t:x", "u|t exact <x>"],
    ["@t:(x, y. z's?)", "and(t exact <x>, t exact <y>, t exact <z>, t exact <s>)"],
    ["@t:(x-y)", "and(t exact <x>, not(t exact <y>))"],
    ["@t:-20", "t exact <-20>"],
    [String.raw`@t:x\.Y\ z`, "t exact <x.y z>"],
    [`@t:${utf8("ÉTÉ")}`, `t exact <${utf8("été")}>`],
    ["@t:(ab* *cd *ef*)", "and(t prefix <ab>, t suffix <cd>, t infix <ef>)"],
    ['@t:"War of the-Worlds"', "ordered 0(t verbatim <war>, t verbatim <worlds>)"],
    ["@t:('the end')", "t verbatim <end>"],
    ['@u:""', "u exact <>"],
    ["@t:(the x) -the", "t exact <x>"],
    ["the | of", "or()"],
    ["@t:the*", "t prefix <the>"],
    ["@t:$word", "t exact <a|b*>"],
    ["@t:$five*", "t prefix <5>"],
    ["@t:x=>{$weight: 2.5;}", "2.5(t exact <x>)"],
    ["@t:(x y)=>{$slop: 1; $inorder: true}", "ordered 1(t exact <x>, t exact <y>)"],
    ["@t:(%x% %%$five%% %%%the%%%)", "and(t 1 <x>, t 2 <5>, t 3 <the>)"],
    ["~x y", "and(optional(any exact <x>), any exact <y>)"],
    ["w'A?b*' @g:{w'$word'}", "and(any wildcard <a?b*>, g wildcard <a|b*>)"],
    ["@g:{$escaped} $escaped", String.raw`and(g exact <a-b\c>, any exact <a-b\c>)`],
    [utf8("@t:(“x”\u00a0y–z’s)"), "and(t exact <x>, t exact <y>, t exact <z>, t exact <s>)"],
    [utf8("@c:{E\u0301–x}"), utf8("c exact <É–x>")],
    ["@at:[-13.4 $five 1.5 KM]", "at 1500 m of -13.4,5"],
    ["@g:{ New   York | the }", "or(g exact <new york>, g exact <the>)"],
    [String.raw`@g:{a\-b\|c\}\*|x.y@z}`, "or(g exact <a-b|c}*>, g exact <x.y@z>)"],
    [String.raw`@c:{"A|\"B" | '' | $word}`, 'or(c exact <A|"B>, c exact <>, c exact <A|b*>)'],
    [String.raw`@g:{Ab* | *Cd | *e\ *}`, "or(g prefix <ab>, g suffix <cd>, g infix <e >)"],
    [String.raw`@a\.b:{x}`, "a.b exact <x>"],
    ["@a.b:{x}", "a.b exact <x>"],
    ["@g:({x}|{y z}) @g:({w})", "and(or(g exact <x>, g exact <y z>), g exact <w>)"],
    ["@n:[1 2.5]", "n [1 2.5]"],
    ["@n:[(-1e3, (+INF]", "n (-1000 Infinity)"],
    ["@n:[-inf (-$five]", "n [-Infinity -5)"],
    ["@n:[$five]", "n [5 5]"],
    ["@n>1 @n <= 2", "and(n (1 Infinity], n [-Infinity 2])"],
    ["@n>=1|@n<2", "or(n [1 Infinity], n [-Infinity 2))"],
    ["@n==$five @n!=-1", "and(n [5 5], not(n [-1 -1]))"],
    ["-ismissing(@n)", "not(n missing)"],
    ["@t:ismissing", "t exact <ismissing>"],
    ["@v:[VECTOR_RANGE 0.5 $vec]", "v within 0.5 as null"],
    [
      "(@v:[vector_range $five $vec]=>{$YIELD_DISTANCE_AS: d; $EPSILON: 0.1} @g:{x})",
      "and(v within 5 as d, g exact <x>)",
    ],
  ])("%s is parsed as %s", (text, meaning) => {
    expect(shown(parse(text).filter)).toBe(meaning);
  });

  it.each([
    ["*=>[KNN 3 @v $vec]", "all", 3, 0, "__v_score"],
    [
      "@g:{x} | @n:[1]=>[knn $five @v $vec EF_RUNTIME 20 AS d]",
      "or(g exact <x>, n [1 1])",
      5,
      20,
      "d",
    ],
    ["(@t:the)=>[KNN 0 @v $vec HYBRID_POLICY BATCHES]", "all", 0, 0, "__v_score"],
    ["(*)=>[KNN 1 @v $vec]=>{$ef_runtime: $five; $yield_distance_as: d}", "all", 1, 5, "d"],
  ])("%s is parsed as a nearest-neighbour query", (text, filter, count, explored, distanceName) => {
    const query = parse(text);
    expect(shown(query.filter)).toBe(filter);
    const vector = Float32Array.of(1, 2);
    expect(query.nearest).toEqual({ field: 7, vector, count, explored, distanceName });
    expect(query.distanceNames).toEqual([distanceName]);
  });

  it.each([
    ["(x", "Syntax error at offset 2: expected ')'"],
    ["x)", "offset 1 near ')': expected the end"],
    ["x |", "expected a word"],
    ['"x', "the quote is not closed"],
    ["@g:{}", "expected a tag"],
    ["@g:{a*b}", "expected '}'"],
    ["@g:({x}|y)", "expected '{'"],
    ["@t:({x})", "Expected a TAG field"],
    ["@t:(@u:x)", "inside another field"],
    ["@nosuch:x", "Unknown field 'nosuch'"],
    ["@g:x", "Expected a TEXT field, but 'g' is a TAG field"],
    ["@t:{x}", "Expected a TAG field"],
    ["@t>1", "Expected a NUMERIC field"],
    ["@n:[1 x]", "'x' is not a number"],
    ["@n:[1 2 3 km]", "expected ']'"],
    ["$nosuch", "No such parameter 'nosuch'"],
    ['@g:{""}', "Use `INDEXEMPTY` in field creation"],
    ["@u:$empty*", "a wildcard needs at least one character"],
    ["ismissing(@t)", "needs INDEXMISSING"],
    ["%%x%", "expected '%'"],
    ["%%%%x%%%%", "one to three percent signs"],
    ["x=>{$phonetic: true}", "attribute 'PHONETIC' is not supported"],
    ["x=>{$weight: -1}", "must be a non-negative number"],
    ["(x y)=>{$inorder: yes}", "must be true or false"],
    ["@at:[1 86 1 m]", "is off the map"],
    ["@at:[1 1 0 m]", "must be positive"],
    ["@at:[1 1 1 yd]", "Invalid GeoFilter unit 'yd'"],
    ["*=>[KNN 1 @v $vec NOSUCH 1]", "attribute 'NOSUCH' is not supported"],
    ["*=>[KNN 1 @v $short]", "must be 2 finite FLOAT32 numbers; it has 4 bytes"],
    ["*=>[KNN 1 @v $nan]", "must be 2 finite"],
    ["*=>[KNN -1 @v $vec]", "must be a non-negative integer"],
    ["*=>[KNN 1 @n $vec]", "Expected a VECTOR field"],
    ["*=>[KNN 1 @v $vec AS n]", "'n' already names a field"],
    ["(*=>[KNN 1 @v $vec])", "expected ')'"],
    ["@v:[VECTOR_RANGE -1 $vec]", "must not be negative"],
  ])("%s is refused: %s", (text, reason) => {
    expect(() => parse(text)).toThrow(reason);
  });

  it("is limited in its nesting depth, its number of terms, its length and its number of KNN results", () => {
    const nested = (depth: number): string => `${"(".repeat(depth - 1)}x${")".repeat(depth - 1)}`;
    expect(parse(nested(QUERY_DEPTH_MAX)).termCount).toBe(1);
    expect(() => parse(nested(QUERY_DEPTH_MAX + 1))).toThrow("at most 256 levels");
    expect(() => parse(`${"-".repeat(100_000)}x`)).toThrow("at most 256 levels");
    const words = "x ".repeat(QUERY_TERMS_MAX);
    expect(parse(words).termCount).toBe(QUERY_TERMS_MAX);
    expect(() => parse(`${words} @n>1`)).toThrow("at most 65536 terms");
    expect(parse("x".repeat(QUERY_BYTES_MAX)).bytes).toBe(QUERY_BYTES_MAX);
    expect(() => parse("x".repeat(QUERY_BYTES_MAX + 1))).toThrow("at most 1048576 bytes");
    expect(() => parse("$long ".repeat(4))).toThrow("at most 1048576 bytes");
    expect(parse(`*=>[KNN ${RESULTS_MAX} @v $vec]`).nearest?.count).toBe(RESULTS_MAX);
    expect(() => parse(`*=>[KNN ${RESULTS_MAX + 1} @v $vec]`)).toThrow("at most 1000000 results");
  });
});
