import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import { NARROW_CONTENT_BYTES_MAX } from "../../src/keyspace/entries/entry-layout.ts";
import type { LiveEntries } from "../../src/keyspace/entries/live-entries.ts";
import { PAGE_ID_BYTES } from "../../src/keyspace/pages/tree-root.ts";
import { Pages } from "../../src/keyspace/pages/pages.ts";

const PAGES = 12;
const EXPIRE_AT_MS = 1_800_000_000_000;
const NARROW_VALUE_BYTES_MAX = NARROW_CONTENT_BYTES_MAX - PAGE_ID_BYTES;

function valueOf({ store: { entries } }: LiveEntries, ref: number): Buffer {
  const start = entries.valueStart(ref);
  return entries.valueBuffer(ref).subarray(start, start + entries.valueLength(ref));
}

/**
 * Either one of a few fixed lengths, so that memory blocks get reused, or a length near NARROW_VALUE_BYTES_MAX, above which a value
 * is stored in another format.
 */
const lengths = fc.oneof(
  fc.constantFrom(0, 1, 30, 31, 600),
  fc.integer({ min: NARROW_VALUE_BYTES_MAX - 8, max: NARROW_VALUE_BYTES_MAX + 8 }),
);
const changes = fc.record({
  page: fc.nat(PAGES - 1),
  at: fc.nat(),
  cut: fc.nat(),
  length: lengths,
});

describe("A value in which a byte range is replaced (spliced)", () => {
  it("keeps its other bytes and its expiry time, and can still be looked up after it has moved in memory", async () => {
    await fc.assert(
      fc.property(fc.array(changes, { maxLength: 200, size: "max" }), (chosen) => {
        const pages = new Pages({});
        const { live } = pages;
        const ids = Array.from({ length: PAGES }, () => pages.make(0));
        const values: Buffer[] = ids.map(() => Buffer.alloc(0));
        const expiryOf = (page: number): number => (page % 2 === 0 ? 0 : EXPIRE_AT_MS + page);
        ids.forEach((id, page) => live.setExpireAt(pages.find(id), expiryOf(page)));

        for (const [number, { page, at: anywhere, cut, length }] of chosen.entries()) {
          const old = values[page];
          const at = anywhere % (Math.min(old.length, length) + 1);
          const kept = cut % (Math.min(old.length, length) - at + 1);
          const added = Buffer.alloc(length - at - kept, `${number},`);
          const ref = live.splice(pages.find(ids[page]), at, old.length - at - kept, added.length);
          added.copy(valueOf(live, ref), at);
          values[page] = Buffer.concat([
            old.subarray(0, at),
            added,
            old.subarray(old.length - kept),
          ]);

          expect(valueOf(live, ref).equals(values[page])).toBe(true);
          expect(pages.find(ids[page])).toBe(ref);
          expect(live.store.entries.isWide(ref)).toBe(length > NARROW_VALUE_BYTES_MAX);
          expect(live.store.entries.expireAtMs(ref)).toBe(expiryOf(page));
        }
        live.store.checkInvariants((ref) => live.hashOf(ref));
        expect(
          ids.filter((id, page) => !valueOf(live, pages.find(id)).equals(values[page])),
        ).toEqual([]);
      }),
      { numRuns: scaled(40) },
    );
  });
});
