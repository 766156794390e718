import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  Deferred,
  DeferredQueue,
  WritesInFlight,
} from "../../../src/server/redis/dispatch/pipeline-queues.ts";
import {
  InputBuffer,
  SPARE_BUFFERS_MAX,
  SPARE_BYTES_MAX,
} from "../../../src/server/redis/sockets/client-reader.ts";
import { QueuedWork, CommandCounts } from "../../../src/server/monitoring/statistics.ts";
import { echo, ping } from "../../../src/server/commands/connection/basic-commands.ts";

describe("the input buffer", () => {
  it("returns its bytes in order, however it is filled and consumed", async () => {
    const step = fc.record({
      add: fc.uint8Array({ maxLength: 900 }),
      take: fc.nat({ max: 900 }),
      expected: fc.nat({ max: 100_000 }),
    });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
        const buffer = new InputBuffer();
        let model = Buffer.alloc(0);
        for (const { add, take, expected } of steps) {
          const range = { from: 0, to: add.length };
          buffer.append(Buffer.from(add), range, expected);
          model = Buffer.concat([model, add]);
          expect(buffer.bytes.subarray(buffer.start, buffer.end).equals(model)).toBe(true);
          const taken = Math.min(take, model.length);
          buffer.consumeTo(buffer.start + taken);
          model = model.subarray(taken);
          expect(buffer.length).toBe(model.length);
        }
      }),
    );
  });

  it.each<[string, (length: number) => number, number]>([
    ["one long argument", () => 1_000_000, 0],
    ["many arguments", (length) => length + 10, 0],
    ["a pipeline that is not being consumed", () => 0, 0],
    ["a pipeline that is consumed more slowly than it arrives", () => 0, 500],
  ])(
    "copies each byte only a few times while it grows to hold %s",
    (_what, expectedBehind, takenBytes) => {
      // Other tests may have left large buffers in this process's reuse pool. Adding small buffers displaces them.
      const small = Array.from({ length: SPARE_BUFFERS_MAX }, () => new InputBuffer());
      for (const each of small) each.append(Buffer.alloc(40_000), { from: 0, to: 40_000 }, 0);
      for (const each of small) each.consumeTo(each.end);
      const buffer = new InputBuffer();
      const piece = Buffer.alloc(1000);
      let copiedBytes = 0;
      for (let count = 0; count < 1000; count++) {
        const { bytes, start, length } = buffer;
        buffer.append(piece, { from: 0, to: piece.length }, expectedBehind(length));
        if (buffer.bytes !== bytes || buffer.start !== start) copiedBytes += length;
        buffer.consumeTo(buffer.start + takenBytes);
      }
      expect(copiedBytes).toBeLessThan(3_000_000);
      expect(buffer.capacityBytes).toBeLessThanOrEqual(1.5 * buffer.length);
    },
  );

  it("holds no memory when it is empty", () => {
    const buffer = new InputBuffer();
    buffer.append(Buffer.alloc(100_000), { from: 0, to: 100_000 }, 0);
    buffer.consumeTo(buffer.end);
    expect(buffer.capacityBytes).toBe(0);
  });

  it("lets one other client reuse a large buffer that was fully consumed, if its size fits", () => {
    const filled = (length: number): InputBuffer => {
      const buffer = new InputBuffer();
      buffer.append(Buffer.alloc(length), { from: 0, to: length }, 0);
      return buffer;
    };
    const isReused = (length: number, nextLength: number): boolean => {
      const first = filled(length);
      const { bytes } = first;
      first.consumeTo(first.end);
      const next = filled(nextLength);
      expect(filled(nextLength).bytes === next.bytes).toBe(false);
      return next.bytes === bytes;
    };
    expect(isReused(100_000, 50_000)).toBe(true);
    expect(isReused(100_000, 49_999)).toBe(false);
    expect(isReused(100_000, 100_001)).toBe(false);
    expect(isReused(SPARE_BYTES_MAX, SPARE_BYTES_MAX)).toBe(true);
    expect(isReused(SPARE_BYTES_MAX + 1, SPARE_BYTES_MAX + 1)).toBe(false);
  });

  it("keeps only SPARE_BUFFERS_MAX large buffers for reuse, and gives them only to requests that have already sent many bytes", () => {
    const begun = (length: number): InputBuffer => {
      const buffer = new InputBuffer();
      buffer.append(Buffer.alloc(length), { from: 0, to: length }, 700_000);
      return buffer;
    };
    const several = (length: number): InputBuffer[] =>
      Array.from({ length: SPARE_BUFFERS_MAX + 1 }, () => begun(length));
    for (const buffer of several(700_000)) buffer.consumeTo(buffer.end);
    expect(begun(100).capacityBytes).toBeLessThanOrEqual(32 * 1024);
    const whole = several(40_000).filter(({ capacityBytes }) => capacityBytes >= 700_000);
    expect(whole.length).toBe(SPARE_BUFFERS_MAX);
  });

  it("does not allocate memory for bytes that a request announces but has not sent", () => {
    const buffer = new InputBuffer();
    buffer.append(
      Buffer.from("*2\r\n$4\r\nECHO\r\n$60000000\r\nx"),
      { from: 0, to: 27 },
      60_000_027,
    );
    expect(buffer.capacityBytes).toBeLessThanOrEqual(32 * 1024);
  });
});

describe("the queue of deferred commands", () => {
  it("returns commands and errors in order, each with the pending write that it follows", async () => {
    const push = fc.record({
      text: fc.string({ maxLength: 40 }),
      isError: fc.boolean(),
      shifts: fc.nat({ max: 3 }),
    });
    await fc.assert(
      fc.property(fc.array(push, { maxLength: 60 }), (pushes) => {
        const queue = new DeferredQueue();
        const model: { text: string; isError: boolean; after: number }[] = [];
        pushes.forEach(({ text, isError, shifts }, after) => {
          const bytes = Buffer.from(text, "latin1");
          if (isError) queue.pushText(after, text, Deferred.Error);
          else queue.push(after, bytes, { start: 0, end: bytes.length }, Deferred.Command);
          model.push({ text: bytes.toString("latin1"), isError, after });
          for (let shift = 0; shift < shifts && model.length > 0; shift++) {
            const expected = model.shift()!;
            expect(queue.headAfterWrite).toBe(expected.after);
            expect(queue.headKind === Deferred.Error).toBe(expected.isError);
            expect(queue.bytes.toString("latin1", queue.headStart, queue.headEnd)).toBe(
              expected.text,
            );
            queue.shift();
          }
          expect(queue.length).toBe(model.length);
        });
      }),
    );
  });

  it("releases memory when a long queue is drained", () => {
    const queue = new DeferredQueue();
    const bytes = Buffer.alloc(1000);
    for (let number = 0; number < 5000; number++)
      queue.push(1, bytes, { start: 0, end: 1000 }, Deferred.Command);
    expect(queue.usedBytes).toBe(5_000_000);
    for (let number = 0; number < 5000; number++) queue.shift();
    expect(queue.length).toBe(0);
    expect(queue.usedBytes).toBe(0);
    expect(queue.bytes.length).toBe(0);
  });
});

describe("the queue of writes in flight", () => {
  it("throws if a write completes although none is pending", () => {
    expect(() => new WritesInFlight(new QueuedWork(Infinity)).end()).toThrow("invariant");
  });

  it("completes the oldest write first", () => {
    const writes = new WritesInFlight(new QueuedWork(Infinity));
    writes.add(ping, 10);
    writes.add(echo, 20);
    expect(writes.oldest).toBe(ping);
    expect(writes.end()).toBe(ping);
    expect(writes.end()).toBe(echo);
    expect(writes.count).toBe(0);
    expect(writes.bytes).toBe(0);
  });
});

describe("the statistics of a command", () => {
  it("estimate the total time of all calls from the calls that were timed", () => {
    const counts = new CommandCounts("x");
    expect(counts.microseconds).toBe(0);
    counts.calls = 100;
    counts.timedCalls = 2;
    counts.timedMicroseconds = 30;
    expect(counts.microseconds).toBe(1500);
    counts.addTimed(0.03, false);
    expect(counts.timedCalls).toBe(3);
    expect(counts.microseconds).toBe(2000);
  });
});
