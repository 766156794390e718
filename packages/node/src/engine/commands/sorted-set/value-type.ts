import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import type { ValueOutput } from "../../rdb/value-output.ts";
import { shortDecimal } from "../../resp/double.ts";
import type { Digest } from "../digest.ts";
import { OLDEST_SERVERS } from "../../rdb/file-writer.ts";
import type { ValueTypeSpec } from "../value-type-spec.ts";

const RDB_SORTED_SET = 5;

export const sortedSetType: ValueTypeSpec = {
  name: "zset",
  redisType: 3,
  encoding: ({ sortedSets }, ref) => sortedSets.encodingName(ref),
  length: ({ sortedSets }, ref) => sortedSets.length(ref),
  sizeInScripts: ({ sortedSets }, ref) => sortedSets.length(ref),
  digest: digestSortedSet,
  rdb: { forms: { [RDB_SORTED_SET]: OLDEST_SERVERS }, dump: writeSortedSet, newExporter: null },
  nouns: ["sorted set", "sorted sets"],
};

function digestSortedSet({ sortedSets }: KeyspaceApi, ref: EntryRef, digest: Digest): void {
  const members = sortedSets.walk(ref, 0, sortedSets.length(ref), false);
  while (members.next()) {
    const pair = digest.part();
    pair.append(members.buffer.subarray(members.start, members.end));
    pair.append(shortDecimal(members.score));
    digest.add(pair.bytes);
  }
}

function writeSortedSet({ sortedSets }: KeyspaceApi, ref: EntryRef, output: ValueOutput): void {
  const length = sortedSets.length(ref);
  const members = sortedSets.walk(ref, 0, length, false);
  output.byte(RDB_SORTED_SET);
  output.length(length);
  while (members.next()) {
    output.string(members.buffer, members.start, members.end);
    output.double(members.score);
  }
}
