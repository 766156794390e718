/** Bits found by words are those that are found one by one, wherever in memory a value begins. */
import {
  array,
  assert,
  constantFrom,
  integer,
  nat,
  property,
  record,
  uint8Array,
} from "fast-check";
import { describe, expect, it } from "vitest";
import { readWideBits, writeWideBits } from "../../../src/engine/commands/bitmap/bit-field.ts";
import { combineBits, invertBits } from "../../../src/engine/commands/bitmap/combined-bits.ts";
import { findBit } from "../../../src/engine/commands/bitmap/first-bit.ts";
import { countOnes } from "../../../src/engine/commands/bitmap/ones.ts";

/** Long runs of one byte with others between, so that searches go far. */
const strings = array(record({ byte: constantFrom(0, 0xff, 0x01, 0x80, 0x5a), times: nat(400) }), {
  maxLength: 5,
}).map((runs) => Buffer.concat(runs.map(({ byte, times }) => Buffer.alloc(times, byte))));

/** The string somewhere inside a larger buffer of other bytes. */
const placed = record({ bytes: strings, start: nat(9), filler: constantFrom(0, 0xff) }).map(
  ({ bytes, start, filler }) => {
    const buffer = Buffer.alloc(start + bytes.length + 8, filler);
    bytes.copy(buffer, start);
    return { buffer, start, end: start + bytes.length };
  },
);

function bitsOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(2).padStart(8, "0")).join("");
}

describe("Bits of strings", () => {
  it("are counted", async () => {
    await assert(
      property(placed, ({ buffer, start, end }) => {
        const ones = bitsOf(buffer.subarray(start, end)).replaceAll("0", "").length;
        expect(countOnes(buffer, start, end)).toBe(ones);
      }),
    );
  });

  it("are found between two ends", async () => {
    await assert(
      property(placed, nat(), nat(), nat(1), ({ buffer, start, end }, one, other, bit) => {
        const bits = bitsOf(buffer.subarray(start, end));
        if (bits.length === 0) return;
        const first = Math.min(one % bits.length, other % bits.length);
        const last = Math.max(one % bits.length, other % bits.length);
        const found = bits.slice(0, last + 1).indexOf(String(bit), first);
        expect(findBit(buffer, start, bit, first, last)).toBe(found);
      }),
    );
  });

  it("are combined and inverted", async () => {
    await assert(
      property(strings, placed, constantFrom("and", "or", "xor"), (one, source, operation) => {
        const other = source.buffer.subarray(source.start, source.end);
        const length = Math.max(one.length, other.length);
        const target = Buffer.concat([one, Buffer.alloc(length - one.length)]);
        const expected = Buffer.from(target).map((byte, at) => {
          const theirs = other[at] ?? 0;
          if (operation === "and") return byte & theirs;
          return operation === "or" ? byte | theirs : byte ^ theirs;
        });
        combineBits(target, source, operation);
        expect(target.equals(expected)).toBe(true);
        invertBits(target);
        expect(target.equals(expected.map((byte) => ~byte))).toBe(true);
      }),
    );
  });

  it("are read and written as integers, and no others change", async () => {
    const field = record({ offset: nat(200), width: integer({ min: 1, max: 64 }) });
    await assert(
      property(uint8Array({ minLength: 40, maxLength: 40 }), field, nat(), (bytes, place, seed) => {
        const { offset, width } = place;
        const before = bitsOf(bytes);
        const value = BigInt.asUintN(width, BigInt(seed) * 0x9e3779b97f4a7c15n);
        writeWideBits(bytes, 0, offset, width, value);
        const written = value.toString(2).padStart(width, "0");
        expect(bitsOf(bytes)).toBe(
          before.slice(0, offset) + written + before.slice(offset + width),
        );
        expect(readWideBits(bytes, 0, bytes.length, offset, width)).toBe(value);
      }),
    );
  });
});
