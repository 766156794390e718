import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import type { ValueOutput } from "../../rdb/value-output.ts";
import { OLDEST_SERVERS } from "../../rdb/file-writer.ts";
import { PLAIN_BYTES, type ValueTypeSpec } from "../value-type-spec.ts";

const RDB_STRING = 0;
/** The longest string that Redis encodes as "embstr". */
const EMBEDDED_BYTES_MAX = 44;

export const stringType: ValueTypeSpec = {
  name: "string",
  redisType: 0,
  encoding: stringEncoding,
  ...PLAIN_BYTES,
  rdb: { forms: { [RDB_STRING]: OLDEST_SERVERS }, dump: writeString, newExporter: null },
  nouns: ["string", "strings"],
};

/**
 * The encoding depends only on the bytes and on whether they were last changed in place, so a restored replica gives
 * the same reply.
 */
function stringEncoding(keyspace: KeyspaceApi, ref: EntryRef): string {
  if (keyspace.isChangedString(ref)) return "raw";
  if (keyspace.isInteger(ref)) return "int";
  return keyspace.valueLength(ref) <= EMBEDDED_BYTES_MAX ? "embstr" : "raw";
}

function writeString(keyspace: KeyspaceApi, ref: EntryRef, output: ValueOutput): void {
  const start = keyspace.valueStart(ref);
  output.byte(RDB_STRING);
  output.string(keyspace.valueBuffer(ref), start, start + keyspace.valueLength(ref));
}
