import { describe, expect, it } from "vitest";
import { PAGE_ID_BYTES, readPageId, writePageId } from "../../src/keyspace/pages/tree-root.ts";

describe("The ID of a page (B+ tree node)", () => {
  it.each([0, 1, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 32 + 2 ** 31, 2 ** 48 - 1])(
    "is stored as 48 bits, little-endian: %d",
    (id) => {
      const bytes = Buffer.alloc(PAGE_ID_BYTES, 0xaa);
      writePageId(bytes, 0, id);
      expect(bytes.readUIntLE(0, PAGE_ID_BYTES)).toBe(id);
      expect(readPageId(bytes, 0)).toBe(id);
    },
  );
});
