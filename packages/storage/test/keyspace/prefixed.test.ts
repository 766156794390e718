/** Strings that lie one behind the other are passed by their number, however many of them are equally long. */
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

/** Of each kind of prefix several: long ones begin with the same byte whatever their length is. */
const STRINGS: readonly Buffer[] = [
  ...[0, 1, 2, 247, 248, 249, 65_535, 65_536, 65_537].map(plain),
  ...Array.from(DIGITS_MARKED_BYTES, (bytes, at) => Buffer.alloc(1 + bytes, DIGITS_MARK_MIN + at)),
];

it("finds where each string of a row begins, and where the last one ends", async () => {
  const runs = fc.array(fc.tuple(fc.nat(STRINGS.length - 1), fc.nat(4)), { maxLength: 6 });
  await fc.assert(
    fc.property(runs, (drawn) => {
      const strings = drawn.flatMap(([kind, length]) =>
        Array.from({ length }, () => STRINGS[kind]),
      );
      const row = Buffer.concat(strings);
      const places = [0];
      for (const { length } of strings) places.push(places.at(-1)! + length);
      for (const [first, start] of places.entries()) {
        const behind = places.slice(first);
        expect(behind.map((_, count) => passStrings(row, start, count))).toEqual(behind);
      }
    }),
    { numRuns: scaled(300) },
  );
});
