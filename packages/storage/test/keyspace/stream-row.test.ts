/** Checks that the reader of a block of stream entries skips exactly the right entries, although it does not decode them. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import { RowWriter } from "../../src/keyspace/values/stream/row-writer.ts";
import { STREAM_ID_BYTES, StreamId } from "../../src/keyspace/values/stream/stream-id.ts";
import { RowReader } from "../../src/keyspace/values/stream/stream-row.ts";

/** Values for either half of a stream ID, near the sizes at which its encoding needs one more byte. */
const half = fc
  .tuple(fc.constantFrom(0n, 0xfen, 0xfffen, 0x1_0000_00fen, 2n ** 64n - 4n), fc.bigInt(0n, 3n))
  .map(([base, more]) => base + more);
const anyId = fc.tuple(half, half).map(([time, number]) => {
  const id = new StreamId();
  id.buffer.writeBigUInt64BE(time, 0);
  id.buffer.writeBigUInt64BE(number, 8);
  return id;
});
const anyEntry = fc.record({
  id: anyId,
  kind: fc.constantFrom("shared", "own", "deleted"),
  value: fc.constantFrom("", "v", "123456789", "x".repeat(300)),
});
type Entry = typeof anyEntry extends fc.Arbitrary<infer Made> ? Made : never;

/**
 * A block of stream entries. Most generated blocks are sorted by ID, but some are not, because XSETID can leave entries out of
 * order.
 */
const anyRow = fc
  .tuple(fc.array(anyEntry, { minLength: 1, maxLength: 12 }), fc.nat(3))
  .map(([entries, dice]) =>
    dice === 0 ? entries : entries.toSorted((one, other) => one.id.compare(other.id)),
  );

function opened(entries: readonly Entry[]): RowReader {
  const first = entries[0].id;
  const fieldAnd = (value: string) => ({
    buffer: Buffer.from(`f${value}`),
    starts: [0, 1],
    ends: [1, 1 + value.length],
  });
  const writer = new RowWriter();
  writer.addFields(fieldAnd(""), 0, 2);
  for (const { id, kind, value } of entries) {
    const content = { source: fieldAnd(value), from: 0, to: 2, hasOwnFields: kind === "own" };
    if (kind === "deleted") writer.addDeleted(first, id);
    else writer.addEntry(first, id, content);
  }
  const bytes = Buffer.concat([first.buffer, writer.buffer.subarray(0, writer.end)]);
  const reader = new RowReader();
  reader.open(bytes, 0, STREAM_ID_BYTES, bytes.length);
  return reader;
}

function rest(reader: RowReader): string[] {
  const ids: string[] = [];
  while (reader.next()) ids.push(reader.id.buffer.toString("hex"));
  return ids;
}

function from(entries: readonly Entry[], stays: (entry: Entry) => boolean): string[] {
  const position = entries.findIndex(stays);
  return position < 0 ? [] : entries.slice(position).map(({ id }) => id.buffer.toString("hex"));
}

describe("The reader of a row (a block of stream entries)", () => {
  it("skips exactly the entries that precede a given ID", async () => {
    const property = fc.property(anyRow, anyId, (entries, id) => {
      const reader = opened(entries);
      reader.passBefore(id);
      expect(rest(reader)).toEqual(from(entries, (entry) => entry.id.compare(id) >= 0));
    });
    await fc.assert(property, { numRuns: scaled(2000) });
  });

  it("skips exactly the deleted entries at the start of the row", async () => {
    const property = fc.property(anyRow, (entries) => {
      const reader = opened(entries);
      reader.passDeleted();
      expect(rest(reader)).toEqual(from(entries, ({ kind }) => kind !== "deleted"));
    });
    await fc.assert(property);
  });
});
