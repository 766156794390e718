import { fc, test } from "../../cluster/replica/fast-check.ts";
import { describe, expect, it } from "vitest";
import {
  BATCH_HEADER_BYTES,
  BatchBuilder,
  BatchKind,
  BatchReader,
  isWholeBatch,
  renumber,
  stamp,
  uuidBytes,
} from "../../../src/engine/state-machine/batch.ts";

const ORIGIN = {
  nodeBytes: uuidBytes("00112233-4455-4677-8899-aabbccddeeff"),
  incarnation: 65_536,
  sequence: 9,
  aclRevision: 7,
};

function batchOf(...records: readonly string[]): Buffer {
  const builder = new BatchBuilder(BatchKind.Commands);
  for (const record of records) builder.add(Buffer.from(record), 0, Buffer.byteLength(record), 0);
  return builder.seal(ORIGIN);
}

function recordsOf(batch: Buffer): string[] {
  const reader = new BatchReader();
  expect(reader.open(batch)).toBe(true);
  const records: string[] = [];
  while (reader.next())
    records.push(reader.buffer.toString("utf8", reader.recordStart, reader.recordEnd));
  return records;
}

describe("a batch of writes", () => {
  it("keeps records of many lengths intact that are copied from one source buffer, even while the batch's buffer grows", () => {
    const source = Buffer.from(Array.from({ length: 300 }, (_, at) => 33 + ((at * 7) % 90)));
    const builder = new BatchBuilder(BatchKind.Commands);
    const expected = Array.from({ length: 2000 }, (_, at) => {
      const [start, end] = [at % 7, (at % 7) + (at % 140)];
      builder.add(source, start, end, 0);
      return source.toString("utf8", start, end);
    });
    expect(recordsOf(builder.seal(ORIGIN))).toEqual(expected);
  });

  it("is read back with its records, its origin node, and the time and random seed that the leader stamped on it", () => {
    const batch = batchOf("one", "", "three");
    stamp(batch, { timeMs: 1_700_000_000_123, seed: 0xdeadbeef });
    const reader = new BatchReader();
    expect(reader.open(batch)).toBe(true);
    expect(recordsOf(batch)).toEqual(["one", "", "three"]);
    expect(Buffer.from(reader.originKey, "latin1")).toEqual(ORIGIN.nodeBytes);
    expect(reader).toMatchObject({
      incarnation: 65_536,
      sequence: 9,
      timeMs: 1_700_000_000_123,
      seed: 0xdeadbeef,
      aclRevision: 7,
    });
  });

  it("occupies exactly the bytes it needs, however large the builder's buffer has grown", () => {
    const builder = new BatchBuilder(BatchKind.Commands);
    const large = Buffer.alloc(300_000, 1);
    builder.add(large, 0, large.length, 0);
    expect(builder.seal(ORIGIN)).toHaveLength(BATCH_HEADER_BYTES + 8 + large.length);
    builder.add(large, 0, 5, 0);
    expect(builder.seal(ORIGIN)).toHaveLength(BATCH_HEADER_BYTES + 8 + 5);
  });

  it("can be given a new sequence number", () => {
    const batch = batchOf("one");
    renumber(batch, { incarnation: 70_000, sequence: 1 });
    const reader = new BatchReader();
    reader.open(batch);
    expect([reader.incarnation, reader.sequence]).toEqual([70_000, 1]);
    expect(recordsOf(batch)).toEqual(["one"]);
  });

  it("is not overwritten by later batches from the same builder, even if it is several megabytes large", () => {
    const builder = new BatchBuilder(BatchKind.Commands);
    const seal = (text: string): Buffer => {
      const bytes = Buffer.from(text);
      builder.add(bytes, 0, bytes.length, 0);
      return builder.seal(ORIGIN);
    };
    const texts = ["a".repeat(6_000_000), "b".repeat(5_000_000), "c", "d".repeat(6_000_000), "e"];
    const batches = texts.map(seal);
    expect(batches.every(isWholeBatch)).toBe(true);
    expect(batches.flatMap(recordsOf)).toEqual(texts);
  });

  it("is refused if it is truncated, has trailing bytes or has another format", () => {
    const batch = batchOf("one", "two");
    expect(isWholeBatch(batch)).toBe(true);
    for (let length = 0; length < batch.length; length++) {
      expect(isWholeBatch(batch.subarray(0, length))).toBe(false);
    }
    expect(isWholeBatch(Buffer.concat([batch, Buffer.of(0)]))).toBe(false);
    const otherFormat = Buffer.from(batch);
    otherFormat[0] = 1;
    expect(isWholeBatch(otherFormat)).toBe(false);
    const expiry = Buffer.from(batch);
    expiry[1] = BatchKind.Expiry;
    expect(isWholeBatch(expiry)).toBe(false);
  });

  it("is never read beyond its end, whatever bytes it contains", async () => {
    await test(
      fc.property(fc.uint8Array({ minLength: BATCH_HEADER_BYTES, maxLength: 200 }), (bytes) => {
        const batch = Buffer.from(bytes);
        batch[0] = 2;
        batch[1] = 1;
        const reader = new BatchReader();
        if (!reader.open(batch)) return;
        while (reader.next()) expect(reader.recordEnd).toBeLessThanOrEqual(batch.length);
        isWholeBatch(batch);
      }),
    );
  });
});
