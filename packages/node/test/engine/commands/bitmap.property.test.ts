/** Checks that bit operations which process whole machine words agree with a bit-by-bit model, at any alignment of the value. */
import { hash } from "node:crypto";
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
import { BLOCK_BYTES, combineBits } from "../../../src/engine/commands/bitmap/combined-bits.ts";
import { findBit } from "../../../src/engine/commands/bitmap/first-bit.ts";
import { KeyspaceClient } from "./keyspace-client.ts";
import { countOnes } from "../../../src/engine/commands/bitmap/ones.ts";

/** Generates long runs of equal bytes, so that bit searches have to scan far. */
const strings = array(record({ byte: constantFrom(0, 0xff, 0x01, 0x80, 0x5a), times: nat(400) }), {
  maxLength: 5,
}).map((runs) => Buffer.concat(runs.map(({ byte, times }) => Buffer.alloc(times, byte))));

/** Embeds a generated string at an offset in a larger buffer, so that alignment errors and reads beyond its ends are noticed. */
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

describe("The bits of a string", () => {
  it("are counted correctly in long runs of equal bytes", async () => {
    await assert(
      property(placed, ({ buffer, start, end }) => {
        const ones = bitsOf(buffer.subarray(start, end)).replaceAll("0", "").length;
        expect(countOnes(buffer, start, end)).toBe(ones);
      }),
    );
  });

  it("are searched correctly for the first 0 or 1 within a range", async () => {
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

  it("are combined correctly by every BITOP operation, even if the strings span several blocks", async () => {
    const models = {
      and: (bits: number[]) => bits.every(Boolean),
      or: (bits: number[]) => bits.some(Boolean),
      xor: (bits: number[]) => bits.filter(Boolean).length % 2 === 1,
      not: ([first]: number[]) => !first,
      one: (bits: number[]) => bits.filter(Boolean).length === 1,
      diff: ([first, ...others]: number[]) => first > 0 && !others.some(Boolean),
      diff1: ([first, ...others]: number[]) => !first && others.some(Boolean),
      andor: ([first, ...others]: number[]) => first > 0 && others.some(Boolean),
    };
    const source = record({ start: nat(9), blocks: nat(2), more: nat(40), seed: nat() }).map(
      ({ start, blocks, more, seed }) => {
        const end = start + blocks * BLOCK_BYTES + more;
        const buffer = hash("shake128", `${seed}`, {
          outputEncoding: "buffer",
          outputLength: end + 8,
        });
        return { buffer, start, end };
      },
    );
    const operations = constantFrom(...(Object.keys(models) as (keyof typeof models)[]));
    await assert(
      property(array(source, { minLength: 1, maxLength: 4 }), operations, (all, operation) => {
        const sources = operation === "not" ? all.slice(0, 1) : all;
        const values = sources.map(({ buffer, start, end }) => buffer.subarray(start, end));
        const target = Buffer.alloc(Math.max(...values.map(({ length }) => length)), 0x5a);
        const table = Array.from({ length: 16 }, (_, row) =>
          models[operation](values.map((_value, at) => (row >> at) & 1)),
        );
        const expected = Buffer.alloc(target.length);
        for (let bit = 0; bit < target.length * 8; bit++) {
          let row = 0;
          for (let at = 0; at < values.length; at++)
            row |= (((values[at][bit >> 3] ?? 0) >> (bit & 7)) & 1) << at;
          expected[bit >> 3] |= Number(table[row]) << (bit & 7);
        }
        combineBits(sources, operation, target.length, () => ({ buffer: target, start: 0 }));
        expect(target.equals(expected)).toBe(true);
      }),
    );
  });

  it("are counted correctly in random bytes", async () => {
    await assert(
      property(uint8Array({ minLength: 256, maxLength: 600 }), nat(3), (bytes, start) => {
        const ones = bitsOf(bytes.subarray(start)).replaceAll("0", "").length;
        expect(countOnes(bytes, start, bytes.length)).toBe(ones);
      }),
    );
  });

  it("are read and written as integers without changing other bits", async () => {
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

it.each([100, BLOCK_BYTES - 100, BLOCK_BYTES, 3 * BLOCK_BYTES + 5])(
  "BITOP gives the right result if its destination is also one of its sources, with a length of %i bytes",
  (length) => {
    const client = new KeyspaceClient();
    client.send(["SET", "b", Buffer.alloc(3 * BLOCK_BYTES + 5, "  \0")]);
    const own = Buffer.alloc(length, "abcde");
    client.send(["SET", "a", own]);
    client.ask("BITOP XOR c a b");
    client.ask("BITOP XOR a b a");
    const expected = Buffer.alloc(3 * BLOCK_BYTES + 5, "  \0").map((byte, at) => byte ^ own[at]);
    const text = Buffer.from(expected).toString("latin1");
    expect(client.ask("MGET a c")).toEqual([text, text]);
  },
);
