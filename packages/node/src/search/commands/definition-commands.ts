/** The commands that create, extend and delete an index. */
import { write } from "../../engine/commands/builders.ts";
import { Buffer } from "node:buffer";
import { KeyAccess } from "@ferrite/acl";
import { ValueType } from "@ferrite/storage";
import { byteString } from "../../engine/resp/byte-strings.ts";
import { SearchError, unsupported } from "../../engine/search/argument-reader.ts";
import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import type { WriteCommand, WriteContext } from "../../engine/commands/command.ts";
import { coldReadNs, READ_NS, SEEK_NS } from "../../engine/commands/costs.ts";
import { SYNTAX_ERROR } from "../../engine/commands/error-texts.ts";
import { DECLARED_BYTE_NS } from "../../engine/commands/json/request.ts";
import { STEP_NS } from "../../engine/json/limits.ts";
import { LEVEL_0_3 } from "../../engine/feature-level.ts";
import { keepsUnindexedKeys } from "../../engine/replay/level-rules.ts";
import { DOCUMENT_LIMITS, DocumentReader, InvalidDocument } from "./document-reader.ts";
import { KeyEvent } from "../../engine/commands/key-event.ts";
import {
  namedIndex,
  refusing,
  requireAccess,
  argumentsFrom,
  isLegacyCluster,
  requireUpgraded,
  argumentBytes,
  SEARCH_WRITE,
} from "./search-command.ts";
import { DEFINITION_BYTES_MAX } from "../../engine/search/definition-parser.ts";
import type { Cost } from "../../engine/commands/views/budget-view.ts";
import { comparePrefix } from "../../engine/search/terms.ts";

const FIELDS_ARGUMENT = "<field: identifier [AS alias] type [option...]>...";

/** The cost of a command whose arguments are a definition, or a part of one. */
const definitionCost: Cost = (estimate) => {
  const bytes = argumentBytes(estimate.argv);
  const parsedBytes = Math.min(bytes, DEFINITION_BYTES_MAX);
  estimate.work(30_000 + estimate.argv.count * 300 + parsedBytes * 200);
  estimate.temporary(bytes + estimate.argv.count * 32 + parsedBytes * 64);
};

export const ftCreate: WriteCommand = write("ft.create", SEARCH_WRITE, {
  summary: "Creates a search index over hashes or JSON documents",
  differs:
    "only `TAG`, `TEXT`, `NUMERIC`, `GEO` and `VECTOR` fields exist; see [search](../using/search.md) for the options",
  complexity: "O(N) where N is the length of the definition; each node then builds the index",
  syntax:
    "index [ON <data_type: HASH | JSON>] [PREFIX <prefixes: count:integer prefix...>] " +
    "[LANGUAGE default_language] [SCORE default_score:double] [SCORE_FIELD score_field] " +
    `[STOPWORDS <stopwords: count:integer [stopword...]>] <SCHEMA> ${FIELDS_ARGUMENT}`,
  cost: definitionCost,
  run: refusing(runCreate),
});

function runCreate(context: WriteContext): void {
  const { argv, keyspace, reply, searchIndexes } = context;
  if (keyspace.database !== 0) throw new SearchError("ERR Cannot create index on db != 0");
  searchIndexes.create(argumentsFrom(argv, 1), isLegacyCluster(context), (index) =>
    requireAccess(context, index, KeyAccess.Read),
  );
  reply.ok();
}

export const ftAlter: WriteCommand = write("ft.alter", SEARCH_WRITE, {
  needsLevel: LEVEL_0_3,
  summary: "Adds fields to a search index",
  differs: "searches wait until the index has been built again, and `SKIPINITIALSCAN` is refused",
  complexity: "O(N) where N is the length of the definition; each node then builds the index",
  arity: -5,
  syntax: `index <SCHEMA> <ADD> ${FIELDS_ARGUMENT}`,
  cost: (estimate) => {
    definitionCost(estimate);
    // The whole definition is hashed again.
    estimate.work(DEFINITION_BYTES_MAX * 20);
    estimate.temporary(DEFINITION_BYTES_MAX * 12);
  },
  run: refusing(runAlter),
});

function runAlter(context: WriteContext): void {
  const { argv, reply, searchIndexes } = context;
  requireUpgraded(context);
  const index = namedIndex(context);
  requireAccess(context, index, KeyAccess.Read);
  if (argv.isWord(2, "SKIPINITIALSCAN")) throw unsupported("FT.ALTER SKIPINITIALSCAN");
  if (!argv.isWord(2, "SCHEMA")) throw new SearchError("ALTER must be followed by SCHEMA");
  if (!argv.isWord(3, "ADD")) throw new SearchError("Unknown action passed to ALTER SCHEMA");
  searchIndexes.addFields(index.name, argumentsFrom(argv, 4));
  reply.ok();
}

/** The cost per key of a keyspace scan. */
const KEY_NS = 100;
const PREFIX_NS = 20;
/** The overhead per key in the list of documents. */
const LISTED_BYTES = 64;

export const ftDropindex: WriteCommand = write("ft.dropindex", SEARCH_WRITE, {
  summary: "Deletes a search index, and with DD its documents",
  complexity: "O(1), or with DD O(N) where N is the number of keys",
  flags: ["write", "noscript"],
  categories: ["dangerous"],
  syntax: "index [DD(delete_documents)]",
  cost: (estimate) => {
    const { argv, keyspace } = estimate;
    estimate.work(10_000);
    if (argv.count === 3 && argv.isWord(2, "DD")) estimate.work(2 * keyspace.size * KEY_NS);
  },
  run: refusing(runDropindex),
});

function runDropindex(context: WriteContext): void {
  const { argv, keyspace, nowMs, reply, searchIndexes } = context;
  const deletes = argv.count === 3 && argv.isWord(2, "DD");
  // Without DD, redis-py before version 6 sends an empty argument.
  const keeps = argv.count === 2 || (argv.count === 3 && argv.length(2) === 0);
  if (!deletes && !keeps) throw new SearchError(SYNTAX_ERROR);
  // Redis capitalizes this error differently from its other commands.
  const index = namedIndex(context, "Unknown Index name");
  requireAccess(context, index, deletes ? KeyAccess.ReadWrite : KeyAccess.Read);
  const documents = deletes ? documentKeys(context, index) : [];
  searchIndexes.drop(index.name);
  for (const name of documents) {
    const key = Buffer.from(name, "latin1");
    keyspace.remove(key, 0, key.length, nowMs);
    context.unnamedKeys?.changed(key, KeyEvent.Generic, "del");
  }
  reply.ok();
}

/**
 * Scans the keyspace, because a node's own index may be incomplete. The scan order differs between nodes, and must not
 * affect the result. So the budget is charged once with the total, and the keys are sorted, because each deletion gets
 * a sequence number.
 */
function documentKeys(context: WriteContext, index: IndexDefinition): string[] {
  const { budget, keyspace } = context;
  const prefixesNs = index.prefixes.reduce((sum, { length }) => sum + PREFIX_NS + length, 0);
  budget?.require(2 * keyspace.sizeOf(0) * prefixesNs, 0);
  let count = 0;
  let bytes = 0;
  visitDocuments(context, index, (_buffer, start, end) => {
    count++;
    bytes += end - start;
  });
  budget?.require(count * 2 * SEEK_NS + bytes * 4 * READ_NS, count * LISTED_BYTES + 2 * bytes);
  const keys: string[] = [];
  visitDocuments(context, index, (buffer, start, end) => keys.push(byteString(buffer, start, end)));
  keys.sort();
  if (!keepsUnindexedKeys(context.featureLevel)) return keys;
  const { cold } = keyspace;
  for (const key of cold.segments.count === 0 ? [] : keys) {
    const ref = keyspace.find(Buffer.from(key, "latin1"), 0, key.length, context.nowMs);
    if (ref !== 0) cold.expect(ref);
  }
  const reader = new DocumentReader(index, DOCUMENT_LIMITS);
  return keys.filter((key) => isIndexed(context, index, reader, key));
}

/** A key with a value of the wrong kind was never a document of the index, so DD keeps it. */
function isIndexed(
  { budget, keyspace, nowMs }: WriteContext,
  { keyType, fields }: IndexDefinition,
  reader: DocumentReader,
  key: string,
): boolean {
  const ref = keyspace.find(Buffer.from(key, "latin1"), 0, key.length, nowMs);
  const coldNs = keyspace.cold.isCold(ref) ? coldReadNs(keyspace.valueLength(ref)) : 0;
  const readNs =
    keyType === "JSON" ? keyspace.valueLength(ref) * DECLARED_BYTE_NS : fields.length * SEEK_NS;
  budget?.require(coldNs + readNs, 0);
  const { steps, bytes } = reader;
  const document = reader.read(keyspace, key, nowMs);
  budget?.require((reader.steps - steps) * STEP_NS + (reader.bytes - bytes) * READ_NS, 0);
  return !(document instanceof InvalidDocument);
}

function visitDocuments(
  { keyspace, nowMs }: WriteContext,
  { keyType, prefixes }: IndexDefinition,
  visit: (buffer: Uint8Array, start: number, end: number) => void,
): void {
  const type = keyType === "HASH" ? ValueType.Hash : ValueType.Json;
  keyspace.forEach(nowMs, (ref) => {
    if (keyspace.type(ref) !== type) return;
    const buffer = keyspace.keyBuffer(ref);
    const start = keyspace.keyStart(ref);
    const end = start + keyspace.keyLength(ref);
    if (prefixes.some((prefix) => comparePrefix(prefix, buffer, start, end) === 0))
      visit(buffer, start, end);
  });
}
