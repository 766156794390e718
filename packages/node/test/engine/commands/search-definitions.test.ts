import { createHash } from "node:crypto";
import { beforeEach, describe, expect, it } from "vitest";
import {
  ALIAS_BYTES_MAX,
  ALIASES_MAX,
  DEFINITIONS_BYTES_MAX,
  LEGACY_INDEXES_MAX,
} from "../../../src/engine/commands/search-indexes.ts";
import { FEATURE_LEVEL_MAX, LEVEL_0_3 } from "../../../src/engine/feature-level.ts";
import { DEFINITION_BYTES_MAX, FIELDS_MAX } from "../../../src/engine/search/definition-parser.ts";
import { SearchedDocuments } from "../../search/document-index/searched-documents.ts";
import type { Answer } from "./keyspace-client.ts";

let node: SearchedDocuments;

beforeEach(() => {
  node = new SearchedDocuments();
});

function askAsLegacy(line: string): Answer {
  node.evaluator.featureLevel = LEVEL_0_3 - 1;
  const reply = node.ask(line);
  node.evaluator.featureLevel = FEATURE_LEVEL_MAX;
  return reply;
}

function infoField(name: string, index = "i"): Answer {
  const info = node.ask(`FT.INFO ${index}`) as readonly Answer[];
  return info[info.indexOf(name) + 1];
}

describe("FT.CREATE below the feature level that adds ranked search", () => {
  it.each([
    ["SCHEMA a GEO", "field type 'GEO' is not supported; use one of TAG, TEXT, NUMERIC, VECTOR"],
    ["SCHEMA a TEXT WEIGHT GEO", "WEIGHT must be a non-negative number, not 'GEO'"],
    ["LANGUAGE Chinese SCHEMA a TEXT", "LANGUAGE chinese is not supported"],
  ])("refuses %s, as release 0.2.0 does", (rest, reason) => {
    expect(askAsLegacy(`FT.CREATE i ${rest}`)).toBe(`-ERR ${reason}`);
  });

  it.each([
    ["LANGUAGE klingon SCHEMA a TEXT", "Invalid language 'klingon'"],
    ["ON JSON SCORE_FIELD $.[ SCHEMA $.a TEXT", "Invalid JSONPath '$.['"],
  ])("accepts %s, which the higher feature level refuses", (rest, reason) => {
    expect(askAsLegacy(`FT.CREATE i ${rest}`)).toBe("OK");
    expect(node.ask(`FT.CREATE j ${rest}`)).toContain(reason);
  });

  it("records the same options as the newer feature level, but ignores LANGUAGE and turns off stemming and ranking", () => {
    const rest = "LANGUAGE German SCORE_FIELD rank NOFREQS NOFREQS SCHEMA a TEXT";
    askAsLegacy(`FT.CREATE old ${rest}`);
    node.ask(`FT.CREATE new ${rest}`);
    const both = { scoreField: "rank", options: ["NOFREQS"] };
    expect(node.evaluator.searchIndexes.all()).toMatchObject([
      { ...both, defaultDialect: 2, isStemmed: false, isRanked: false, language: "english" },
      { ...both, defaultDialect: null, isStemmed: true, isRanked: true, language: "german" },
    ]);
  });

  it("allows 128 indexes", () => {
    for (let at = 0; at < LEGACY_INDEXES_MAX; at++) askAsLegacy(`FT.CREATE ${at} SCHEMA a TAG`);
    expect(askAsLegacy("FT.CREATE i SCHEMA a TAG")).toBe("-ERR there can be at most 128 indexes");
    expect(node.ask("FT.CREATE i SCHEMA a TAG")).toBe("OK");
  });

  it("stores the definition in the same form, and with the same digest, as release 0.2.0", () => {
    const { searchIndexes } = node.evaluator;
    const words = ["i", "SCHEMA", "a", "TAG"];
    askAsLegacy(`FT.CREATE ${words.join(" ")}`);
    expect(searchIndexes.record()).toEqual([words]);
    const digest = createHash("sha1").update(JSON.stringify(words)).digest("hex");
    expect(searchIndexes.digest()).toEqual([digest]);
    node.ask("FT.DROPINDEX i");
    node.ask(`FT.CREATE ${words.join(" ")}`);
    expect(searchIndexes.digest()).not.toEqual([digest]);
  });
});

describe("search index definitions", () => {
  it("have a total size limit that exactly fits the largest set of indexes that release 0.2.0 allows", () => {
    const rest = " SCHEMA a TAG";
    const name = (at: number): string =>
      String(at).padEnd(DEFINITION_BYTES_MAX - rest.length - 1, "x");
    for (let at = 0; at < LEGACY_INDEXES_MAX; at++) {
      expect(askAsLegacy(`FT.CREATE ${name(at)}${rest}`)).toBe("OK");
    }
    expect(node.ask(`FT.CREATE i${rest}`)).toContain(`at most ${DEFINITIONS_BYTES_MAX} bytes`);
    node.ask(`FT.DROPINDEX ${name(0)}`);
    expect(node.ask(`FT.CREATE i${rest}`)).toBe("OK");
  });

  it("are restored with their added fields and aliases, and a later restore reuses the object of an unchanged definition", () => {
    askAsLegacy("FT.CREATE plain SCHEMA a TAG");
    askAsLegacy("FT.CREATE old SCHEMA a TAG");
    node.ask("FT.CREATE new SCHEMA a GEO");
    node.ask("FT.ALTER old SCHEMA ADD sortable GEO");
    const { searchIndexes } = node.evaluator;
    const withoutAlias = searchIndexes.digest();
    node.ask("FT.ALIASADD alias new");
    expect(searchIndexes.digest()).not.toEqual(withoutAlias);
    const copy = new SearchedDocuments().evaluator.searchIndexes;
    copy.restore(searchIndexes.record());
    expect([copy.all(), copy.digest()]).toEqual([searchIndexes.all(), searchIndexes.digest()]);
    expect(copy.all().map(({ isRanked }) => isRanked)).toEqual([false, false, true]);
    const definition = copy.get("new");
    node.ask("FT.ALIASUPDATE alias old");
    copy.restore(searchIndexes.record());
    expect(copy.get("new")).toBe(definition);
    expect(copy.get("alias")?.name).toBe("old");
  });
});

describe("FT.INFO", () => {
  it("returns the same fields as RediSearch 2.10, in the same order", () => {
    node.ask("FT.CREATE i MAXTEXTFIELDS NOOFFSETS SCORE_FIELD rank STOPWORDS 0 SCHEMA t AS u TEXT");
    node.send(["HSET", "a", "t", "red plum"]);
    node.ask("HSET b t pear");
    const names = (pairs: Answer): string =>
      (pairs as string[]).filter((_, at) => at % 2 === 0).join();
    expect(names(node.ask("FT.INFO i"))).toBe(
      "index_name,index_options,index_definition,attributes,num_docs,max_doc_id,num_terms,num_records," +
        "inverted_sz_mb,vector_index_sz_mb,total_inverted_index_blocks,offset_vectors_sz_mb,doc_table_size_mb," +
        "sortable_values_size_mb,key_table_size_mb,tag_overhead_sz_mb,text_overhead_sz_mb,total_index_memory_sz_mb," +
        "geoshapes_sz_mb,records_per_doc_avg,bytes_per_record_avg,offsets_per_term_avg,offset_bits_per_record_avg," +
        "hash_indexing_failures,total_indexing_time,indexing,percent_indexed,number_of_uses,cleaning,gc_stats," +
        "cursor_stats,stopwords_list,dialect_stats,Index Errors,field statistics",
    );
    expect(
      ["num_docs", "num_records", "records_per_doc_avg"].map((name) => infoField(name)),
    ).toEqual([2, 3, "1.5"]);
    expect(infoField("index_options")).toEqual(["NOOFFSETS", "NOHL", "MAXTEXTFIELDS"]);
    expect(names(infoField("index_definition"))).toBe(
      "key_type,prefixes,default_score,score_field",
    );
    expect(infoField("gc_stats")).toHaveLength(14);
    expect(infoField("field statistics")).toEqual([
      ["identifier", "t", "attribute", "u", "Index Errors", infoField("Index Errors")],
    ]);
    node.protocol = 3;
    expect(infoField("records_per_doc_avg")).toBe(",1.5");
  });
});

describe("FT.ALTER", () => {
  beforeEach(() => {
    node.ask("FT.CREATE i ON JSON SCHEMA $.g AS g TAG");
  });

  it("indexes the new fields of existing documents", async () => {
    node.ask('JSON.SET a $ {"g":"x","sortable":1}');
    expect(await node.keys("@g:{x}")).toEqual([1, "a"]);
    expect(node.ask("FT.ALTER i SCHEMA ADD sortable NUMERIC $.t TEXT")).toBe("OK");
    expect(await node.keys("@g:{x} @sortable:[1 1]")).toEqual([1, "a"]);
  });

  it.each([
    ["j SCHEMA ADD $.a TAG", "-Unknown index name"],
    ["i SKIPINITIALSCAN SCHEMA ADD $.a TAG", "FT.ALTER SKIPINITIALSCAN is not supported"],
    ["i ADD $.a TAG", "-ALTER must be followed by SCHEMA"],
    ["i SCHEMA REMOVE g", "-Unknown action passed to ALTER SCHEMA"],
    ["i SCHEMA ADD $.a", "missing argument for field type"],
    ["i SCHEMA ADD $.a TAG $.b AS g TAG", "Duplicate field in schema - 'g'"],
    ["i SCHEMA ADD $.a[ TAG", "Invalid JSONPath"],
  ])("refuses %s, and changes nothing", (rest, reason) => {
    const before = node.evaluator.searchIndexes.record();
    expect(node.ask(`FT.ALTER ${rest}`)).toContain(reason);
    expect(node.evaluator.searchIndexes.record()).toEqual(before);
  });

  it("applies the size limits to the whole index definition", () => {
    const add = (name: string): Answer => node.ask(`FT.ALTER i SCHEMA ADD ${name} TAG`);
    expect(add("a".repeat(DEFINITION_BYTES_MAX / 2))).toBe("OK");
    expect(add("b".repeat(DEFINITION_BYTES_MAX / 2))).toContain("at most 65536 bytes");
    for (let at = 2; at < FIELDS_MAX; at++) expect(add(`f${at}`)).toBe("OK");
    expect(add("more")).toContain("at most 256 fields");
  });
});

describe("an index alias", () => {
  beforeEach(() => {
    node.ask("FT.CREATE i PREFIX 1 i: SCHEMA g TAG");
    node.ask("FT.CREATE j PREFIX 1 j: SCHEMA g TAG");
    expect(node.ask("FT.ALIASADD a i")).toBe("OK");
  });

  it("can be used in place of its index's name until it is pointed at another index or deleted", async () => {
    node.ask("HSET i:1 g x");
    node.ask("HSET j:1 g x");
    expect(await node.search("a", "*", "NOCONTENT")).toEqual([1, "i:1"]);
    expect(node.ask("FT.ALTER a SCHEMA ADD n NUMERIC")).toBe("OK");
    expect([infoField("index_name", "a"), infoField("attributes", "i")]).toMatchObject([
      "i",
      { length: 2 },
    ]);
    expect(node.ask("FT.ALIASUPDATE a j")).toBe("OK");
    node.ask("FT.DROPINDEX i");
    expect(await node.search("a", "*", "NOCONTENT")).toEqual([1, "j:1"]);
    expect(node.ask("FT._LIST")).toEqual(["j"]);
    expect(node.ask("FT.ALIASDEL a")).toBe("OK");
    expect(node.ask("FT.INFO a")).toBe("-Unknown index name");
  });

  it.each(["FT.DROPINDEX i", "FT.DROPINDEX a", "FLUSHALL"])(
    "is deleted with its index: %s",
    (line) => {
      expect(node.ask(line)).toBe("OK");
      expect(node.ask("FT.CREATE i SCHEMA g TAG")).toBe("OK");
      expect(node.ask("FT.INFO a")).toBe("-Unknown index name");
    },
  );

  it.each([
    ["FT.ALIASADD a j", "Alias already exists"],
    ["FT.ALIASADD b a", "Unknown index name (or name is an alias itself)"],
    ["FT.ALIASUPDATE a k", "Unknown index name (or name is an alias itself)"],
    ["FT.ALIASADD j i", "Alias conflicts with an existing index name"],
    ["FT.ALIASUPDATE j i", "Alias conflicts with an existing index name"],
    ["FT.ALIASDEL b", "Alias does not exist"],
    ["FT.ALIASDEL i", "Alias does not belong to provided spec"],
    ["FT.CREATE a SCHEMA g TAG", "Index already exists"],
  ])("is unchanged when %s is refused", (line, reason) => {
    const before = node.evaluator.searchIndexes.record();
    expect(node.ask(line)).toBe(`-${reason}`);
    expect(node.evaluator.searchIndexes.record()).toEqual(before);
  });

  it("may have at most 256 bytes, and at most 4096 aliases may exist", () => {
    const longest = "a".repeat(ALIAS_BYTES_MAX);
    expect(node.ask(`FT.ALIASADD ${longest}a i`)).toContain("at most 256 bytes");
    expect(node.ask(`FT.ALIASADD ${longest} i`)).toBe("OK");
    for (let at = 2; at < ALIASES_MAX; at++) expect(node.ask(`FT.ALIASADD ${at} i`)).toBe("OK");
    expect(node.ask("FT.ALIASUPDATE b j")).toContain("at most 4096 aliases");
    expect(node.ask("FT.ALIASUPDATE a j")).toBe("OK");
  });
});
