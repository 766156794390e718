import * as fc from "fast-check";
import { expect, test } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { BulkRow } from "../../../src/engine/commands/bulk-row.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";

const source = Buffer.from(Array.from({ length: 5000 }, (_, at) => at * 7));
const other = Buffer.from(source.toReversed());
const row = new BulkRow();

test("writing many RESP bulk strings as one batch gives the same bytes as writing them one by one, for any lengths and source buffers", async () => {
  const strings = fc.record({
    start: fc.nat(4000),
    length: fc.oneof({ weight: 5, arbitrary: fc.nat(30) }, fc.nat(300)),
    from: fc.constantFrom(source, source, source, other),
  });
  await fc.assert(
    fc.property(fc.array(strings, { maxLength: 1200, size: "max" }), (wanted) => {
      const together = new RespReply();
      const single = new RespReply();
      row.begin(together);
      for (const { start, length, from } of wanted) {
        row.add(from, start, start + length);
        single.bulkRange(from, start, start + length);
      }
      row.end();
      expect(together.takePending().equals(single.takePending())).toBe(true);
    }),
    { numRuns: scaled(200) },
  );
});

test("a batch of RESP bulk strings marks the reply as overflowed if it exceeds the client's output limit", () => {
  const reply = new RespReply(undefined, () => 2000);
  row.begin(reply);
  for (let at = 0; at < 200; at++) row.add(source, at, at + 50);
  row.end();
  expect(reply.hasOverflowed).toBe(true);
});
