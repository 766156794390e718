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

test("namespace parts may contain any characters without colliding with another namespace", async () => {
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

test("rejects a key that is not in canonical form", () => {
  expect(readCacheEntryKey("answer:gpt%2D4:::1")).toBeNull();
  expect(readCacheEntryKey("answer:gpt-4:::1")).not.toBeNull();
  expect(readCacheEntryKey("answer:gpt-4::1")).toBeNull();
  expect(readCacheEntryKey("answer:%:::1")).toBeNull();
});

const ANSWER = {
  embedding: Float32Array.of(0.5, -0.25, 0, 0.3, -0.001),
  question: "Wie spät ist es?",
  answer: "Zwölf.",
  partEnds: [3, 7],
  tokens: 12,
  milliseconds: 300,
};

test.each([1, 2])(
  "an entry round-trips, and truncated or extended bytes are rejected: format %i",
  (format) => {
    // Zeros are not packed.
    const answer = format === 2 ? ANSWER : { ...ANSWER, embedding: Float32Array.of(1, 0, 0, 0) };
    const bytes = writeCacheEntry(answer);
    expect(bytes[0]).toBe(format);
    expect(readAnswer(bytes)).toEqual(answer);
    expect(readQuestion(bytes, 100)).toBe(ANSWER.question);
    for (let length = 0; length < bytes.length; length++) {
      expect(readAnswer(bytes.subarray(0, length))).toBeNull();
    }
    expect(readAnswer(Buffer.concat([bytes, Buffer.from("x")]))).toBeNull();
  },
);

test("a packed embedding has the expected bytes", () => {
  const bytes = writeCacheEntry(ANSWER);
  expect([bytes[1], bytes.readUInt32LE(24)]).toEqual([126, 1]);
  const rests = ["000000", "000080", "000000", "9a9919", "6f1283"].join("");
  expect(bytes.toString("hex", 32, 51)).toBe(`${rests}101f0900`);
});

test("an embedding round-trips bit for bit, and is never larger than unpacked", async () => {
  const usual = fc.float({ min: -1, max: 1 }).map((number) => bitsOf(Float32Array.of(number))[0]);
  const near = fc.integer({ min: 0x36000000, max: 0x3fffffff });
  const word = fc.oneof(usual, fc.nat(2 ** 32 - 1), { arbitrary: near, weight: 8 });
  await fc.assert(
    fc.property(fc.array(word, { minLength: 1, maxLength: 70, size: "max" }), (words) => {
      const answer = { ...ANSWER, embedding: new Float32Array(Uint32Array.from(words).buffer) };
      const bytes = writeCacheEntry(answer);
      expect(bitsOf(readAnswer(bytes)!.embedding)).toEqual(words);
      expect(bytes.length).toBeLessThanOrEqual(unpackedBytes(answer.embedding));
    }),
  );
});

test("a packed dimension takes 3.5 bytes, and a zero takes one more", () => {
  const savedBytes = (embedding: Float32Array): number =>
    unpackedBytes(embedding) - writeCacheEntry({ ...ANSWER, embedding }).length;
  const embedding = Float32Array.from({ length: 384 }, (_, place) => Math.cos(place) / 14);
  expect(savedBytes(embedding)).toBe(192);
  expect(savedBytes(embedding.fill(0, 0, 10))).toBe(182);
  expect(savedBytes(embedding.fill(0, 0, 300))).toBe(0);
});

test.each([
  ["more outlier exponents than are stored", 47, 0x1f],
  ["fewer outlier exponents than are stored", 48, 0x11],
  ["an exponent below zero", 1, 8],
])("rejects packed bytes with %s", (_, at, byte) => {
  const bytes = writeCacheEntry(ANSWER);
  bytes[at] = byte;
  expect(readAnswer(bytes)).toBeNull();
});

/** The size of ANSWER with this embedding at four bytes per dimension. */
function unpackedBytes(embedding: Float32Array): number {
  return (
    writeCacheEntry({ ...ANSWER, embedding: new Float32Array(0) }).length + embedding.byteLength
  );
}

function bitsOf(numbers: Float32Array): number[] {
  return [...new Uint32Array(numbers.buffer)];
}
