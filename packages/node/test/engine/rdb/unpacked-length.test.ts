import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { HEADS_MAX, unpackedLengthMax } from "../../../src/engine/rdb/lzf.ts";
import { ValueInput } from "../../../src/engine/rdb/value-input.ts";

/** Returns the length in every RDB length encoding that is wide enough for it. */
function formsOf(length: number): Buffer[] {
  const digits = length.toString(16).padStart(8, "0");
  return [
    Buffer.from(`8100000000${digits}`, "hex"),
    Buffer.from(`80${digits}`, "hex"),
    ...(length < 0x4000 ? [Buffer.of(0x40 | (length >> 8), length & 0xff)] : []),
    ...(length < 0x40 ? [Buffer.of(length)] : []),
  ];
}

function lengthOf(length: number, form: number): Buffer {
  const forms = formsOf(length);
  return forms[form % forms.length];
}

const form = fc.nat(3);
/** An LZF string: a few literal bytes, and then runs that each repeat the last byte 264 times. */
const compressed = fc
  .tuple(fc.uint8Array({ minLength: 1, maxLength: 32 }), fc.nat(100), form, form)
  .map(([letters, runs, firstForm, secondForm]) => {
    const repeats = Buffer.from("e0ff00".repeat(runs), "hex");
    const packed = Buffer.concat([Buffer.of(letters.length - 1), letters, repeats]);
    const lengths = [
      lengthOf(packed.length, firstForm),
      lengthOf(letters.length + 264 * runs, secondForm),
    ];
    return Buffer.concat([Buffer.of(0xc3), ...lengths, packed]);
  });
const plain = fc
  .tuple(fc.uint8Array({ maxLength: 80 }), form)
  .map(([bytes, chosen]) => Buffer.concat([lengthOf(bytes.length, chosen), bytes]));

describe("The upper bound of a payload's decompressed length", () => {
  it("is at least the length of its decoded strings, in every length encoding", async () => {
    await fc.assert(
      fc.property(fc.array(fc.oneof(compressed, plain), { maxLength: 8 }), (strings) => {
        const bytes = Buffer.concat(strings);
        const input = new ValueInput(bytes, Infinity);
        const made = strings.reduce((sum) => sum + input.string().length, 0);
        expect(unpackedLengthMax(bytes)).toBeGreaterThanOrEqual(made);
      }),
    );
  });

  it.each([
    ["no bytes at all", ""],
    ["text with umlauts", Buffer.from("Käse für Ärzte À Á").toString("hex")],
    ["a truncated header", "00c3"],
    ["a truncated length", "00c3800000"],
    ["missing compressed bytes", "00c3050a0061"],
    ["a length that so few bytes cannot produce", "00c30240b10061"],
    ["a length beyond all limits", "00c30281ffffffffffffffff0061"],
    ["a back reference without earlier output", "00c3030ae00100"],
  ])(
    "equals the payload's own length if the payload has no valid compressed string: %s",
    (_, hex) => {
      expect(unpackedLengthMax(Buffer.from(hex, "hex"))).toBe(hex.length / 2);
    },
  );

  it("is 88 times the payload's length (LZF's maximum ratio) if the payload has more than HEADS_MAX compression headers", () => {
    const lengths = [HEADS_MAX, HEADS_MAX + 1].map((count) =>
      unpackedLengthMax(Buffer.alloc(count, 0xc3)),
    );
    expect(lengths).toEqual([HEADS_MAX, 88 * (HEADS_MAX + 1)]);
  });

  it("is at most 88 times the payload's length, however many headers claim the same bytes", () => {
    const bytes = Buffer.from("c341007fff00".repeat(1000), "hex");
    expect(unpackedLengthMax(bytes)).toBe(88 * bytes.length);
  });
});
