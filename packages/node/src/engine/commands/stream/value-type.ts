import { StreamId, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import type { Digest } from "../digest.ts";
import type { ValueTypeSpec } from "../value-type-spec.ts";
import { STREAM_FORMS, writeStream } from "./dumped-stream.ts";

export const streamType: ValueTypeSpec = {
  name: "stream",
  redisType: 6,
  encoding: () => "stream",
  length: ({ streams }, ref) => {
    streams.open(ref);
    return streams.head.length;
  },
  sizeInScripts: () => 0,
  digest: digestStream,
  rdb: { forms: STREAM_FORMS, dump: writeStream, newExporter: null },
  nouns: ["stream", "streams"],
};

function digestStream({ streams }: KeyspaceApi, ref: EntryRef, digest: Digest): void {
  streams.open(ref);
  const { head, range } = streams;
  range.openForwards(new StreamId());
  for (let left = head.length; left > 0; left--) {
    range.next();
    const { entry } = range;
    const [time, sequence] = [0, 8].map((at) => entry.id.buffer.readBigUInt64BE(at));
    digest.append(`${time}.${sequence}`);
    for (let field = 0; field < entry.fieldCount; field++) {
      entry.nextField();
      digest.append(entry.buffer.subarray(entry.fieldStart, entry.fieldEnd));
      digest.append(entry.valueBuffer.subarray(entry.valueStart, entry.valueEnd));
    }
  }
}
