import { assert, constantFrom, integer, property } from "fast-check";
import { expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { StoredProducts } from "../../../src/engine/vectors/stored-products.ts";

const compiled = new StoredProducts();
const plain = new StoredProducts(true);

/** Pseudo-random bytes from a seed. */
function bytesOf(length: number, seed: number): Uint8Array {
  let state = seed;
  return Uint8Array.from({ length }, () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state >>> 24;
  });
}

function floatsOf(length: number, seed: number): Uint8Array {
  const numbers = Float32Array.from(bytesOf(length, seed), (byte) => (byte - 127.3) / 1000);
  return new Uint8Array(numbers.buffer);
}

it("Dot products with and without WebAssembly are bit-identical", async () => {
  const lengths = constantFrom(1, 3, 7, 8, 15, 16, 17, 31, 33, 40, 384, 1000, 65_536);
  const check = property(
    lengths,
    integer({ min: 0, max: 2000 }),
    integer({ min: 1 }),
    (length, offset, seed) => {
      const found = [compiled, plain].map((products) => {
        products.rows.set(bytesOf(2000, seed + 2));
        products.setQuery(bytesOf(length, seed));
        products.rows.set(bytesOf(length, seed + 1), offset);
        const ofBytes = products.ofBytes(offset, length);
        products.setQuery(floatsOf(length, seed));
        products.rows.set(floatsOf(length, seed + 1), offset);
        return [ofBytes, products.ofFloats(offset, length)];
      });
      expect(found[0]).toEqual(found[1]);
    },
  );
  await assert(check, { numRuns: scaled(150) });
});

it("Dot products match the expected values of small examples", () => {
  for (const products of [compiled, plain]) {
    products.setQuery(Uint8Array.of(1, 0xff, 0x81));
    products.rows.set([9, 2, 3, 0x81, 77], 0);
    expect(products.ofBytes(1, 3)).toBe(2 - 3 + 127 * 127);
    products.setQuery(new Uint8Array(Float32Array.of(0.5, -2).buffer));
    products.rows.set(new Uint8Array(Float32Array.of(4, 0.25).buffer), 3);
    expect(products.ofFloats(3, 2)).toBe(1.5);
  }
});
