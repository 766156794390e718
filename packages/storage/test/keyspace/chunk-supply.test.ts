import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import {
  CHUNK_BYTES,
  ChunkSupply,
  KEPT_CHUNKS_MAX,
  READY_CHUNKS,
  REGION_CHUNKS,
  SINGLE_CHUNKS_MAX,
  untouchedBytes,
} from "../../src/keyspace/entries/chunk-supply.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { removeText, setText } from "./keyspace-model.ts";

const DIRT = 0xa5;

/**
 * Simulates the pre-faulting thread, which touches new memory in advance so that the main thread avoids page faults. This is the
 * worst case: it overwrites every chunk that it was given, as late as possible.
 */
class LateThread {
  readonly waiting: (() => void)[] = [];

  readonly touch = (bytes: Uint8Array, done: () => void): void => {
    this.waiting.push(() => {
      bytes.fill(DIRT);
      done();
    });
  };

  work(): void {
    for (let left = READY_CHUNKS; left > 0; left -= 1) this.waiting.shift()?.();
  }
}

function supplyWith(count: number) {
  const thread = new LateThread();
  const supply = new ChunkSupply(thread.touch);
  return { thread, supply, chunks: Array.from({ length: count }, () => supply.take()) };
}

describe("the supply of memory chunks for the keyspace's allocator (the arena)", () => {
  it("pre-faults (touches in advance) no chunks for a small arena, and a few chunks for a larger one", () => {
    const { thread, supply } = supplyWith(SINGLE_CHUNKS_MAX);
    expect(thread.waiting).toEqual([]);
    supply.take();
    thread.work();
    expect(supply.readyBytes).toBe(READY_CHUNKS * CHUNK_BYTES);
    expect(thread.waiting).toEqual([]);
  });

  it("reports how many bytes of its newest memory region are still untouched", () => {
    const before = untouchedBytes();
    const { thread, supply } = supplyWith(SINGLE_CHUNKS_MAX + REGION_CHUNKS + 1);
    const cutBytes = (): number => REGION_CHUNKS * CHUNK_BYTES - (untouchedBytes() - before);
    // The pre-faulting thread holds one chunk in addition to the chunks that were taken.
    expect(cutBytes()).toBe(2 * CHUNK_BYTES);
    thread.work();
    expect(cutBytes()).toBe(CHUNK_BYTES + supply.readyBytes);
  });

  it("returns pre-faulted chunks while the pre-faulting thread keeps up, also across memory regions", () => {
    const { thread, supply } = supplyWith(SINGLE_CHUNKS_MAX + 1);
    for (let taken = 0; taken < 2 * REGION_CHUNKS; taken += 1) {
      thread.work();
      expect(supply.take().at(-1)).toBe(DIRT);
    }
  });

  it("continues if the pre-faulting thread hangs, and gives that thread no more work", () => {
    const { thread, chunks } = supplyWith(2 * REGION_CHUNKS);
    expect(new Set(chunks.map(({ length }) => length))).toEqual(new Set([CHUNK_BYTES]));
    expect(thread.waiting).toHaveLength(1);
  });

  it("reuses returned chunks before it takes new memory", () => {
    const { supply, chunks } = supplyWith(SINGLE_CHUNKS_MAX + 3);
    supply.giveBack(chunks[SINGLE_CHUNKS_MAX]);
    expect(supply.take()).toBe(chunks[SINGLE_CHUNKS_MAX]);
  });

  it.each([
    [KEPT_CHUNKS_MAX, true],
    [KEPT_CHUNKS_MAX + 1, false],
  ])(
    "keeps an emptied memory region only if few of its chunks were used: after %d chunks, the region is kept: %s",
    (used, isKept) => {
      // The pre-faulting thread holds one more chunk, so the test takes one fewer.
      const { supply, chunks } = supplyWith(SINGLE_CHUNKS_MAX + used - 1);
      for (const chunk of chunks.slice(SINGLE_CHUNKS_MAX)) supply.giveBack(chunk);
      expect(supply.take().buffer === chunks.at(-1)!.buffer).toBe(isKept);
    },
  );

  it("never lets the pre-faulting thread write to a chunk in use, and keeps little memory once all chunks are returned", async () => {
    const step = fc.tuple(fc.constantFrom("take", "giveBack", "work"), fc.nat(REGION_CHUNKS));
    const property = fc.property(fc.array(step, { maxLength: 15, size: "max" }), (steps) => {
      const { thread, supply } = supplyWith(0);
      const held: { readonly chunk: Buffer; readonly mark: number }[] = [];
      let marks = 0;
      const giveBack = (from: number, count: number): void => {
        for (const { chunk, mark } of held.splice(from, count)) {
          expect(chunk.readUInt32LE(0)).toBe(mark);
          supply.giveBack(chunk);
        }
      };
      for (const [kind, count] of steps) {
        if (kind === "work") thread.work();
        if (kind === "giveBack") giveBack(count % 7, count);
        for (let left = kind === "take" ? count : 0; left > 0; left -= 1) {
          const chunk = supply.take();
          chunk.writeUInt32LE(++marks);
          held.push({ chunk, mark: marks });
        }
      }
      giveBack(0, held.length);
      thread.work();
      expect(supply.readyBytes).toBeLessThanOrEqual(KEPT_CHUNKS_MAX * CHUNK_BYTES);
    });
    await fc.assert(property, { numRuns: scaled(40) });
  });
});

it("a keyspace has the same contents and memory accounting whether or not its memory chunks are pre-faulted", () => {
  const thread = new LateThread();
  const [plain, supplied] = [undefined, thread.touch].map((touchMemory) => {
    const keyspace = new Keyspace({ hashSeed: 7, touchMemory });
    for (let key = 0; key < 6000; key += 1) {
      setText(keyspace, `key:${key}`, String(key).repeat((key * 37) % 2000));
      if (key >= 3000) removeText(keyspace, `key:${2 * (key - 3000)}`);
      if (key % 700 === 0) thread.work();
    }
    keyspace.checkInvariants();
    return keyspace;
  });
  expect(supplied.reservedBytes).toBeGreaterThan(plain.reservedBytes);
  expect(supplied.stateHash()).toBe(plain.stateHash());
  expect([supplied.usedBytes, supplied.dataBytes]).toEqual([plain.usedBytes, plain.dataBytes]);
});
