import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import { checkArena } from "../../src/keyspace/entries/store.ts";
import {
  Arena,
  BLOCK_BYTES_MAX,
  CLASS_BLOCKS,
  CLASS_BYTES,
  SLAB_BYTES,
  sizeClassOf,
} from "../../src/keyspace/entries/arena.ts";
import { CHUNK_BYTES } from "../../src/keyspace/entries/chunk-supply.ts";
import { KEY_BYTES_MAX, VALUE_BYTES_MAX } from "../../src/keyspace/entries/entry-layout.ts";
import { EntryStore } from "../../src/keyspace/entries/entry-store.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { findText, removeText, setText, textRange, valueOf } from "./keyspace-model.ts";

const EMPTY_BYTES = new Keyspace({ hashSeed: 7 }).usedBytes;

describe("the allocator's size classes", () => {
  it("give every size the smallest block that holds it, wasting about a fifth of it at most", () => {
    for (let size = 9; size <= BLOCK_BYTES_MAX; size += 1) {
      const sizeClass = sizeClassOf(size);
      const bytes = CLASS_BYTES[sizeClass];
      const smallerBytes = sizeClass === 0 ? 0 : CLASS_BYTES[sizeClass - 1];
      const fits = bytes >= size && smallerBytes < size;
      expect(fits && bytes - size < Math.max(8, bytes * 0.201)).toBe(true);
    }
    for (const [sizeClass, bytes] of CLASS_BYTES.entries()) {
      const rest = SLAB_BYTES - CLASS_BLOCKS[sizeClass] * bytes;
      expect(rest).toBeGreaterThanOrEqual(0);
      expect(rest).toBeLessThan(bytes);
    }
  });
});

describe("the arena allocator", () => {
  it("never allocates overlapping blocks, and frees all memory", async () => {
    const step = fc.record({
      size: fc.oneof(
        fc.integer({ min: 1, max: 200 }),
        fc.integer({ min: 1, max: BLOCK_BYTES_MAX }),
      ),
      free: fc.integer({ min: 0, max: 3 }),
      many: fc.integer({ min: 1, max: 60 }),
    });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: "max" }), (steps) => {
        const arena = new Arena();
        const blocks = new Map<number, number>();
        for (const { size, free, many } of steps) {
          for (let count = 0; count < many; count += 1) {
            const address = arena.allocate(size);
            expect(blocks.has(address)).toBe(false);
            blocks.set(address, size);
          }
          const victims = [...blocks].filter((_, position) => position % 4 < free);
          for (const [address, bytes] of victims) {
            arena.free(address, bytes);
            blocks.delete(address);
          }
          checkArena(arena, blocks);
        }
        expectDisjoint(blocks);
        for (const [address, bytes] of blocks) {
          arena.free(address, bytes);
        }
        expect(arena.usedBytes).toBe(0);
        expect(arena.reservedBytes).toBeLessThan(2 * CHUNK_BYTES);
      }),
      { numRuns: scaled(40) },
    );
  });

  it("detects a double free and a free with the wrong size (negative control)", () => {
    const arena = new Arena();
    const one = arena.allocate(100);
    const blocks = new Map([[one, 100]]);
    checkArena(arena, blocks);
    expect(() => arena.free(one, 1000)).toThrow(/foreign size/u);
    arena.free(one, 100);
    expect(() => arena.free(one, 100)).toThrow(/unused slab/u);
    expect(() => checkArena(arena, blocks)).toThrow(/never given out|count of blocks is wrong/u);
  });

  it("throws ARENA_FULL when it is full, and works again after a free", () => {
    const arena = new Arena({ chunksMax: 2 });
    const addresses: number[] = [];
    const fill = (): void => {
      for (;;) {
        addresses.push(arena.allocate(BLOCK_BYTES_MAX));
      }
    };
    expect(fill).toThrow(expect.objectContaining({ code: "ARENA_FULL" }));
    expect(addresses).toHaveLength((2 * CHUNK_BYTES) / BLOCK_BYTES_MAX);
    arena.free(addresses.pop()!, BLOCK_BYTES_MAX);
    addresses.push(arena.allocate(BLOCK_BYTES_MAX));
    checkArena(arena, new Map(addresses.map((address) => [address, BLOCK_BYTES_MAX])));
  });

  it("releases its memory chunks to the system when all blocks are freed", () => {
    const arena = new Arena();
    const addresses = Array.from({ length: 1000 }, () => arena.allocate(BLOCK_BYTES_MAX));
    expect(arena.reservedBytes).toBeGreaterThan(15 * CHUNK_BYTES);
    for (const address of addresses) {
      arena.free(address, BLOCK_BYTES_MAX);
    }
    expect(arena.reservedBytes).toBeLessThan(2 * CHUNK_BYTES);
  });
});

function expectDisjoint(blocks: ReadonlyMap<number, number>): void {
  let end = 0;
  for (const [address, bytes] of [...blocks].toSorted(([left], [right]) => left - right)) {
    expect(address * 8).toBeGreaterThanOrEqual(end);
    end = address * 8 + CLASS_BYTES[sizeClassOf(bytes)];
  }
}

describe("the memory usage of the keyspace", () => {
  it("returns to its initial size when all keys are removed, whatever their sizes", () => {
    const keyspace = new Keyspace({ hashSeed: 7 });
    const lengthOf = (number: number): number =>
      number % 50 === 0 ? 20_000 + number : (number * 37) % 700;
    for (let number = 0; number < 20_000; number += 1) {
      const expireAtMs = number % 3 === 0 ? 1_000_000 : 0;
      setText(keyspace, `key:${number}`, "v".repeat(lengthOf(number)), { expireAtMs });
    }
    for (let number = 0; number < 20_000; number += 2) {
      const ref = keyspace.resizeString(
        findText(keyspace, `key:${number}`, 0),
        (number * 13) % 30_000,
      );
      keyspace.setExpireAt(ref, number % 4 === 0 ? 0 : 5_000_000);
    }
    keyspace.checkInvariants();
    for (let number = 0; number < 20_000; number += 1) {
      removeText(keyspace, `key:${(number * 7919) % 20_000}`);
    }
    keyspace.checkInvariants();
    expect(keyspace.size).toBe(0);
    expect(keyspace.usedBytes).toBe(EMPTY_BYTES);
  });

  it("does not grow when the same amount of data is repeatedly written and deleted", () => {
    const keyspace = new Keyspace({ hashSeed: 7 });
    const peaks: number[] = [];
    for (let round = 0; round < 6; round += 1) {
      for (let number = 0; number < 5000; number += 1) {
        setText(keyspace, `round:${round}:${number}`, "v".repeat((number * 31 + round * 97) % 400));
      }
      peaks.push(keyspace.usedBytes);
      for (let number = 0; number < 5000; number += 1) {
        removeText(keyspace, `round:${round}:${number}`);
      }
    }
    expect(Math.max(...peaks)).toBeLessThan(Math.min(...peaks) * 1.1);
  });

  it("is at most 110 bytes for a 16-byte key with a 64-byte value", () => {
    const keyspace = new Keyspace({ hashSeed: 7 });
    const count = 60_000;
    for (let number = 0; number < count; number += 1) {
      setText(keyspace, `key:${String(number).padStart(12, "0")}`, "v".repeat(64));
    }
    expect(keyspace.usedBytes / count).toBeLessThan(110);
  });

  it("is reported per key with the size of the value included, even for a long value", () => {
    const keyspace = new Keyspace({ hashSeed: 7 });
    for (const length of [0, 64, 5000, 16_384, 1_000_000]) {
      const bytes = keyspace.entryBytes(setText(keyspace, "key", "v".repeat(length)));
      expect(bytes).toBeGreaterThan(length);
      expect(bytes).toBeLessThan(length * 1.25 + 1400);
    }
  });

  it("includes spare capacity for a growing value, so that most appends do not copy the value", () => {
    const keyspace = new Keyspace({ hashSeed: 7 });
    let ref = setText(keyspace, "log", "v".repeat(100_000));
    let moves = 0;
    let buffer = keyspace.valueBuffer(ref);
    for (let number = 0; number < 10_000; number += 1) {
      ref = keyspace.resizeString(ref, 100_000 + number * 10);
      moves += keyspace.valueBuffer(ref) === buffer ? 0 : 1;
      buffer = keyspace.valueBuffer(ref);
    }
    expect(moves).toBeLessThan(10);
    expect(keyspace.usedBytes).toBeLessThan(200_000 * 1.3 + 100_000);
  });
});

describe("the keyspace's validation", () => {
  it("refuses keys and values larger than 512 MiB, and leaves the data unchanged", () => {
    const keyspace = new Keyspace({ hashSeed: 7 }, { hash: () => 5 });
    const ref = setText(keyspace, "a", "1");
    const tooLong = expect.objectContaining({ code: "TOO_LONG" });
    const huge = { buffer: Buffer.alloc(0), start: 0, end: VALUE_BYTES_MAX + 1 };
    const times = { expireAtMs: 0, nowMs: 0 };
    expect(() => keyspace.setString(textRange("a"), huge, times)).toThrow(tooLong);
    expect(() => keyspace.resizeString(ref, VALUE_BYTES_MAX + 1)).toThrow(tooLong);
    const hugeKey = { ...huge, end: KEY_BYTES_MAX + 1 };
    expect(() => keyspace.setString(hugeKey, textRange("1"), times)).toThrow(tooLong);
    expect(() => keyspace.copyTo(ref, hugeKey, 0)).toThrow(tooLong);
    keyspace.checkInvariants();
    expect(valueOf(keyspace, findText(keyspace, "a", 0)).toString()).toBe("1");
  });

  it("throws if a key's stored type is unknown", () => {
    const entries = new EntryStore();
    const fields = { database: 0, typeByte: 3, epoch: 1, accessClock: 2, expireAtMs: 0 };
    const ref = entries.create(fields, Buffer.from("k"), 0, 1, 0);
    expect(entries.typeByte(ref)).toBe(3);
    const keyspace = new Keyspace({ hashSeed: 7 });
    const own = setText(keyspace, "k", "v");
    const snapshot = keyspace.beginSnapshot() as unknown as { store: { entries: EntryStore } };
    const words = snapshot.store.entries.arena.words[own >>> 17];
    words[(own & 0x1ffff) << 1] |= 15 << 8;
    expect(() => keyspace.type(own)).toThrow(expect.objectContaining({ code: "INVARIANT" }));
  });
});
