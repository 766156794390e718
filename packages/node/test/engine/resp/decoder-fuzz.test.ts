import * as fc from "fast-check";
import { expect, test } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { Argv } from "../../../src/engine/resp/argv.ts";
import { Decoder } from "../../../src/engine/resp/decoder.ts";
import { encodeMultibulk, encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { decodePieces, decodeWhole } from "./decoding.ts";

/** Generates input from fragments of RESP, so that it often gets past the decoder's first checks. */
const nearlyRequests = fc
  .array(
    fc.oneof(
      fc.constantFrom(
        "*1\r\n",
        "*2\r\n",
        "*0\r\n",
        "*-1\r\n",
        "$1\r\n",
        "$3\r\n",
        "\r\n",
        "\n",
        '"',
        "'",
        "\\x4",
        " ",
      ),
      fc.constantFrom("a", "GET", "abc", "*", "$", "\r", "\0", "9", "-"),
      fc.string({ unit: "binary", maxLength: 8 }),
    ),
    { maxLength: 40 },
  )
  .map((parts) => Buffer.from(parts.join(""), "latin1"));

const cuts = fc.array(fc.nat({ max: 200 }), { maxLength: 12 });

function cutAt(bytes: Buffer, positions: readonly number[]): Buffer[] {
  const sorted = positions
    .map((position) => Math.min(position, bytes.length))
    .toSorted((a, b) => a - b);
  const pieces: Buffer[] = [];
  let from = 0;
  for (const position of [...sorted, bytes.length]) {
    pieces.push(bytes.subarray(from, position));
    from = position;
  }
  return pieces;
}

test("S21: arbitrary bytes are decoded the same way however they are split, and never cause a crash", async () => {
  await fc.assert(
    fc.property(nearlyRequests, cuts, (bytes, positions) => {
      const whole = decodeWhole(bytes);
      const pieces = decodePieces(cutAt(bytes, positions), new Decoder());
      expect(pieces.requests).toEqual(whole.requests);
      expect(pieces.error).toBe(whole.error);
    }),
    { numRuns: scaled(2000) },
  );
});

test("The decoder never returns an argument that lies outside its buffer", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (raw) => {
      const bytes = Buffer.from(raw);
      const argv = new Argv();
      const end = new Decoder().decode(bytes, 0, bytes.length, argv);
      if (end < 0) return;
      expect(end).toBeLessThanOrEqual(bytes.length);
      for (let index = 0; index < argv.count; index++) {
        expect(argv.starts[index]).toBeLessThanOrEqual(argv.ends[index]);
        expect(argv.ends[index]).toBeLessThanOrEqual(argv.buffer.length);
      }
    }),
    { numRuns: scaled(2000) },
  );
});

test("An encoded request decodes to the same arguments, however it is split", async () => {
  const word = fc.uint8Array({ maxLength: 30 });
  await fc.assert(
    fc.property(fc.array(word, { minLength: 1, maxLength: 20 }), cuts, (words, positions) => {
      const bytes = encodeRequest(words);
      const { requests } = decodePieces(cutAt(bytes, positions), new Decoder());
      expect(requests).toEqual([words.map((one) => Buffer.from(one).toString("latin1"))]);
    }),
  );
});

test("An inline request is encoded as the equivalent multibulk request", () => {
  const line = Buffer.from("SET \"a b\" 'c' d\r\n");
  const argv = new Argv();
  const decoder = new Decoder();
  decoder.decode(line, 0, line.length, argv);
  expect(decoder.isInline).toBe(true);
  expect(encodeMultibulk(argv).toString()).toBe(
    "*4\r\n$3\r\nSET\r\n$3\r\na b\r\n$1\r\nc\r\n$1\r\nd\r\n",
  );
  const request = Buffer.from("*1\r\n$4\r\nPING\r\n");
  decoder.decode(request, 0, request.length, argv);
  expect(decoder.isInline).toBe(false);
  expect(encodeMultibulk(argv)).toEqual(request);
});
