import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import type { ValueOutput } from "../../rdb/value-output.ts";
import type { Digest } from "../digest.ts";
import { OLDEST_SERVERS } from "../../rdb/file-writer.ts";
import type { ValueTypeSpec } from "../value-type-spec.ts";

const RDB_LIST = 1;

export const listType: ValueTypeSpec = {
  name: "list",
  redisType: 1,
  encoding: () => "quicklist",
  length: ({ lists }, ref) => lists.length(ref),
  sizeInScripts: ({ lists }, ref) => lists.length(ref),
  digest: digestList,
  rdb: { forms: { [RDB_LIST]: OLDEST_SERVERS }, dump: writeList, newExporter: null },
  nouns: ["list", "lists"],
};

function digestList({ lists }: KeyspaceApi, ref: EntryRef, digest: Digest): void {
  lists.read(ref, 0, lists.length(ref), {
    bulkRange: (buffer, start, end) => digest.append(buffer.subarray(start, end)),
  });
}

function writeList({ lists }: KeyspaceApi, ref: EntryRef, output: ValueOutput): void {
  const length = lists.length(ref);
  output.byte(RDB_LIST);
  output.length(length);
  lists.read(ref, 0, length, {
    bulkRange: (buffer, start, end) => output.string(buffer, start, end),
  });
}
