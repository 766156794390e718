import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { CHUNK_BYTES_MIN, ChunkPool } from "../../../src/engine/resp/chunk-pool.ts";
import { formatScore } from "../../../src/engine/resp/double.ts";
import { encodeReply } from "../../../src/engine/resp/encoded-reply.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import { SilentReply, type Reply } from "../../../src/engine/resp/reply.ts";

function written(protocol: 2 | 3, write: (reply: RespReply) => void): string {
  const reply = new RespReply();
  reply.protocol = protocol;
  write(reply);
  return reply.takePending().toString("latin1");
}

const cases: readonly [
  name: string,
  write: (reply: Reply) => void,
  resp2: string,
  resp3: string,
][] = [
  ["OK", (reply) => reply.ok(), "+OK\r\n", "+OK\r\n"],
  ["a simple string", (reply) => reply.simple("PONG"), "+PONG\r\n", "+PONG\r\n"],
  [
    "a set whose length is known only at its end, after another reply",
    (reply) => {
      reply.ok();
      const begin = reply.beginSet();
      for (let member = 0; member < 12; member++) reply.integer(member);
      reply.endSet(begin, 12);
      reply.endSet(reply.beginSet(), 0);
    },
    "+OK\r\n*12\r\n:0\r\n:1\r\n:2\r\n:3\r\n:4\r\n:5\r\n:6\r\n:7\r\n:8\r\n:9\r\n:10\r\n:11\r\n*0\r\n",
    "+OK\r\n~12\r\n:0\r\n:1\r\n:2\r\n:3\r\n:4\r\n:5\r\n:6\r\n:7\r\n:8\r\n:9\r\n:10\r\n:11\r\n~0\r\n",
  ],
  ["an error", (reply) => reply.error("ERR no"), "-ERR no\r\n", "-ERR no\r\n"],
  ["zero", (reply) => reply.integer(0), ":0\r\n", ":0\r\n"],
  ["a negative integer", (reply) => reply.integer(-42), ":-42\r\n", ":-42\r\n"],
  [
    "the largest 64-bit integer",
    (reply) => reply.integer(2n ** 63n - 1n),
    ":9223372036854775807\r\n",
    ":9223372036854775807\r\n",
  ],
  ["bytes", (reply) => reply.bulk(Buffer.from("a\r\nb")), "$4\r\na\r\nb\r\n", "$4\r\na\r\nb\r\n"],
  [
    "a range of bytes",
    (reply) => reply.bulkRange(Buffer.from("abcd"), 1, 3),
    "$2\r\nbc\r\n",
    "$2\r\nbc\r\n",
  ],
  ["an empty bulk string", (reply) => reply.bulkText(""), "$0\r\n\r\n", "$0\r\n\r\n"],
  ["text in UTF-8", (reply) => reply.bulkText("é"), "$2\r\n\xc3\xa9\r\n", "$2\r\n\xc3\xa9\r\n"],
  ["a null bulk string", (reply) => reply.nullBulk(), "$-1\r\n", "_\r\n"],
  ["a null array", (reply) => reply.nullArray(), "*-1\r\n", "_\r\n"],
  ["an array", (reply) => reply.array(12), "*12\r\n", "*12\r\n"],
  ["a map", (reply) => reply.map(3), "*6\r\n", "%3\r\n"],
  ["a set", (reply) => reply.set(3), "*3\r\n", "~3\r\n"],
  ["a push message", (reply) => reply.push(2), "*2\r\n", ">2\r\n"],
  ["a double", (reply) => reply.double(0.1), "$3\r\n0.1\r\n", ",0.1\r\n"],
  ["infinity", (reply) => reply.double(-Infinity), "$4\r\n-inf\r\n", ",-inf\r\n"],
  ["true", (reply) => reply.boolean(true), ":1\r\n", "#t\r\n"],
  ["false", (reply) => reply.boolean(false), ":0\r\n", "#f\r\n"],
  [
    "verbatim text",
    (reply) => reply.verbatim("txt", "é1"),
    "$3\r\n\xc3\xa91\r\n",
    "=7\r\ntxt:\xc3\xa91\r\n",
  ],
];

describe.each(cases)("The encoder writes %s", (_name, write, resp2, resp3) => {
  test("in RESP2", () => expect(written(2, write)).toBe(resp2));
  test("in RESP3", () => expect(written(3, write)).toBe(resp3));
});

test("Every safe integer is written as its decimal digits", async () => {
  await fc.assert(
    fc.property(fc.maxSafeInteger(), (value) => {
      expect(written(2, (reply) => reply.integer(value))).toBe(`:${value}\r\n`);
    }),
  );
  for (let power = 0; power <= 53; power++) {
    for (const value of [2 ** power - 1, -(2 ** power) + 1, 10 ** Math.min(power, 15)]) {
      expect(written(2, (reply) => reply.integer(value))).toBe(`:${value}\r\n`);
    }
  }
});

test.each([
  [2 ** 62, ":4611686018427387904"],
  [2 ** 63, ":9223372036854775807"],
  [Infinity, ":9223372036854775807"],
  [-Infinity, ":-9223372036854775808"],
  [NaN, "-ERR the result is not a number"],
])(
  "The number %d, written as an integer reply, gives a valid 64-bit integer or an error",
  (value, line) => {
    expect(written(2, (reply) => reply.integer(value))).toBe(`${line}\r\n`);
  },
);

test("S21: a line break in an error or a simple string cannot forge another reply (CVE-2025-67733)", () => {
  expect(written(2, (reply) => reply.error("ERR a\r\n+OK\r\nb"))).toBe("-ERR a  +OK  b\r\n");
  expect(written(2, (reply) => reply.simple("a\nb"))).toBe("+a b\r\n");
});

test("S21: no character can add a second line to an error or a simple string", () => {
  const all = Array.from({ length: 0x10000 }, (_, code) => String.fromCharCode(code)).join("");
  for (const line of [
    written(2, (reply) => reply.error(`ERR ${all}`)),
    written(3, (reply) => reply.error(`ERR ${all}`)),
    written(2, (reply) => reply.simple(all)),
    written(3, (reply) => reply.simple(all)),
  ]) {
    expect(line.slice(0, -2)).not.toMatch(/[\r\n]/);
    expect(line.endsWith("\r\n")).toBe(true);
  }
});

test("Non-ASCII bytes that an error quotes from a request are written unchanged", () => {
  expect(written(2, (reply) => reply.error("ERR unknown 'é\xff'"))).toBe(
    "-ERR unknown '\xe9\xff'\r\n",
  );
});

describe("The output buffer", () => {
  test("keeps everything that was written while it grows", () => {
    const reply = new RespReply();
    const value = Buffer.alloc(1000, "v");
    for (let index = 0; index < 100; index++) reply.bulk(value);
    const expected = `$1000\r\n${"v".repeat(1000)}\r\n`.repeat(100);
    expect(reply.pendingBytes).toBe(expected.length);
    expect(reply.takePending().toString()).toBe(expected);
    expect(reply.pendingBytes).toBe(0);
  });

  test("holds a reply of 3 MiB, which is larger than any pooled buffer", () => {
    const value = Buffer.alloc(3 * 1024 * 1024, "x");
    const reply = new RespReply();
    reply.integer(1);
    reply.bulk(value);
    expect(reply.takePending().length).toBe(4 + "$3145728\r\n".length + value.length + 2);
  });

  test("is handed over by `takePending`, and later replies do not overwrite it", () => {
    const reply = new RespReply();
    reply.ok();
    const first = reply.takePending();
    reply.integer(7);
    expect(first.toString()).toBe("+OK\r\n");
    expect(reply.takePending().toString()).toBe(":7\r\n");
  });

  test("is reused after it has been released to the pool", () => {
    const pool = new ChunkPool();
    const reply = new RespReply(pool);
    reply.ok();
    const first = reply.takePending();
    pool.release(first);
    expect(pool.freeBytes).toBe(CHUNK_BYTES_MIN);
    reply.ok();
    expect(reply.takePending().buffer).toBe(first.buffer);
  });

  test("can drop the replies written since a marked position", () => {
    const reply = new RespReply();
    reply.ok();
    const mark = reply.mark();
    reply.integer(5);
    reply.truncate(mark);
    expect(reply.takePending().toString()).toBe("+OK\r\n");
  });

  test("returns its memory to the pool when all replies are discarded", () => {
    const pool = new ChunkPool();
    const reply = new RespReply(pool);
    reply.bulk(Buffer.alloc(100_000));
    reply.discard();
    expect(reply.pendingBytes).toBe(0);
    expect(pool.freeBytes).toBe(128 * 1024);
  });
});

test("A reply that exceeds its size limit is marked as overflowed, and its buffer stops growing", () => {
  const reply = new RespReply(new ChunkPool(), () => 100_000);
  const value = Buffer.alloc(40_000);
  reply.bulk(value);
  reply.bulk(value);
  expect([reply.pendingBytes > 80_000, reply.hasOverflowed]).toEqual([true, false]);
  // The limit is checked only when the buffer has to double, so two more values are needed to trigger the overflow.
  reply.bulk(value);
  reply.bulk(value);
  expect(reply.hasOverflowed).toBe(true);
  for (let piece = 0; piece < 10; piece++) {
    reply.bulk(value);
    reply.simple("x".repeat(60_000));
  }
  expect(reply.pendingBytes).toBeLessThanOrEqual(128 * 1024);
});

test("The pool of output buffers keeps at most 2 MiB of buffers of one size, and keeps no very large buffer", () => {
  const pool = new ChunkPool();
  const chunks = Array.from({ length: 5_000 }, () => pool.acquire(1));
  for (const chunk of chunks) pool.takeBack(chunk);
  expect(pool.freeBytes).toBe(2 * 1024 * 1024);
  pool.takeBack(pool.acquire(4 * 1024 * 1024));
  expect(pool.freeBytes).toBe(2 * 1024 * 1024);
});

test("A score gives the same reply whether it is written as a double or as its formatted text, in both protocols", () => {
  const wholes = [1, 9, 10, 2 ** 30 - 1, 2 ** 30, 1_800_000_000_000, 2 ** 53 - 1, 2 ** 53, 1e17];
  for (const protocol of [2, 3] as const) {
    for (const score of [0, -0, 0.5, NaN, ...wholes, ...wholes.map((whole) => -whole)]) {
      expect(encodeReply(protocol, (reply) => reply.double(score))).toEqual(
        encodeReply(protocol, (reply) => reply.decimal(formatScore(score))),
      );
    }
  }
});

test.each([
  [0.001, "0.001"],
  [0.000_123_45, "1.2345e-4"],
  [-9999.123_456_7, "-9999.1234567"],
  [12_345.123_456, "12345.123456"],
  [12_345.123_456_7, "1.23451234567e+4"],
])("The score %d is printed as %s", (score, text) => {
  expect(formatScore(score)).toBe(text);
});

test("`peekPending` returns only the current reply when the output buffer is reused for replies of different lengths", () => {
  const reply = new RespReply();
  for (const number of [7, 8, 1000, 9]) {
    reply.integer(number);
    expect(reply.peekPending().toString()).toBe(`:${number}\r\n`);
    reply.discard();
  }
});

test("SilentReply, which discards its output, accepts every reply type and reports RESP2", () => {
  const reply = new SilentReply();
  for (const [, write] of cases) write(reply);
  expect(reply.protocol).toBe(2);
});
