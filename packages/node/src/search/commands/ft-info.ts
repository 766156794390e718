/** The commands that describe indexes. redisvl and node-redis read FT.INFO by position, so it has every field of RediSearch 2.10. */
import { read } from "../../engine/commands/builders.ts";
import type { Reply } from "../../engine/resp/reply.ts";
import { DEFINITION_BYTES_MAX } from "../../engine/search/definition-parser.ts";
import type { IndexDefinition, IndexField } from "../../engine/search/index-definition.ts";
import type { KeyContext, ReadCommand } from "../../engine/commands/command.ts";
import type { IndexFacts } from "../../engine/commands/views/document-search-view.ts";
import {
  checkedParts,
  definitionDigest,
  documentsOf,
  readableIndex,
  refusing,
  replyBytes,
  requireUnsharded,
  resultOf,
  isVisible,
  SEARCH_READ,
} from "./search-command.ts";
import { LEGACY_INDEXES_MAX } from "../../engine/commands/search-indexes.ts";

const NAME_NS = 300;
const FIELD_NS = 10_000;

export const ftInfo: ReadCommand = read("ft.info", SEARCH_READ, {
  summary: "Returns the definition and the state of a search index",
  differs:
    "statistics of mechanisms that Ferrite lacks are 0, and the others describe the node that replies, or one node of each shard",
  complexity: "O(N) where N is the length of the definition",
  syntax: "index",
  tips: ["nondeterministic_output"],
  cost: (estimate) => estimate.work(DEFINITION_BYTES_MAX * 20),
  run: refusing(runInfo),
  searches: true,
  acrossShards: { part: refusing(infoPart), merge: refusing(mergeInfo) },
});

export const ftList: ReadCommand = read("ft._list", SEARCH_READ, {
  summary: "Lists the search indexes",
  complexity: "O(N) where N is the number of indexes",
  cost: (estimate) => estimate.work(LEGACY_INDEXES_MAX * NAME_NS),
  run: (context) => {
    const { budget, keyspace, reply, searchIndexes } = context;
    const indexes = keyspace.database === 0 ? searchIndexes.all() : [];
    // The estimate in `cost` must stay as in release 0.2.0, or members of that release would charge a transaction
    // differently. So more indexes than that release allows are charged here.
    if (indexes.length > LEGACY_INDEXES_MAX) budget?.require(indexes.length * NAME_NS, 0);
    const visible = indexes.filter((index) => isVisible(context, "ft._list", index));
    reply.set(visible.length);
    for (const { name } of visible) replyBytes(reply, name);
  },
});

/** A string is a byte string, and a number is an integer. */
type Part = string | number | { readonly double: number } | readonly Part[] | Pairs;
interface Pairs {
  readonly [name: string]: Part;
}

const ZERO: Part = { double: 0 };
/** Redis always reports these two, with these defaults. */
const HNSW_DEFAULTS: Pairs = { M: 16, ef_construction: 200 };

function runInfo(context: KeyContext): void {
  requireUnsharded(context);
  const index = readableIndex(context, "ft.info");
  const facts = resultOf(documentsOf(context).facts(context, index));
  if (facts !== undefined) writeInfo(context, index, facts);
}

interface InfoPart extends IndexFacts {
  readonly digest: string | undefined;
}

function infoPart(context: KeyContext): InfoPart | undefined {
  const index = readableIndex(context, "ft.info");
  const facts = resultOf(documentsOf(context).facts(context, index));
  return facts && { ...facts, digest: definitionDigest(context) };
}

function mergeInfo(context: KeyContext, given: readonly unknown[]): void {
  const index = readableIndex(context, "ft.info");
  const parts = checkedParts<InfoPart>(context, given, (part) =>
    [part.documentCount, part.failureCount, part.builtShare, part.usedBytes].every(Number.isFinite),
  );
  const sum = (name: "documentCount" | "postingCount" | "failureCount" | "usedBytes"): number =>
    parts.reduce((total, part) => total + (part[name] || 0), 0);
  const facts = {
    documentCount: sum("documentCount"),
    postingCount: sum("postingCount"),
    failureCount: sum("failureCount"),
    usedBytes: sum("usedBytes"),
    builtShare: Math.min(...parts.map(({ builtShare }) => builtShare)),
    lastFailure: parts.find(({ lastFailure }) => lastFailure !== null)?.lastFailure ?? null,
  };
  writeInfo(context, index, facts);
}

function writeInfo({ budget, reply }: KeyContext, index: IndexDefinition, facts: IndexFacts): void {
  const { fields, stopWords } = index;
  const { documentCount, postingCount, failureCount, builtShare } = facts;
  budget?.require(fields.length * FIELD_NS, 0);
  writePart(reply, {
    index_name: index.name,
    index_options: optionsOf(index),
    index_definition: definitionOf(index),
    attributes: fields.map((field) => {
      const pairs = attributeOf(field);
      const flags = flagsOf(field);
      return reply.protocol === 3
        ? { ...pairs, flags }
        : [...Object.entries(pairs).flat(), ...flags];
    }),
    num_docs: documentCount,
    ...zeros(0, "max_doc_id num_terms"),
    num_records: postingCount,
    ...zeros(ZERO, "inverted_sz_mb vector_index_sz_mb"),
    total_inverted_index_blocks: 0,
    ...zeros(ZERO, "offset_vectors_sz_mb doc_table_size_mb sortable_values_size_mb"),
    ...zeros(ZERO, "key_table_size_mb tag_overhead_sz_mb text_overhead_sz_mb"),
    total_index_memory_sz_mb: { double: facts.usedBytes / 2 ** 20 },
    geoshapes_sz_mb: ZERO,
    records_per_doc_avg: { double: postingCount / Math.max(documentCount, 1) },
    ...zeros(ZERO, "bytes_per_record_avg offsets_per_term_avg offset_bits_per_record_avg"),
    hash_indexing_failures: failureCount,
    total_indexing_time: ZERO,
    indexing: builtShare < 1 ? 1 : 0,
    percent_indexed: { double: builtShare },
    ...zeros(0, "number_of_uses cleaning"),
    gc_stats: {
      ...zeros(ZERO, "bytes_collected total_ms_run total_cycles average_cycle_time_ms"),
      ...zeros(ZERO, "last_run_time_ms gc_numeric_trees_missed gc_blocks_denied"),
    },
    cursor_stats: zeros(0, "global_idle global_total index_capacity index_total"),
    ...(stopWords === null ? {} : { stopwords_list: stopWords }),
    dialect_stats: zeros(0, "dialect_1 dialect_2 dialect_3 dialect_4"),
    "Index Errors": errorsOf(facts),
    "field statistics": fields.map(({ identifier, name }) => ({
      identifier,
      attribute: name,
      // Failures are counted per index, not per field.
      "Index Errors": errorsOf({ failureCount: 0, lastFailure: null }),
    })),
  });
}

function zeros(zero: Part, names: string): Pairs {
  return Object.fromEntries(names.split(" ").map((name) => [name, zero]));
}

function errorsOf({
  failureCount,
  lastFailure,
}: Pick<IndexFacts, "failureCount" | "lastFailure">): Pairs {
  return {
    "indexing failures": failureCount,
    "last indexing error": lastFailure?.reason ?? "N/A",
    "last indexing error key": lastFailure?.key ?? "N/A",
  };
}

/** As in Redis, NOOFFSETS implies NOHL. */
function optionsOf({ options }: IndexDefinition): readonly string[] {
  return ["NOFREQS", "NOFIELDS", "NOOFFSETS", "NOHL", "MAXTEXTFIELDS"].filter(
    (flag) => options.includes(flag) || (flag === "NOHL" && options.includes("NOOFFSETS")),
  );
}

function definitionOf({
  keyType,
  prefixes,
  language,
  defaultScore,
  scoreField,
}: IndexDefinition): Pairs {
  return {
    key_type: keyType,
    prefixes,
    ...(language === "english" ? {} : { default_language: language }),
    default_score: { double: defaultScore },
    ...(scoreField === null ? {} : { score_field: scoreField }),
  };
}

function attributeOf(field: IndexField): Pairs {
  const head = { identifier: field.identifier, attribute: field.name, type: field.type };
  if (field.type === "TEXT") return { ...head, WEIGHT: { double: field.weight } };
  if (field.type === "TAG") return { ...head, SEPARATOR: field.separator };
  if (field.type !== "VECTOR") return head;
  const tuning = Object.entries(field.tuning).map(([name, value]): [string, Part] => [
    name === "m" ? "M" : name,
    name === "epsilon" ? { double: value } : value,
  ]);
  return {
    ...head,
    algorithm: field.algorithm,
    data_type: field.dataType,
    dim: field.dimensions,
    distance_metric: field.metric,
    ...(field.algorithm === "HNSW" ? HNSW_DEFAULTS : {}),
    ...Object.fromEntries(tuning),
  };
}

function flagsOf(field: IndexField): readonly string[] {
  const hint = (name: string): string[] => (field.hints?.includes(name) ? [name] : []);
  return [
    ...(field.type === "TAG" && field.isCaseSensitive ? ["CASESENSITIVE"] : []),
    ...(field.isSortable ? ["SORTABLE"] : []),
    ...hint("UNF"),
    ...(field.type === "TEXT" && field.isUnstemmed ? ["NOSTEM"] : []),
    ...(field.isIndexed ? [] : ["NOINDEX"]),
    ...hint("WITHSUFFIXTRIE"),
    ...("indexesEmpty" in field && field.indexesEmpty ? ["INDEXEMPTY"] : []),
    ...(field.indexesMissing ? ["INDEXMISSING"] : []),
  ];
}

function writePart(reply: Reply, part: Part): void {
  if (typeof part === "string") return replyBytes(reply, part);
  if (typeof part === "number") return reply.integer(part);
  if (isList(part)) {
    reply.array(part.length);
    for (const element of part) writePart(reply, element);
  } else if (typeof part.double === "number") reply.decimal(String(part.double));
  else {
    const pairs = Object.entries<Part>(part);
    reply.map(pairs.length);
    for (const [name, value] of pairs) {
      reply.bulkText(name);
      writePart(reply, value);
    }
  }
}

function isList(part: Part): part is readonly Part[] {
  return Array.isArray(part);
}
