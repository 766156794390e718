import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import type { ValueOutput } from "../../rdb/value-output.ts";
import type { Digest } from "../digest.ts";
import { OLDEST_SERVERS } from "../../rdb/file-writer.ts";
import type { ValueTypeSpec } from "../value-type-spec.ts";

const RDB_SET = 2;

export const setType: ValueTypeSpec = {
  name: "set",
  redisType: 2,
  encoding: ({ sets }, ref) => sets.encodingName(ref),
  length: ({ sets }, ref) => sets.open(ref).length,
  sizeInScripts: ({ sets }, ref) => sets.open(ref).length,
  digest: digestSet,
  rdb: { forms: { [RDB_SET]: OLDEST_SERVERS }, dump: writeSet, newExporter: null },
  nouns: ["set", "sets"],
};

function digestSet({ sets }: KeyspaceApi, ref: EntryRef, digest: Digest): void {
  const set = sets.open(ref);
  while (set.next()) digest.add(set.buffer.subarray(set.start, set.end));
}

function writeSet({ sets }: KeyspaceApi, ref: EntryRef, output: ValueOutput): void {
  const set = sets.open(ref);
  output.byte(RDB_SET);
  output.length(set.length);
  while (set.next()) output.string(set.buffer, set.start, set.end);
}
