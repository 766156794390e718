import { expect, it } from "vitest";
import { restorableValue } from "../../../src/engine/rdb/restorable-value.ts";
import { contentsOf } from "../../../src/engine/rdb/value-contents.ts";

/** What DUMP of Redis 8.6.2 has answered: an entry, a group, and a consumer who has not acknowledged it. */
const STREAM = Buffer.from(
  "1a011000000000000000010000000000000001c3212610260000000f000201000101018161020001400a400c00042009000180090101ff" +
    "02020101010000020101720101010100000000000000010000000000000001d91c62a7a20100000101036f6e65d91c62a7a2010000" +
    "d91c62a7a2010000010000000000000001000000000000000140644064000000",
  "hex",
);
/** How long a producer's entries are known, how many, producers and two counts: what 8.6 has behind the groups. */
const PRODUCERS_BYTES = 7;

/** The same as 8.8 writes it, with so many entries that were given back. */
function ofRedis88(given: number): Buffer {
  const end = STREAM.length - PRODUCERS_BYTES;
  const back = Buffer.concat([Buffer.of(given), Buffer.alloc(16 * given)]);
  return Buffer.concat([Buffer.of(27), STREAM.subarray(1, end), back, STREAM.subarray(end)]);
}

it("A stream of Redis 8.6 or 8.8 is one of 7.2, but for what only those know", () => {
  const older = restorableValue(STREAM)!;
  expect(older).toEqual(Buffer.concat([Buffer.of(21), STREAM.subarray(1, -PRODUCERS_BYTES)]));
  expect(contentsOf(older)).toHaveLength(8);
  expect(restorableValue(ofRedis88(0))).toEqual(older);
  expect(restorableValue(ofRedis88(1))).toBeNull();
});

it("Values that every version has written stay as they are, and unknown ones are none", () => {
  const list = Buffer.from([1, 1, 1, 0x61]);
  expect(restorableValue(list)).toBe(list);
  expect(restorableValue(Buffer.from([28, 0]))).toBeNull();
});
