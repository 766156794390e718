/**
 * Tests `passStrings`, which skips a given number of consecutive length-prefixed strings. The inputs include runs of strings of
 * equal length.
 */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import {
  DIGITS_MARK_MIN,
  DIGITS_MARKED_BYTES,
  passStrings,
  prefixBytes,
  writePrefix,
} from "../../src/keyspace/pages/prefixed.ts";

function plain(length: number): Buffer {
  const bytes = Buffer.alloc(prefixBytes(length) + length);
  writePrefix(bytes, 0, length);
  return bytes;
}

/**
 * Several strings for each encoding of the length prefix. Long strings of different lengths share their first byte, so that byte
 * alone does not give the length.
 */
const STRINGS: readonly Buffer[] = [
  ...[0, 1, 2, 247, 248, 249, 65_535, 65_536, 65_537].map(plain),
  ...Array.from(DIGITS_MARKED_BYTES, (bytes, at) => Buffer.alloc(1 + bytes, DIGITS_MARK_MIN + at)),
];

it("`passStrings` finds where each of several consecutive length-prefixed strings begins, and where the last one ends", async () => {
  const runs = fc.array(fc.tuple(fc.nat(STRINGS.length - 1), fc.nat(4)), { maxLength: 6 });
  await fc.assert(
    fc.property(runs, (drawn) => {
      const strings = drawn.flatMap(([kind, length]) =>
        Array.from({ length }, () => STRINGS[kind]),
      );
      const row = Buffer.concat(strings);
      const offsets = [0];
      for (const { length } of strings) offsets.push(offsets.at(-1)! + length);
      for (const [first, start] of offsets.entries()) {
        const following = offsets.slice(first);
        expect(following.map((_, count) => passStrings(row, start, count))).toEqual(following);
      }
    }),
    { numRuns: scaled(300) },
  );
});
