/** Tests queries whose expected replies come from RediSearch 2.10, and the cases in which Ferrite deliberately differs. */
import { describe, expect, it, onTestFinished } from "vitest";
import { LANGUAGES } from "../../../src/engine/search/index-definition.ts";
import { stemmerOf } from "../../../src/search/document-index/stemmer.ts";
import { blob, SearchedDocuments } from "./searched-documents.ts";

/** Creates an index with the given documents under the keys d0, d1 and so on. Each document is a JSON text or the fields of a hash. */
function indexed(schema: string, ...documents: readonly (string | Record<string, string>)[]) {
  const node = new SearchedDocuments();
  onTestFinished(() => node.indexes.close());
  expect(node.ask(`FT.CREATE i ${schema}`)).toBe("OK");
  for (const [at, one] of documents.entries()) {
    const fields = typeof one === "string" ? ["$", one] : Object.entries(one).flat();
    node.send([
      typeof one === "string" ? "JSON.SET" : "HSET",
      `d${at}`,
      ...fields.map((text) => Buffer.from(text)),
    ]);
  }
  const search = async (query: string, options = "", ...more: Buffer[]) =>
    (await node.search(
      "i",
      Buffer.from(query),
      ...options.split(" ").filter(Boolean),
      ...more,
    )) as string[];
  /** Returns the keys that the search finds, in reply order. */
  const found = async (query: string, options = "", ...more: Buffer[]) => {
    const reply = await search(query, `NOCONTENT ${options}`, ...more);
    return Array.isArray(reply) ? reply.slice(1).join(" ") : reply;
  };
  return { node, search, found };
}

describe("A query without DIALECT", () => {
  const documents = [{ t: "red apple" }, { t: "red", u: "apple" }];

  it("uses dialect 1, unless the default dialect is configured differently", async () => {
    const { node, found } = indexed("SCHEMA t TEXT u TEXT", ...documents);
    expect(await found("@t:red apple")).toBe("d0");
    expect(await found("(@t:'apple red')")).toBe("d0");
    expect(await found("(@t:'app*')")).toBe("d0");
    expect(await found("@t:red apple", "DIALECT 2")).toBe("d0 d1");
    const { settings } = node.evaluator;
    settings.current = { ...settings.current, searchDialect: 2 };
    expect(await found("@t:red apple")).toBe("d0 d1");
  });
});

describe("Words in a full-text search", () => {
  it("are stemmed in the index's language, except with NOSTEM, VERBATIM or quotes", async () => {
    const { found } = indexed(
      "SCHEMA t TEXT n TEXT NOSTEM",
      { t: "running shoes" },
      { n: "running" },
      { t: "run" },
    );
    expect(await found("run")).toBe("d2 d0");
    expect(await found("@t:runs")).toBe("d2 d0");
    expect(await found("@n:runs")).toBe("");
    expect(await found("run", "VERBATIM")).toBe("d2");
    expect(await found('"running"')).toBe("d1 d0");
    const german = indexed("LANGUAGE german SCHEMA t TEXT", { t: "Häuser" });
    expect(await german.found("hauses")).toBe("d0");
    expect(await german.found("hauses", "LANGUAGE finnish")).toBe("");
  });

  it("are not stemmed if they are invalid UTF-8 (in any language) or longer than 128 bytes", () => {
    for (const language of LANGUAGES) expect(stemmerOf(language)("\u00ffing")).toBe("\u00ffing");
    const long = `${"a".repeat(124)}ning`;
    expect([long, `a${long}`].map(stemmerOf("english"))).toEqual([long.slice(0, -3), `a${long}`]);
  });

  it("are still stemmed correctly when there are more words than the stem cache holds", () => {
    const stems = Array.from({ length: 20_001 }, (_, at) => `${at}walk`);
    expect(stems.map((stem) => stemmerOf("english")(`${stem}ing`))).toEqual(stems);
  });

  it("match fuzzy terms and wildcards by characters, not bytes", async () => {
    const { found } = indexed(
      "SCHEMA t TEXT g TAG",
      { t: "café shoes", g: "a*b" },
      { t: "cafe", g: "aéb" },
    );
    expect(await found("%shoez%")).toBe("d0");
    expect(await found("%%cafés%%")).toBe("d1 d0");
    expect(await found("%cafés%")).toBe("d0");
    expect(await found("w'c?f?'", "DIALECT 2")).toBe("d1 d0");
    expect(await found("@g:{w'a?b'}")).toBe("d1 d0");
    expect(await found(String.raw`@g:{w'*\*?'}`)).toBe("d0");
  });

  it("match regardless of Unicode normalization form and typographic punctuation", async () => {
    const typed = { t: "“Cafe\u0301”—it’s\u00a0open…now", g: "E\u0301", c: "E\u0301" };
    const { found } = indexed("SCHEMA t TEXT g TAG c TAG CASESENSITIVE", typed, {
      t: "café open",
      g: "é",
      c: "É",
    });
    for (const query of ["café", "cafe\u0301", "‘open’", "@g:{é}", "@c:{É}", "@c:{E\u0301}"]) {
      expect(await found(query, "SORTBY g"), query).toBe("d0 d1");
    }
    expect(await found('"s open now"')).toBe("d0");
    expect(await found("café–now")).toBe("d0");
  });

  it("are indexed without Unicode normalization if they have more than 30 combining marks in a row", async () => {
    const marked = (count: number) => `e${"\u0301".repeat(count)}`;
    const { found } = indexed("SCHEMA t TEXT", { t: marked(30) }, { t: marked(31) });
    expect([await found("é*"), await found("e*")]).toEqual(["d0", "d1"]);
  });
});

describe("A score", () => {
  const texts = [
    "The quick brown fox jumps over the lazy dog",
    "Quick alice was beginning to get very tired of sitting by her quick sister on the bank, and of having nothing to do.",
  ];

  // The exact values come from the redis-py test suite, which expects them from Redis.
  it.each([
    ["TFIDF", 1],
    ["TFIDF.DOCNORM", 0.14285714285714285],
    ["BM25", 0.22471909420069797],
    ["DISMAX", 2],
    ["DOCSCORE", 1],
    ["HAMMING", 0],
    ["BM25STD.NORM", 1],
    ["BM25STD", expect.closeTo(0.2292, 4)],
    ["BM25STD.TANH", expect.closeTo(Math.tanh(0.2292 / 4), 4)],
  ])("with the scorer %s is %s", async (scorer, score) => {
    const { search } = indexed("SCHEMA t TEXT", ...texts.map((t) => ({ t })));
    expect(Number((await search("quick", `WITHSCORES SCORER ${scorer}`))[2])).toEqual(score);
  });

  it("with the scorer TFIDF falls as the distance between the words grows", async () => {
    const { search } = indexed("SCHEMA t TEXT", { t: "x q q2 y" }, { t: "x y" });
    expect(await search("x y", "NOCONTENT WITHSCORES SCORER TFIDF")).toEqual([
      2,
      "d1",
      "2",
      "d0",
      `${2 / 3}`,
    ]);
  });

  it("reflects field weights, even weights that do not fit in one byte", async () => {
    const { found } = indexed(
      "SCHEMA title TEXT WEIGHT 300 body TEXT",
      { title: "tools", body: "kettle" },
      { title: "kettle" },
    );
    expect(await found("kettle")).toBe("d1 d0");
    expect(await found("@title:kettle")).toBe("d1");
  });

  it("is multiplied by SCORE or SCORE_FIELD, also for a tag query", async () => {
    const { search } = indexed(
      "ON JSON SCORE 0.5 SCORE_FIELD $.s SCHEMA $.g AS g TAG",
      '{"g":"x"}',
      '{"g":"x","s":0.75}',
    );
    expect(await search("*", "NOCONTENT WITHSCORES")).toEqual([2, "d1", "0.75", "d0", "0.5"]);
    const [, first, high, , low] = await search("@g:{x}", "NOCONTENT WITHSCORES");
    expect(first).toBe("d1");
    expect(Number(high) / Number(low)).toBeCloseTo(1.5);
  });

  it("counts only the first 200 tags that match a prefix query, so documents with later tags are found with a score of 0", async () => {
    const tags = Array.from({ length: 203 }, (_, at) => ({ g: `tag${1000 + at}` }));
    const { search } = indexed("SCHEMA g TAG", ...tags);
    const reply = await search("@g:{tag*}", "NOCONTENT WITHSCORES LIMIT 199 10");
    expect(reply.slice(3)).toEqual(["d200", "0", "d201", "0", "d202", "0"]);
    expect(Number(reply[2])).toBeGreaterThan(0);
  });

  it("is returned as a double in RESP3, together with the sort key", async () => {
    const { node, search } = indexed("SCHEMA n NUMERIC", { n: "1.5" });
    node.protocol = 3;
    const reply = await search("*", "NOCONTENT WITHSCORES WITHSORTKEYS SORTBY n");
    expect(reply[5]).toEqual([["id", "d0", "score", ",1", "sortkey", "#1.5", "values", []]]);
  });
});

describe("An index or query option", () => {
  const documents = [
    { t: "x y", u: "z", n: "1", at: "13.4,52.52" },
    { t: "y q x x", n: "2", at: "2.35 48.85" },
  ];
  const schema = "SCHEMA t TEXT u TEXT n NUMERIC at GEO";

  it.each([
    ["", "x", "INKEYS 2 d1 none", "d1"],
    ["", "z", "INFIELDS 1 t", ""],
    ["", "x", "FILTER n (1 +inf", "d1"],
    ["", "x", "GEOFILTER at 13.41 52.5 10 km", "d0"],
    ["", "x y", "SLOP 0", "d0"],
    ["", "y x", "INORDER", "d1"],
    ["", "x the", "NOSTOPWORDS", ""],
    ["", '"x y"', "", "d0"],
    ["NOOFFSETS", '"x y"', "SORTBY n", "d0 d1"],
    ["NOFIELDS", "@t:z", "", "d0"],
    ["", "x", "", "d1 d0"],
    ["NOFREQS", "x", "", "d0 d1"],
  ])(
    "changes the results as expected: index options %j, query %s, query options %j",
    async (ofIndex, query, options, keys) => {
      expect(await indexed(`${ofIndex} ${schema}`.trim(), ...documents).found(query, options)).toBe(
        keys,
      );
    },
  );

  it("named NOINDEX makes a field match nothing", async () => {
    const { found } = indexed("SCHEMA t TEXT NOINDEX n NUMERIC NOINDEX", ...documents);
    expect([await found("@t:x"), await found("x"), await found("@n:[0 9]")]).toEqual(["", "", ""]);
  });

  it("named SORTBY ignores case only for a hash field that is SORTABLE without UNF", async () => {
    const both = ["ant", "Bee"].map((text) => ({ s: text, t: text, u: text }));
    const { found } = indexed("SCHEMA s TEXT SORTABLE t TEXT SORTABLE UNF u TEXT", ...both);
    expect(await found("*", "SORTBY s")).toBe("d0 d1");
    expect(await found("*", "SORTBY t")).toBe("d1 d0");
    expect(await found("*", "SORTBY u")).toBe("d1 d0");
    const json = indexed(
      "ON JSON SCHEMA $.s AS s TAG SORTABLE",
      ...both.map((one) => JSON.stringify(one)),
    );
    expect(await json.found("*", "SORTBY s")).toBe("d1 d0");
  });

  it("named DIALECT, when set to 3, returns all values that a JSON path matches", async () => {
    const { search } = indexed("ON JSON SCHEMA $.g[*] AS g TAG", '{"g":["x","y"]}');
    expect(await search("*", "RETURN 2 g $ DIALECT 3")).toEqual([
      1,
      "d0",
      ["g", '["x","y"]', "$", '[{"g":["x","y"]}]'],
    ]);
  });
});

describe("A vector field", () => {
  it("ranks a document that has several vectors by the nearest one", async () => {
    const vector = "VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2";
    for (const path of ["$.c[*]", "$.c"]) {
      const { search } = indexed(
        `ON JSON SCHEMA ${path} AS e ${vector}`,
        '{"c":[[1,0],[5,5]]}',
        '{"c":[[3,3]]}',
      );
      const reply = await search("*=>[KNN 2 @e $q AS d]", "RETURN 1 d PARAMS 2 q", blob([5, 4]));
      expect(reply).toEqual([2, "d0", ["d", "1"], "d1", ["d", "5"]]);
    }
  });

  it("keeps the precision and range of FLOAT64", async () => {
    const schema = "ON JSON SCHEMA $.e AS e VECTOR FLAT 6 TYPE FLOAT64 DIM 1 DISTANCE_METRIC L2";
    const { search } = indexed(schema, '{"e":[16777216]}', '{"e":[16777217]}', '{"e":[1e100]}');
    const query = Buffer.from(Float64Array.of(16_777_217).buffer);
    const reply = await search("*=>[KNN 3 @e $q AS d]", "RETURN 1 d PARAMS 2 q", query);
    expect(reply).toEqual([3, "d1", ["d", "0"], "d0", ["d", "1"], "d2", ["d", "1e+200"]]);
  });
});

it("FT.SEARCH reformats a numeric field that RETURN names (1.0 becomes 1), but returns a whole document as stored", async () => {
  const hashes = indexed("SCHEMA n NUMERIC t TAG", { n: "1.0", t: "1.0" });
  expect(await hashes.search("*", "RETURN 2 n t")).toEqual([1, "d0", ["n", "1", "t", "1.0"]]);
  expect(await hashes.search("*")).toEqual([1, "d0", ["n", "1.0", "t", "1.0"]]);
  const json = indexed("ON JSON SCHEMA $.n AS n NUMERIC", '{"n":2.0}');
  expect(await json.search("*", "RETURN 2 n $")).toEqual([1, "d0", ["n", "2", "$", '{"n":2.0}']]);
});
