import { STREAM_ENTRY_BYTES_MAX } from "@ferrite/storage";
import { describe, expect, it } from "vitest";
import { xadd } from "../../../src/engine/commands/stream/xadd.ts";
import { Argv } from "../../../src/engine/resp/argv.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import { Evaluator } from "./evaluator.ts";

const NOW_MS = 1_800_000_000_000;
const MEBIBYTE = 1024 ** 2;

function run(evaluator: Evaluator, ...words: string[]): string {
  const parts = words.map((word) => `$${word.length}\r\n${word}\r\n`);
  const request = Buffer.from(`*${words.length}\r\n${parts.join("")}`, "latin1");
  return evaluator.run(request).toString("latin1");
}

describe("A stream", () => {
  it("refuses an entry larger than STREAM_ENTRY_BYTES_MAX, and creates no key", () => {
    const argv = new Argv();
    argv.reset(Buffer.from("xadds1-1f"));
    for (const [start, end] of [
      [0, 4],
      [4, 5],
      [5, 8],
      [8, 9],
    ])
      argv.push(start, end);
    // Declare a value that extends beyond the buffer. That is safe, because XADD refuses it by its length without reading its
    // bytes.
    argv.push(9, 9 + STREAM_ENTRY_BYTES_MAX);
    const reply = new RespReply();
    const evaluator = new Evaluator({ nowMs: () => NOW_MS });
    const { keyspace } = evaluator;
    xadd.run({ ...evaluator.context(), argv, reply });
    expect(reply.takePending().toString()).toBe("-ERR Elements are too large to be stored\r\n");
    expect(keyspace.size).toBe(0);
  });

  it("starts a new stream node after 64 MiB if the settings give no node size limit", () => {
    const evaluator = new Evaluator({ nowMs: () => NOW_MS });
    evaluator.keyspace.limits.streamNodeBytesMax = 0;
    evaluator.keyspace.limits.streamNodeEntriesMax = 0;
    for (const mebibytes of [30, 30, 10]) {
      run(evaluator, "XADD", "s", "*", "f", "x".repeat(mebibytes * MEBIBYTE));
    }
    evaluator.keyspace.streams.open(evaluator.keyspace.find(Buffer.from("s"), 0, 1, NOW_MS));
    expect(evaluator.keyspace.streams.head.sizes.count).toBe(2);
    expect(run(evaluator, "XLEN", "s")).toBe(":3\r\n");
  });
});
