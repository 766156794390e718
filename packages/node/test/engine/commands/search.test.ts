import { beforeEach, describe, expect, it } from "vitest";
import { INDEXES_MAX } from "../../../src/engine/commands/search-indexes.ts";
import {
  DEFINITION_BYTES_MAX,
  FIELDS_MAX,
  PREFIXES_MAX,
} from "../../../src/engine/search/definition-parser.ts";
import { RETURNED_FIELDS_MAX } from "../../../src/engine/search/search-parser.ts";
import { blob, SearchedDocuments } from "../../search/document-index/searched-documents.ts";
import type { Answer } from "./keyspace-client.ts";

const VECTOR = "VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2";

let node: SearchedDocuments;

beforeEach(() => {
  node = new SearchedDocuments();
});

const search = (query: string, options: string): Promise<Answer> =>
  node.search("i", query, ...options.split(" "), "PARAMS", "2", "p", blob([0, 0]));
const times = (count: number, make: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => make(at)).join(" ");

function infoField(name: string): Answer {
  const info = node.ask("FT.INFO i") as readonly Answer[];
  return info[info.indexOf(name) + 1];
}

describe("FT.CREATE", () => {
  it("defines an index whose options FT.INFO reports in the order that the redisvl client expects", () => {
    const options = "ON JSON PREFIX 2 a: b: SCORE 0.5 LANGUAGE german NOOFFSETS STOPWORDS 1 Der";
    const fields =
      "$.t AS t text weight 2 NOSTEM SORTABLE UNF $.g[*] AS g TAG CASESENSITIVE INDEXEMPTY " +
      "$.n NUMERIC NOINDEX $.v AS v VECTOR HNSW 10 TYPE FLOAT64 DIM 3 DISTANCE_METRIC ip M 8 EPSILON 0.5 INDEXMISSING";
    expect(node.ask(`FT.CREATE i ${options} SCHEMA ${fields}`)).toBe("OK");
    const joined = (name: string): string[] =>
      (infoField(name) as readonly string[][]).map((words) => words.join(" "));
    expect(infoField("index_name")).toBe("i");
    expect(infoField("index_definition")).toEqual([
      "key_type",
      "JSON",
      "prefixes",
      ["a:", "b:"],
      "default_language",
      "german",
      "default_score",
      "0.5",
    ]);
    expect(infoField("stopwords_list")).toEqual(["der"]);
    expect(joined("attributes")).toEqual([
      "identifier $.t attribute t type TEXT WEIGHT 2 SORTABLE UNF NOSTEM",
      "identifier $.g[*] attribute g type TAG SEPARATOR  CASESENSITIVE INDEXEMPTY",
      "identifier $.n attribute $.n type NUMERIC NOINDEX",
      "identifier $.v attribute v type VECTOR algorithm HNSW data_type FLOAT64 dim 3 distance_metric IP M 8 ef_construction 200 epsilon 0.5 INDEXMISSING",
    ]);
    node.protocol = 3;
    expect((infoField("attributes") as readonly Answer[])[0]).toEqual([
      ..."identifier $.t attribute t type TEXT WEIGHT ,2 flags".split(" "),
      ["SORTABLE", "UNF", "NOSTEM"],
    ]);
  });

  it.each([
    ["ON SET SCHEMA a TAG", "ON 'SET' is not supported"],
    ["FILTER @a>1 SCHEMA a TAG", "FT.CREATE FILTER is not supported"],
    ["SKIPINITIALSCAN SCHEMA a TAG", "FT.CREATE SKIPINITIALSCAN is not supported"],
    ["LANGUAGE chinese SCHEMA a TAG", "LANGUAGE chinese is not supported"],
    ["NOSUCH SCHEMA a TAG", "Unknown argument 'NOSUCH'"],
    ["PREFIX 9 a SCHEMA a TAG", "announces 9 arguments"],
    ["SCORE 2 SCHEMA a TAG", "between 0 and 1"],
    ["ON HASH NOHL", "No schema found"],
    ["ON HASH SCHEMA", "at least one field"],
    ["SCHEMA a GEOSHAPE", "field type 'GEOSHAPE' is not supported"],
    ["SCHEMA a TEXT PHONETIC dm:en", "PHONETIC is not supported"],
    ["SCHEMA a TAG SEPARATOR ab", "single character"],
    ["SCHEMA a TAG b AS a TEXT", "Duplicate field in schema - 'a'"],
    ["SCHEMA a VECTOR SVS-VAMANA 0", "'SVS-VAMANA' is not supported"],
    ["SCHEMA a VECTOR FLAT 2 TYPE FLOAT16", "'FLOAT16' is not supported"],
    ["SCHEMA a VECTOR FLAT 2 DIM 2", "needs TYPE, DIM and DISTANCE_METRIC"],
    ["SCHEMA a VECTOR FLAT 2 M 2", "Unknown argument 'M' for FLAT"],
    [`SCHEMA a ${VECTOR.replace("DIM 2", "DIM 32769")}`, "between 1 and 32768"],
    ["ON JSON SCHEMA $.a[ TAG", "Invalid JSONPath '$.a['"],
  ])("refuses %s", (rest, reason) => {
    expect(node.ask(`FT.CREATE i ${rest}`)).toContain(reason);
    expect(node.ask("FT._LIST")).toEqual([]);
  });

  it("distinguishes a field named `weight` or `tag` from the keyword of the same name", () => {
    node.ask("FT.CREATE i SCHEMA title TEXT WEIGHT 2 weight NUMERIC SORTABLE tag TAG");
    const { fields } = node.evaluator.searchIndexes.get("i")!;
    expect(fields).toMatchObject([
      { weight: 2 },
      { name: "weight", isSortable: true },
      { name: "tag" },
    ]);
  });

  it("limits the number of fields, prefixes and indexes, and the size of a definition", () => {
    const fields = (count: number): string => `SCHEMA ${times(count, (at) => `f${at} TAG`)}`;
    const prefixes = (count: number): string => `PREFIX ${count} ${times(count, String)}`;
    expect(node.ask(`FT.CREATE i ${fields(FIELDS_MAX + 1)}`)).toContain("at most 256 fields");
    expect(node.ask(`FT.CREATE i ${prefixes(PREFIXES_MAX + 1)} ${fields(1)}`)).toContain(
      "at most 64 prefixes",
    );
    expect(node.ask(`FT.CREATE ${"i".repeat(DEFINITION_BYTES_MAX)} ${fields(1)}`)).toContain(
      "at most 65536 bytes",
    );
    expect(node.ask(`FT.CREATE i ${prefixes(PREFIXES_MAX)} ${fields(FIELDS_MAX)}`)).toBe("OK");
    expect(node.ask(`FT.CREATE i ${fields(1)}`)).toBe("-Index already exists");
    for (let at = 1; at < INDEXES_MAX; at++) node.ask(`FT.CREATE i${at} ${fields(1)}`);
    expect(node.ask(`FT.CREATE more ${fields(1)}`)).toContain("at most 1024 indexes");
    expect(node.ask("FT._LIST")).toHaveLength(INDEXES_MAX);
  });
});

describe("a search index", () => {
  beforeEach(() => {
    node.ask("FT.CREATE i PREFIX 2 a: b: SCHEMA g TAG");
  });

  it("exists only in database 0", () => {
    node.evaluator.keyspace.database = 1;
    expect(node.ask("FT.CREATE j SCHEMA g TAG")).toBe("-ERR Cannot create index on db != 0");
    expect(node.ask("FT._LIST")).toEqual([]);
    for (const request of ["FT.INFO i", "FT.SEARCH i *", "FT.ALTER i SCHEMA ADD n TAG"]) {
      expect(node.ask(request)).toBe("-Unknown index name");
    }
    expect(node.ask("FT.DROPINDEX i DD")).toBe("-Unknown Index name");
    expect(node.ask("FT.ALIASADD a i")).toContain("-Unknown index name");
    node.ask("FLUSHDB");
    node.evaluator.keyspace.database = 0;
    expect(node.ask("FT._LIST")).toEqual(["i"]);
  });

  it.each([
    [["FLUSHDB"]],
    [["FLUSHALL", "ASYNC"]],
    [["EVAL", "return redis.call('FLUSHALL')", "0"]],
    [["FT.DROPINDEX", "i", ""]],
  ])("is dropped by %j", (words) => {
    expect(node.send(words)).toBe("OK");
    expect(node.ask("FT._LIST")).toEqual([]);
  });

  it("deletes its documents only when it is dropped with DD, and never deletes other keys", () => {
    for (const key of ["a:1", "b:", "c:1", "a"]) node.ask(`HSET ${key} f x`);
    node.ask("SET a:string x");
    expect(node.ask("FT.DROPINDEX i KEEP")).toBe("-ERR syntax error");
    node.ask("FT.CREATE j SCHEMA g TAG");
    expect(node.ask("FT.DROPINDEX j")).toBe("OK");
    expect(node.ask("DBSIZE")).toBe(5);
    expect(node.ask("FT.DROPINDEX i dd")).toBe("OK");
    expect((node.ask("KEYS *") as string[]).toSorted()).toEqual(["a", "a:string", "c:1"]);
  });

  it("does not delete the keys that it could not index when it is dropped with DD", () => {
    node.ask("FT.CREATE hashes PREFIX 1 h: SCHEMA n NUMERIC");
    node.ask("FT.CREATE json ON JSON PREFIX 1 j: SCHEMA $.n AS n NUMERIC");
    for (const [name, value] of [
      ["valid", "1"],
      ["invalid", '"one"'],
    ]) {
      node.ask(`HSET h:${name} n ${value}`);
      node.ask(`JSON.SET j:${name} $ {"n":${value}}`);
    }
    for (const name of ["hashes", "json"]) expect(node.ask(`FT.DROPINDEX ${name} DD`)).toBe("OK");
    expect((node.ask("KEYS *") as string[]).toSorted()).toEqual(["h:invalid", "j:invalid"]);
  });

  it("is kept, with all its documents, if dropping it with DD would exceed request-memory-limit", () => {
    for (let at = 0; at < 1000; at++) node.ask(`HSET a:${at} g x`);
    const { settings } = node.evaluator;
    settings.current = { ...settings.current, requestMemoryBytesMax: 50_000 };
    expect(node.ask("FT.DROPINDEX i DD")).toContain("request-memory-limit");
    expect([node.ask("DBSIZE"), node.ask("FT._LIST")]).toEqual([1000, ["i"]]);
  });

  it("cannot be used from scripts, or through FT commands that Ferrite does not implement", () => {
    for (const call of ["'FT.SEARCH', 'i', '*'", "'FT.INFO', 'i'", "'FT.DROPINDEX', 'i'"]) {
      expect(node.send(["EVAL", `return redis.call(${call})`, "0"])).toContain(
        "not allowed from script",
      );
    }
    expect(node.ask("FT.CURSOR READ i 1")).toMatch(
      /^-ERR unknown command 'FT.CURSOR': .*FT.SEARCH/,
    );
  });
});

describe("FT.SEARCH on hashes", () => {
  beforeEach(() => {
    node.ask(`FT.CREATE i SCHEMA price AS n NUMERIC g TAG v ${VECTOR}`);
    node.send(["HSET", "a", "price", "2", "g", "x", "v", blob([3, 4])]);
    node.ask("HSET b price 1 other y");
  });

  it("returns whole documents, or the fields that RETURN names", async () => {
    expect(await search("@n<2", "DIALECT 2")).toEqual([1, "b", ["price", "1", "other", "y"]]);
    expect(await search("*", "RETURN 6 n price AS cost other g")).toEqual([
      2,
      "a",
      ["n", "2", "cost", "2", "g", "x"],
      "b",
      ["n", "1", "cost", "1", "other", "y"],
    ]);
  });

  it("returns the fields of a large hash with 2,000 fields", async () => {
    node.ask(`HSET b ${times(2000, (at) => `f${at} ${at}`)}`);
    expect(await search("@n<2", "RETURN 2 f7 f1999")).toEqual([
      1,
      "b",
      ["f7", "7", "f1999", "1999"],
    ]);
    expect(((await search("@n<2", "VERBATIM")) as readonly Answer[])[2]).toHaveLength(4004);
  });

  it("supports SORTBY, pagination with LIMIT, and counting with LIMIT 0 0", async () => {
    expect(await search("*", "NOCONTENT SORTBY n ASC TIMEOUT 5")).toEqual([2, "b", "a"]);
    expect(await search("*", "RETURN 0 SORTBY @n DESC LIMIT 1 10000")).toEqual([2, "b"]);
    expect(await search("*", "LIMIT 0 0")).toEqual([2]);
  });

  it("returns vector distances under the field names that the query gives them", async () => {
    const vector = blob([3, 4]).toString("latin1");
    expect(await search("*=>[KNN 1 @v $p]", "DIALECT 2")).toEqual([
      1,
      "a",
      ["__v_score", "25", "price", "2", "g", "x", "v", vector],
    ]);
    const range = "@v:[VECTOR_RANGE 25 $p]=>{$yield_distance_as: d} | @n==1";
    expect(await search(range, "RETURN 1 d SORTBY d")).toEqual([2, "a", ["d", "25"], "b", []]);
  });

  it("replies with a map in RESP3", async () => {
    node.protocol = 3;
    const replyWith = (...result: Answer[]): Answer => [
      "attributes",
      [],
      "format",
      "STRING",
      "results",
      [result],
      "total_results",
      1,
      "warning",
      [],
    ];
    expect(await search("@g:{x}", "RETURN 1 n")).toEqual(
      replyWith("id", "a", "extra_attributes", ["n", "2"], "values", []),
    );
    expect(await search("@g:{x}", "NOCONTENT")).toEqual(replyWith("id", "a", "values", []));
  });

  it.each([
    ["EXPLAINSCORE", "FT.SEARCH EXPLAINSCORE is not supported"],
    ["HIGHLIGHT", "FT.SEARCH HIGHLIGHT is not supported"],
    ["DIALECT 5", "DIALECT must be between 1 and 4"],
    ["SCORER nosuch", "No such scorer 'NOSUCH'"],
    ["LANGUAGE klingon", "No such language 'klingon'"],
    ["FILTER n 1 x", "FILTER needs a number"],
    ["INFIELDS 1 g", "Expected a TEXT field"],
    ["NOSUCH", "Unknown argument 'NOSUCH'"],
    ["SORTBY other", "Property 'other' not loaded nor in schema"],
    ["SORTBY v", "SORTBY a VECTOR field is not supported"],
    ["LIMIT -1 1", "must be a non-negative integer"],
    ["LIMIT 1 1000000", "at most 1000000 results"],
    ["PARAMS 2 p x", "Duplicate parameter 'p'"],
    ["PARAMS 1 q", "missing argument for PARAMS"],
  ])("refuses %s", async (options, reason) => {
    expect(await search("*", options)).toContain(reason);
  });

  it("accepts at most 1024 fields in RETURN", async () => {
    const returning = (count: number): string => `RETURN ${count} ${times(count, String)}`;
    expect(await search("@n<2", returning(RETURNED_FIELDS_MAX))).toEqual([1, "b", []]);
    expect(await search("@n<2", returning(RETURNED_FIELDS_MAX + 1))).toContain(
      "at most 1024 fields",
    );
  });
});

describe("FT.SEARCH on JSON", () => {
  const DOCUMENT = '{"n":1.5,"s":"x","yes":true,"no":null,"list":[1,{"a":2}]}';

  beforeEach(() => {
    node.ask("FT.CREATE i ON JSON SCHEMA $.n AS n NUMERIC");
    node.ask(`JSON.SET a $ ${DOCUMENT}`);
  });

  it("returns the document as the field $", async () => {
    expect(await search("*", "DIALECT 2")).toEqual([1, "a", ["$", DOCUMENT]]);
    expect(await search("*", "SORTBY n")).toEqual([1, "a", ["n", "1.5", "$", DOCUMENT]]);
  });

  it("returns the first match of each path", async () => {
    expect(
      await search("*", "RETURN 10 n $.s AS s $.yes $.no $.list $.list[*] $.none yes"),
    ).toEqual([
      1,
      "a",
      ["n", "1.5", "s", "x", "$.yes", "1", "$.no", null, "$.list", '[1,{"a":2}]', "$.list[*]", "1"],
    ]);
    expect(await search("@n>9", "RETURN 1 $.list[")).toMatch(/^-ERR /);
  });

  it("leaves hashes alone when the index and its documents are deleted with FT.DROPINDEX DD", () => {
    node.ask("HSET h n 1");
    expect(node.ask("FT.DROPINDEX i DD")).toBe("OK");
    expect(node.ask("KEYS *")).toEqual(["h"]);
  });
});
