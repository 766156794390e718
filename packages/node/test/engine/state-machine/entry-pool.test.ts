import { beforeEach, expect, test } from "vitest";
import { BatchBuilder, BatchKind, NO_ORIGIN } from "../../../src/engine/state-machine/batch.ts";
import { conditionalWrite } from "../../../src/engine/state-machine/transaction-record.ts";
import {
  EntryPool,
  OVERSIZE_FACTOR_MAX,
  POOLED_BYTES_MAX,
  POOLED_BYTES_MIN,
} from "../../../src/engine/state-machine/entry-pool.ts";

let pool: EntryPool;

beforeEach(() => {
  pool = new EntryPool();
  pool.spareBytesMax = Infinity;
});

const command = (bytes = POOLED_BYTES_MIN): Buffer => Buffer.alloc(bytes, "*");

function adopted(records: readonly Buffer[], kind: BatchKind = BatchKind.Commands): Buffer {
  const builder = new BatchBuilder(kind, pool);
  for (const record of records) builder.add(record, 0, record.length, 0);
  const batch = builder.seal(NO_ORIGIN);
  pool.adopt(batch);
  return batch;
}

test("the pool of log entry buffers reuses a buffer only after its last reference is released", () => {
  const batch = adopted([command()]);
  expect(pool.retain(batch)).toBe(true);
  pool.release(batch);
  expect(pool.take(batch.length).buffer === batch.buffer).toBe(false);
  pool.release(batch);
  expect(pool.take(batch.length).buffer).toBe(batch.buffer);
});

test("the pool does not reuse a buffer that was taken from it but never registered with `adopt`", () => {
  const bytes = pool.take(POOLED_BYTES_MIN);
  expect(pool.retain(bytes)).toBe(false);
  pool.release(bytes);
  expect(pool.spareBytes).toBe(0);
});

test("the pool keeps a batch only if it holds a single plain command and its size is within the limits", () => {
  const condition = { keys: [], wasThere: false, changes: 0, before: [] };
  const others = [
    adopted([command(POOLED_BYTES_MIN - 73)]),
    adopted([command(POOLED_BYTES_MAX)]),
    adopted([command(), command(10)]),
    adopted([command()], BatchKind.Expiry),
    adopted([Buffer.alloc(POOLED_BYTES_MIN)]),
    adopted([conditionalWrite(command(), condition, 0)]),
  ];
  expect(others.filter((batch) => pool.isPooled(batch))).toHaveLength(0);
  expect(pool.isPooled(adopted([command(POOLED_BYTES_MAX - 72)]))).toBe(true);
});

test("the pool reuses a free buffer only for a request of about that buffer's size", () => {
  const batch = adopted([command(10 * POOLED_BYTES_MIN - 72)]);
  pool.release(batch);
  const lengthMin = batch.length / OVERSIZE_FACTOR_MAX;
  expect(pool.take(batch.length + 1).buffer === batch.buffer).toBe(false);
  expect(pool.take(lengthMin - 4096).buffer === batch.buffer).toBe(false);
  expect(pool.take(lengthMin).buffer).toBe(batch.buffer);
});

test("the pool drops its oldest free buffers when it exceeds its limit, and after clear() it does not take back buffers that were in use", () => {
  const [first, second, third] = [1, 2, 3].map(() => adopted([command()]));
  pool.spareBytesMax = first.buffer.byteLength;
  pool.release(first);
  pool.release(second);
  expect(pool.spareBytes).toBe(pool.spareBytesMax);
  expect(pool.take(second.length).buffer).toBe(second.buffer);
  pool.clear();
  pool.release(third);
  expect(pool.spareBytes).toBe(0);
});
