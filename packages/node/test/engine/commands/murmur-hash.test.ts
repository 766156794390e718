import { expect, it } from "vitest";
import { murmurHash2, MurmurHash64 } from "../../../src/engine/commands/algorithms/murmur-hash.ts";

/** Entry n is RedisBloom's hash of the first n bytes of the sequence 0, 37, 74 and so on, modulo 256. */
const HASHES = [
  "0000000000000000",
  "5825f5f3bd962979",
  "fce4b24e84cc521b",
  "0b7a77597d5318d7",
  "eebf5cd927142ace",
  "56f25b3e60942526",
  "38b5d88a56c0bd13",
  "b4fdd1625e45f654",
  "732b8fbb28a06e1b",
  "e3695200d1865a01",
  "c6908059faf3762e",
  "27dfae7c1efe02eb",
  "46874e3fef014ba1",
  "6df048e59430ced5",
  "e35e974299429660",
  "bc9f16e650a6111b",
  "ad39d486ca323b18",
];

it("the 64-bit MurmurHash matches RedisBloom's for every input length from 0 to 16 bytes", () => {
  const bytes = Buffer.from([99, ...HASHES.map((_, index) => index * 37)]);
  const hash = new MurmurHash64();
  for (const [length, expected] of HASHES.entries()) {
    hash.take(bytes, 1, 1 + length, 0);
    const halves = [hash.high, hash.low].map((half) => (half >>> 0).toString(16).padStart(8, "0"));
    expect(halves.join("")).toBe(expected);
  }
});

/** A reference implementation of MurmurHash2 that follows its author's description, using BigInt arithmetic. */
function slowHash(bytes: Buffer, seed: number): number {
  const word = 0xffffffffn;
  const factor = 0x5bd1e995n;
  const times = (value: bigint): bigint => (value * factor) & word;
  let hash = BigInt(seed ^ bytes.length) & word;
  let at = 0;
  for (; at + 4 <= bytes.length; at += 4) {
    let part = times(BigInt(bytes.readUInt32LE(at)));
    part = times(part ^ (part >> 24n));
    hash = times(hash) ^ part;
  }
  if (at < bytes.length) {
    hash = times(hash ^ BigInt(bytes.readUIntLE(at, bytes.length - at)));
  }
  hash = times(hash ^ (hash >> 13n));
  return Number(hash ^ (hash >> 15n));
}

it("the 32-bit MurmurHash matches the reference implementation", () => {
  const bytes = Buffer.from("a few bytes, some of them \xff\xfe", "latin1");
  for (let length = 0; length <= bytes.length; length++) {
    for (const seed of [0, 1, 1919, 0xffffffff]) {
      expect(murmurHash2(bytes, 0, length, seed)).toBe(slowHash(bytes.subarray(0, length), seed));
    }
  }
});
