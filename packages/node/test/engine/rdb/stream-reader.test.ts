import { expect, it } from "vitest";
import { ListpackOutput } from "../../../src/engine/rdb/packed-rows.ts";
import { RdbValueError, ValueInput } from "../../../src/engine/rdb/value-input.ts";
import { readValue } from "../../../src/engine/rdb/value-reader.ts";
import { ValueOutput } from "../../../src/engine/rdb/value-output.ts";
import type { ValueVisitor } from "../../../src/engine/rdb/value-visitor.ts";

const STREAM = 19;

/** Builds the beginning of an RDB stream value: one listpack with a single entry that has `fields` fields. */
function streamOf(fields: number): Buffer {
  const row = new ListpackOutput();
  for (const cell of [1, 0, 0, 0, 0, 0, 0, fields]) row.integer(BigInt(cell));
  for (let cell = 0; cell <= 2 * fields; cell += 1) row.integer(1n);
  const output = new ValueOutput();
  output.length(1);
  output.string(Buffer.alloc(16));
  output.string(row.finish());
  return output.bytes;
}

it("A stream entry with more fields than a request can have is refused before they are loaded", () => {
  let entries = 0;
  const visitor = { stream() {}, entry: () => (entries += 1) } as unknown as ValueVisitor;
  const read = (fields: number) => (): void =>
    readValue(STREAM, new ValueInput(streamOf(fields), Infinity), visitor);
  // With 1,000 fields the entry is loaded. The read fails only later, because the rest of the stream is missing.
  expect(read(1000)).toThrow("it ends in the middle");
  expect(entries).toBe(1);
  expect(read(1024 * 1024 + 1)).toThrow(RdbValueError);
  expect(read(1024 * 1024 + 1)).toThrow("a stream counts wrongly");
  expect(entries).toBe(1);
});
