import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  cacheEntryKey,
  namespacePrefix,
  readCacheEntryKey,
} from "../../../src/search/semantic-cache/cache-namespace.ts";
import {
  readAnswer,
  readQuestion,
  writeCacheEntry,
} from "../../../src/search/semantic-cache/entry-record.ts";

const name = fc.string({ unit: "grapheme" });
const place = fc.record({ model: name, scope: name, conversation: name });

test("the key of a cache entry keeps namespaces apart, whatever characters the model, scope and conversation contain", async () => {
  await fc.assert(
    fc.property(place, name, place, name, (one, oneId, other, otherId) => {
      const key = cacheEntryKey(one, oneId);
      expect(readCacheEntryKey(key)).toEqual({ place: one, id: oneId });
      expect(key).not.toMatch(/[*?[\]\\\s]/);
      const isSame = JSON.stringify(one) === JSON.stringify(other);
      expect(cacheEntryKey(other, otherId).startsWith(namespacePrefix(one))).toBe(isSame);
    }),
  );
});

test("readCacheEntryKey rejects a key that is not in canonical form", () => {
  expect(readCacheEntryKey("answer:gpt%2D4:::1")).toBeNull();
  expect(readCacheEntryKey("answer:gpt-4:::1")).not.toBeNull();
  expect(readCacheEntryKey("answer:gpt-4::1")).toBeNull();
  expect(readCacheEntryKey("answer:%:::1")).toBeNull();
});

const ENTRY = {
  embedding: Float32Array.of(0.5, -0.25, 0, 0.3, -0.001),
  question: "Wie spät ist es?",
  answer: "Zwölf.",
  partEnds: [3, 7],
  tokens: 12,
  milliseconds: 300,
};

test.each([1, 2])(
  "an entry in format %i round-trips, and is rejected if its bytes are truncated or extended",
  (format) => {
    // Format 2 packs the embedding, and format 1 does not. An embedding that is mostly zeros would not get smaller, so it is
    // written in format 1.
    const entry = format === 2 ? ENTRY : { ...ENTRY, embedding: Float32Array.of(1, 0, 0, 0) };
    const bytes = writeCacheEntry(entry);
    expect(bytes[0]).toBe(format);
    expect(readAnswer(bytes)).toEqual(entry);
    expect(readQuestion(bytes, 100)).toBe(ENTRY.question);
    for (let length = 0; length < bytes.length; length++) {
      expect(readAnswer(bytes.subarray(0, length))).toBeNull();
    }
    expect(readAnswer(Buffer.concat([bytes, Buffer.from("x")]))).toBeNull();
  },
);

test("a packed embedding has the expected bytes", () => {
  const bytes = writeCacheEntry(ENTRY);
  expect([bytes[1], bytes.readUInt32LE(24)]).toEqual([126, 1]);
  const rests = ["000000", "000080", "000000", "9a9919", "6f1283"].join("");
  expect(bytes.toString("hex", 32, 51)).toBe(`${rests}101f0900`);
});

test("an embedding round-trips bit for bit, and its encoding is never larger than the unpacked form", async () => {
  const usual = fc.float({ min: -1, max: 1 }).map((number) => bitsOf(Float32Array.of(number))[0]);
  const near = fc.integer({ min: 0x36000000, max: 0x3fffffff });
  const word = fc.oneof(usual, fc.nat(2 ** 32 - 1), { arbitrary: near, weight: 8 });
  await fc.assert(
    fc.property(fc.array(word, { minLength: 1, maxLength: 70, size: "max" }), (words) => {
      const entry = { ...ENTRY, embedding: new Float32Array(Uint32Array.from(words).buffer) };
      const bytes = writeCacheEntry(entry);
      expect(bitsOf(readAnswer(bytes)!.embedding)).toEqual(words);
      expect(bytes.length).toBeLessThanOrEqual(unpackedBytes(entry.embedding));
    }),
  );
});

test("a packed embedding takes 3.5 bytes per dimension plus one byte for each zero, and is stored unpacked if that is smaller", () => {
  const savedBytes = (embedding: Float32Array): number =>
    unpackedBytes(embedding) - writeCacheEntry({ ...ENTRY, embedding }).length;
  const embedding = Float32Array.from({ length: 384 }, (_, place) => Math.cos(place) / 14);
  expect(savedBytes(embedding)).toBe(192);
  expect(savedBytes(embedding.fill(0, 0, 10))).toBe(182);
  expect(savedBytes(embedding.fill(0, 0, 300))).toBe(0);
});

test.each([
  ["more outlier exponents than are stored", 47, 0x1f],
  ["fewer outlier exponents than are stored", 48, 0x11],
  ["an exponent below zero", 1, 8],
])("decoding rejects a packed embedding with %s", (_, at, byte) => {
  const bytes = writeCacheEntry(ENTRY);
  bytes[at] = byte;
  expect(readAnswer(bytes)).toBeNull();
});

/** Returns the encoded size of the sample entry with this embedding stored unpacked, at four bytes per dimension. */
function unpackedBytes(embedding: Float32Array): number {
  return (
    writeCacheEntry({ ...ENTRY, embedding: new Float32Array(0) }).length + embedding.byteLength
  );
}

function bitsOf(numbers: Float32Array): number[] {
  return [...new Uint32Array(numbers.buffer)];
}
