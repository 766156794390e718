import { createHash } from "node:crypto";
import { assert, property, uint8Array } from "fast-check";
import { expect, it } from "vitest";
import { sha1Hex } from "../../../src/engine/commands/algorithms/sha1.ts";

it("names texts as every other SHA-1 does", () => {
  expect(sha1Hex(Buffer.from("return 1"))).toBe("e0e1f9fabfc9d4800c877a703b823ac0578ff8db");
  assert(
    property(uint8Array({ maxLength: 300 }), (bytes) => {
      expect(sha1Hex(bytes)).toBe(createHash("sha1").update(bytes).digest("hex"));
    }),
  );
});
