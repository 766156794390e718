import { describe, expect, it } from "vitest";
import { Audience } from "../../../src/engine/state-machine/apply-context.ts";
import { readCommandRecord } from "../../../src/engine/state-machine/command-record.ts";
import { Argv } from "../../../src/engine/resp/argv.ts";
import { fc, test } from "../../cluster/replica/fast-check.ts";

function encode(words: readonly Uint8Array[]): Buffer {
  const parts = [Buffer.from(`*${words.length}\r\n`)];
  for (const word of words)
    parts.push(Buffer.from(`$${word.length}\r\n`), Buffer.from(word), Buffer.from("\r\n"));
  return Buffer.concat(parts);
}

describe("reading a command out of a batch", () => {
  it("finds the arguments of any command, at any offset in the buffer", async () => {
    await test(
      fc.property(
        fc.array(fc.uint8Array({ maxLength: 30 }), { minLength: 1, maxLength: 40 }),
        fc.nat(20),
        (words, offset) => {
          const bytes = encode(words);
          const buffer = Buffer.concat([Buffer.alloc(offset, 0x2a), bytes, Buffer.alloc(3, 0x24)]);
          const argv = new Argv();
          expect(readCommandRecord(buffer, offset, offset + bytes.length, argv)).toBe(true);
          expect(argv.count).toBe(words.length);
          for (const [index, word] of words.entries())
            expect(argv.bytes(index).equals(word)).toBe(true);
        },
      ),
    );
  });

  it("refuses anything that is not exactly one command", () => {
    const whole = encode([Buffer.from("GET"), Buffer.from("k")]);
    const argv = new Argv();
    for (let length = 0; length < whole.length; length++) {
      expect(readCommandRecord(whole, 0, length, argv)).toBe(false);
    }
    const longer = Buffer.concat([whole, Buffer.from("x")]);
    expect(readCommandRecord(longer, 0, longer.length, argv)).toBe(false);
    for (const text of [
      "PING\r\n",
      "*0\r\n",
      "*-1\r\n",
      "*1\r\n$-1\r\n",
      "*99999999\r\n$1\r\na\r\n",
      "*1\r\n$99\r\na\r\n",
    ]) {
      expect(readCommandRecord(Buffer.from(text), 0, text.length, argv)).toBe(false);
    }
  });

  it("does not crash on arbitrary bytes", async () => {
    await test(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        const buffer = Buffer.from(bytes);
        const argv = new Argv();
        if (!readCommandRecord(buffer, 0, buffer.length, argv)) return;
        for (let index = 0; index < argv.count; index++)
          expect(argv.ends[index]).toBeLessThanOrEqual(buffer.length);
      }),
    );
  });
});

describe("the Pub/Sub subscriber counts that releases before 0.4.0 logged with a command", () => {
  const command = encode(["EVAL", "x", "1", "news"].map((word) => Buffer.from(word)));
  // One channel: argument 3 has two subscribers and one shard subscriber.
  const record = Buffer.concat([Buffer.from("03000100030000000200000001000000", "hex"), command]);

  it("are stored before the command, and are read back for each channel", () => {
    const argv = new Argv();
    const audience = new Audience(argv);
    const start = audience.take(record, 0, record.length);
    expect(readCommandRecord(record, start, record.length, argv)).toBe(true);
    const channel = Buffer.from("news");
    expect(audience.receivers({ isShard: false, channel })).toBe(2);
    expect(audience.receivers({ isShard: true, channel })).toBe(1);
    expect(audience.receivers({ isShard: false, channel: Buffer.from("new") })).toBe(0);
    // The next record has no counts, and must not inherit those of the previous record.
    expect(audience.take(command, 0, command.length)).toBe(0);
    expect(audience.receivers({ isShard: false, channel })).toBe(0);
  });

  it("do not let a record that is truncated at any byte be read as a command", () => {
    const argv = new Argv();
    const audience = new Audience(argv);
    for (let length = 0; length < record.length; length++) {
      const start = audience.take(record, 0, length);
      expect(readCommandRecord(record, start, length, argv)).toBe(false);
    }
  });
});
