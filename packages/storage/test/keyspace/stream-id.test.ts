import { expect, it } from "vitest";
import { StreamId } from "../../src/keyspace/values/stream/stream-id.ts";

const MAX = 2n ** 64n - 1n;
/**
 * Values for either 64-bit half of a stream ID, in ascending order. They lie on both sides of 2^31, 2^32 and 2^63, where comparing
 * 32-bit words could go wrong.
 */
const HALVES = [
  0n,
  1n,
  ...[31n, 32n, 63n].flatMap((bits) => [2n ** bits - 1n, 2n ** bits]),
  MAX - 1n,
  MAX,
];
const IDS = HALVES.flatMap((time) =>
  HALVES.map((number) => {
    const id = new StreamId();
    id.buffer.writeBigUInt64BE(time, 0);
    id.buffer.writeBigUInt64BE(number, 8);
    return { id, number };
  }),
);

it("stream IDs are ordered as unsigned numbers", () => {
  for (const [position, { id }] of IDS.entries()) {
    const orders = IDS.map((other) => Math.sign(id.compare(other.id)));
    expect(orders).toEqual(IDS.map((_, other) => Math.sign(position - other)));
  }
});

it("a stream ID reports whether it is 0-0, and whether it is the last possible ID of its millisecond", () => {
  for (const [position, { id, number }] of IDS.entries()) {
    expect([id.isFirst, id.isLastOfTime]).toEqual([position === 0, number === MAX]);
  }
});

it("a stream ID can be written and read at an unaligned byte offset", () => {
  const words = new DataView(new ArrayBuffer(20));
  for (const { id } of IDS) {
    id.writeWordsTo(words, 3);
    expect([...new Uint8Array(words.buffer)]).toEqual([0, 0, 0, ...id.buffer, 0]);
    expect(new StreamId().toLast().copyWords(words, 3).buffer).toEqual(id.buffer);
  }
});
