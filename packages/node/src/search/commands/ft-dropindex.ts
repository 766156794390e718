import { Buffer } from "node:buffer";
import { KeyAccess } from "@ferrite/acl";
import { ValueType } from "@ferrite/storage";
import { byteString } from "../../engine/resp/byte-strings.ts";
import { SearchError } from "../../engine/search/errors.ts";
import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import { optional, word } from "../../engine/commands/builders.ts";
import type { WriteCommand, WriteContext } from "../../engine/commands/command.ts";
import { coldReadNs, READ_NS, SEEK_NS } from "../../engine/commands/costs.ts";
import { SYNTAX_ERROR } from "../../engine/commands/error-texts.ts";
import { DECLARED_BYTE_NS } from "../../engine/commands/json/request.ts";
import { STEP_NS } from "../../engine/json/limits.ts";
import { LEVEL_0_4 } from "../../engine/feature-level.ts";
import { DOCUMENT_LIMITS, DocumentReader, InvalidDocument } from "./document-reader.ts";
import { KeyEvent } from "../../engine/commands/key-event.ts";
import {
  INDEX_ARGUMENT,
  namedIndex,
  refusing,
  requireAccess,
  SEARCH_FACTS,
} from "./search-command.ts";

/** The cost per key of a keyspace scan. */
const KEY_NS = 100;
const PREFIX_NS = 20;
/** The overhead per key in the list of documents. */
const LISTED_BYTES = 64;

/** FT.DROPINDEX index [DD] */
export const ftDropindex: WriteCommand = {
  ...SEARCH_FACTS,
  kind: "write",
  name: "ft.dropindex",
  summary: "Deletes a search index, and with DD its documents",
  complexity: "O(1), or with DD O(N) where N is the number of keys",
  arity: -2,
  flags: ["write", "noscript"],
  categories: ["write", "slow", "dangerous", "search"],
  arguments: [INDEX_ARGUMENT, optional(word("DD", "delete_documents"))],
  cost: (estimate) => {
    const { argv, keyspace } = estimate;
    estimate.work(10_000);
    if (argv.count === 3 && argv.isWord(2, "DD")) estimate.work(2 * keyspace.size * KEY_NS);
  },
  run: refusing(runDropindex),
};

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
  if (context.featureLevel < LEVEL_0_4) return keys;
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
    if (prefixes.some((prefix) => hasPrefix(buffer, start, end, prefix))) visit(buffer, start, end);
  });
}

function hasPrefix(buffer: Uint8Array, start: number, end: number, prefix: string): boolean {
  if (prefix.length > end - start) return false;
  for (let at = 0; at < prefix.length; at++) {
    if (buffer[start + at] !== prefix.charCodeAt(at)) return false;
  }
  return true;
}
