import { expect, test } from "vitest";
import { NEAR } from "../../../src/search/worker/limits.ts";
import { NearVectors } from "../../../src/search/worker/near-vectors.ts";

const VECTOR = Float32Array.of(1, 0);

test("NearVectors keeps at most spacesMax small vector spaces in the main thread, and reuses a freed slot", () => {
  const near = new NearVectors(1000);
  for (let space = 0; space < NEAR.spacesMax; space++) {
    expect(near.takes(space)).toBe(true);
    expect(near.add(space, 1, VECTOR)).toBeNull();
  }
  const late = 1_000_000;
  expect(near.takes(late)).toBe(false);
  expect(near.takes(5)).toBe(true);
  near.drop(5);
  // The refused space does not get the freed slot, because its vectors have already gone to the worker.
  expect(near.keeps(late)).toBe(false);
  expect(near.takes(late + 1)).toBe(true);
  near.takeBack(late);
  expect(near.keeps(late)).toBe(true);
});

test("NearVectors hands a vector space over to the worker when the spaces in the main thread exceed their memory limit", () => {
  const near = new NearVectors(Infinity);
  const long = new Float32Array(4096).fill(1);
  let number = 0;
  while (near.usedBytes <= NEAR.bytesMax / 2) near.add(1, ++number, long);
  let rows = null;
  while (rows === null) rows = near.add(2, ++number, long);
  expect(rows.space).toBe(2);
  expect(near.keeps(2)).toBe(false);
  expect(near.keeps(1)).toBe(true);
});
