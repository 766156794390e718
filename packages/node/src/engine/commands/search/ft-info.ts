/** The commands that describe indexes. redisvl rebuilds its schema from FT.INFO and reads parts of it by position. */
import type { Reply } from "../../resp/reply.ts";
import { DEFINITION_BYTES_MAX } from "../../search/definition-parser.ts";
import type { IndexDefinition, IndexField } from "../../search/index-definition.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import type { IndexFacts } from "../views/document-search-view.ts";
import {
  checkedParts,
  definitionDigest,
  documentsOf,
  INDEX_ARGUMENT,
  namedIndex,
  refusing,
  replyBytes,
  requireUnsharded,
  SEARCH_FACTS,
} from "./search-command.ts";
import { INDEXES_MAX } from "../search-indexes.ts";

/** FT.INFO index */
export const ftInfo: ReadCommand = {
  ...SEARCH_FACTS,
  kind: "read",
  name: "ft.info",
  summary: "Returns the definition and the state of a search index",
  differs:
    "most statistics are absent, and the others describe the node that replies, or one node of each shard",
  complexity: "O(N) where N is the length of the definition",
  arity: 2,
  flags: ["readonly", "noscript"],
  categories: ["read", "slow", "search"],
  arguments: [INDEX_ARGUMENT],
  tips: ["nondeterministic_output"],
  cost: (estimate) => estimate.work(DEFINITION_BYTES_MAX * 20),
  run: refusing(runInfo),
  acrossShards: { part: refusing(infoPart), merge: refusing(mergeInfo) },
};

/** FT._LIST */
export const ftList: ReadCommand = {
  ...SEARCH_FACTS,
  kind: "read",
  name: "ft._list",
  summary: "Lists the search indexes",
  complexity: "O(N) where N is the number of indexes",
  arity: 1,
  flags: ["readonly", "noscript"],
  categories: ["read", "slow", "search"],
  arguments: [],
  cost: (estimate) => estimate.work(INDEXES_MAX * 300),
  run: ({ keyspace, reply, searchIndexes }) => {
    const indexes = keyspace.database === 0 ? searchIndexes.all() : [];
    reply.set(indexes.length);
    for (const { name } of indexes) replyBytes(reply, name);
  },
};

/** A string is a byte string, and a number is an integer. */
type Part = string | number | { readonly double: number } | readonly Part[] | Pairs;
interface Pairs {
  readonly [name: string]: Part;
}

function runInfo(context: KeyContext): void {
  requireUnsharded(context);
  const index = namedIndex(context);
  const facts = documentsOf(context).facts(index, context);
  write(context.reply, infoOf(index, facts, context.reply.protocol));
}

interface InfoPart extends IndexFacts {
  readonly digest: string | undefined;
}

function infoPart(context: KeyContext): InfoPart {
  const facts = documentsOf(context).facts(namedIndex(context), context);
  return { ...facts, digest: definitionDigest(context) };
}

function mergeInfo(context: KeyContext, given: readonly unknown[]): void {
  const index = namedIndex(context);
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
  write(context.reply, infoOf(index, facts, context.reply.protocol));
}

function infoOf(index: IndexDefinition, facts: IndexFacts, protocol: 2 | 3): Pairs {
  const { name, keyType, prefixes, defaultScore, fields, stopWords } = index;
  return {
    index_name: name,
    index_options: [],
    index_definition: { key_type: keyType, prefixes, default_score: { double: defaultScore } },
    attributes: fields.map((field) => {
      const pairs = attributeOf(field);
      const flags = flagsOf(field);
      return protocol === 3 ? { ...pairs, flags } : [...Object.entries(pairs).flat(), ...flags];
    }),
    num_docs: facts.documentCount,
    total_index_memory_sz_mb: { double: facts.usedBytes / 2 ** 20 },
    hash_indexing_failures: facts.failureCount,
    indexing: facts.builtShare < 1 ? 1 : 0,
    percent_indexed: { double: facts.builtShare },
    ...(stopWords === null ? {} : { stopwords_list: stopWords }),
    "Index Errors": {
      "indexing failures": facts.failureCount,
      "last indexing error": facts.lastFailure?.reason ?? "N/A",
      "last indexing error key": facts.lastFailure?.key ?? "N/A",
    },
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
    ...Object.fromEntries(tuning),
  };
}

function flagsOf(field: IndexField): readonly string[] {
  return [
    ...(field.type === "TAG" && field.isCaseSensitive ? ["CASESENSITIVE"] : []),
    ...(field.isSortable ? ["SORTABLE"] : []),
    ...(field.type === "TEXT" && field.isUnstemmed ? ["NOSTEM"] : []),
    ...(field.isIndexed ? [] : ["NOINDEX"]),
    ...(field.hints ?? []),
    ...("indexesEmpty" in field && field.indexesEmpty ? ["INDEXEMPTY"] : []),
    ...(field.indexesMissing ? ["INDEXMISSING"] : []),
  ];
}

function write(reply: Reply, part: Part): void {
  if (typeof part === "string") return replyBytes(reply, part);
  if (typeof part === "number") return reply.integer(part);
  if (isList(part)) {
    reply.array(part.length);
    for (const element of part) write(reply, element);
  } else if (typeof part.double === "number") reply.decimal(String(part.double));
  else {
    const pairs = Object.entries<Part>(part);
    reply.map(pairs.length);
    for (const [name, value] of pairs) {
      reply.bulkText(name);
      write(reply, value);
    }
  }
}

function isList(part: Part): part is readonly Part[] {
  return Array.isArray(part);
}
