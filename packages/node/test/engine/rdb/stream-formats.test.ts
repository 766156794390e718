import { expect, it } from "vitest";
import { contentsOf } from "../../../src/engine/rdb/value-contents.ts";

/** A DUMP payload from Redis 8.6.2: a stream with two entries, a consumer group, and a consumer with one pending entry. */
const STREAM = Buffer.from(
  "1a011000000000000000010000000000000001c3212610260000000f000201000101018161020001400a400c00042009000180090101ff" +
    "02020101010000020101720101010100000000000000010000000000000001d91c62a7a20100000101036f6e65d91c62a7a2010000" +
    "d91c62a7a2010000010000000000000001000000000000000140644064000000",
  "hex",
);
/** The length of the idempotency state (for XADD IDMP), which follows the consumer groups at the end of the payload. */
const PRODUCERS_BYTES = 7;

it("the RDB reader gets the same contents from the stream formats of Redis 7.2, 8.6 and 8.8", () => {
  const groups = STREAM.subarray(1, -PRODUCERS_BYTES);
  const producers = STREAM.subarray(-PRODUCERS_BYTES);
  const expected = contentsOf(Buffer.concat([Buffer.of(21), groups]));
  expect(expected).toHaveLength(8);
  expect(contentsOf(STREAM)).toEqual(expected);
  expect(contentsOf(Buffer.concat([Buffer.of(27), groups, Buffer.of(0), producers]))).toEqual(
    expected,
  );
});

it("the RDB reader rejects a stream whose idempotency state is truncated", () => {
  expect(contentsOf(STREAM.subarray(0, -1))).toBeNull();
});
