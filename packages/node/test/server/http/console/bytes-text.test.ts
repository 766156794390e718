/** Tests that the web console shows any bytes as harmless text, and converts that text back into the same bytes. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import {
  bytesOf,
  jsonText,
  nameText,
  unescaped,
  valueText,
} from "../../../../src/server/http/console/page/bytes-text.ts";

const piece = fc.oneof(
  fc.uint8Array({ maxLength: 4 }).map((bytes) => Buffer.from(bytes)),
  fc.string({ unit: "binary", maxLength: 2 }).map((text) => Buffer.from(text)),
  fc
    .constantFrom("\\", "\\x41", "x41", "\r\n", "\ufeff", "\ufffd", "\u202e", "é")
    .map((text) => Buffer.from(text)),
);

it("names and values round-trip through the editor, and are shown without control characters", async () => {
  await fc.assert(
    fc.property(fc.array(piece), (pieces) => {
      const bytes = Buffer.concat(pieces).toString("latin1");
      const { text, isEscaped } = valueText(bytes);
      expect(isEscaped ? unescaped(text) : bytesOf(text)).toBe(bytes);
      expect(text).not.toMatch(/(?![\n\t])[\p{Cc}\p{Cf}]/u);
      if (bytes !== "") expect(unescaped(nameText(bytes))).toBe(bytes);
      expect(nameText(bytes)).not.toMatch(/[\p{Cc}\p{Cf}]/u);
    }),
  );
});

it("formatted JSON has the same value, and keeps its numbers as they were written", async () => {
  await fc.assert(
    fc.property(fc.json({ stringUnit: "binary" }), (json) => {
      expect(JSON.parse(jsonText(bytesOf(json)))).toEqual(JSON.parse(json));
    }),
  );
  expect(jsonText(bytesOf('[18446744073709551615,1.0,{},"\u202e"]'))).toBe(
    '[\n  18446744073709551615,\n  1.0,\n  {},\n  "\\u202e"\n]',
  );
});
