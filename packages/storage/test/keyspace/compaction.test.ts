import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import {
  CHUNK_BYTES,
  KEPT_CHUNKS_MAX,
  REGION_CHUNKS,
} from "../../src/keyspace/entries/chunk-supply.ts";
import {
  COMPACTED_SLABS_MAX,
  EARNED_PER_BYTE,
  EARNED_PER_WRITE_BYTES,
  SLACK_BYTES,
  SLACK_PART,
} from "../../src/keyspace/entries/compaction.ts";
import { SLAB_BYTES } from "../../src/keyspace/entries/arena.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { CollectedBytes, restored } from "./snapshot-taking.ts";
import { findText, removeText, setText, valueOf } from "./keyspace-model.ts";

const CHUNKS_MAX = 16;

function small(): Keyspace {
  return new Keyspace({ hashSeed: 7, chunksMax: CHUNKS_MAX });
}

/** Fills the memory, then removes all but about one key per slab. */
function fragmented(): Keyspace {
  const keyspace = small();
  let count = 0;
  while (keyspace.reservedBytes < (CHUNKS_MAX - 1) * CHUNK_BYTES) {
    setText(keyspace, `old:${count}`, "o".repeat(1000), { expireAtMs: count % 2 === 0 ? 1e12 : 0 });
    count += 1;
  }
  for (let number = 0; number < count; number += 1) {
    if (number % 50 !== 0) removeText(keyspace, `old:${number}`);
  }
  return keyspace;
}

describe("keyspace entries in fragmented memory", () => {
  it("are compacted when memory runs short, so that as much data fits as in an empty keyspace", () => {
    const keyspace = fragmented();
    const kept = keyspace.size;
    expect(keyspace.blockBytes).toBeLessThan(keyspace.blockBytesMax / 20);
    let added = 0;
    while (keyspace.blockBytes < keyspace.blockBytesMax - 5000) {
      keyspace.makeRoom();
      setText(keyspace, `new:${added}`, "n".repeat(4000));
      added += 1;
    }
    keyspace.checkInvariants();
    expect(keyspace.size).toBe(kept + added);
    for (let number = 0; number < kept; number += 1) {
      const found = findText(keyspace, `old:${number * 50}`, 0);
      expect(valueOf(keyspace, found).toString()).toBe("o".repeat(1000));
      expect(keyspace.expireAtMs(found)).toBe(1e12);
    }
  });

  it("are not moved while there is free memory", () => {
    const keyspace = small();
    setText(keyspace, "a", "1");
    const found = findText(keyspace, "a", 0);
    keyspace.makeRoom();
    expect(findText(keyspace, "a", 0)).toBe(found);
  });

  it("appear once and unchanged in a snapshot, even if they are moved while it is taken", () => {
    const keyspace = fragmented();
    const before = keyspace.stateHash();
    const snapshot = keyspace.beginSnapshot();
    const out = new CollectedBytes();
    let added = 0;
    do {
      out.beginSlice();
      for (
        let count = 0;
        count < 40 && keyspace.blockBytes < keyspace.blockBytesMax / 2;
        count += 1
      ) {
        keyspace.makeRoom();
        setText(keyspace, `new:${added}`, "n".repeat(4000));
        added += 1;
      }
    } while (!snapshot.step(out, { slots: 20, bytes: 65_536 }));
    expect(added).toBeGreaterThan(200);
    const copy = restored(out.bytes());
    expect(copy.stateHash()).toBe(before);
  });
});

describe("compaction without memory pressure", () => {
  const valueFor = (number: number, length: number): string => `${number}`.padEnd(length, "v");

  function filled(count: number, length: number): Keyspace {
    const keyspace = new Keyspace({ hashSeed: 7, touchMemory: (_, done) => done() });
    for (let number = 0; number < count; number++) {
      setText(keyspace, `old:${number}`, valueFor(number, length), { expireAtMs: 1e12 + number });
    }
    return keyspace;
  }

  function expectEvery(step: number, keyspace: Keyspace, count: number, length: number): void {
    keyspace.checkInvariants();
    for (let number = 0; number < count; number += step) {
      const found = findText(keyspace, `old:${number}`, 0);
      expect(valueOf(keyspace, found).toString()).toBe(valueFor(number, length));
      expect(keyspace.expireAtMs(found)).toBe(1e12 + number);
    }
  }

  it("lets values of another size reuse the memory of removed values, even if some old values remain in each slab", () => {
    const keyspace = filled(40_000, 1000);
    const before = keyspace.reservedBytes;
    for (let number = 0; number < 40_000; number++) {
      keyspace.makeRoom();
      if (number % 20 !== 0) removeText(keyspace, `old:${number}`);
      if (number % 4 === 0) setText(keyspace, `new:${number}`, "n".repeat(3600));
    }
    expect(keyspace.reservedBytes).toBeLessThan(before * (1 + SLACK_PART) + SLACK_BYTES);
    expectEvery(20, keyspace, 40_000, 1000);
  });

  it.each([
    ["oldest first", (turn: number) => turn],
    ["newest first", (turn: number) => 19_999 - turn],
    ["in scattered order", (turn: number) => (turn * 7919) % 20_000],
  ])("releases memory when most keys are removed, %s", (_, numberOf) => {
    const keyspace = filled(20_000, 8000);
    for (let turn = 0; turn < 20_000; turn++) {
      keyspace.makeRoom();
      if (numberOf(turn) % 20 !== 0) removeText(keyspace, `old:${numberOf(turn)}`);
    }
    const slackBytes = 2 * SLACK_BYTES + (REGION_CHUNKS + KEPT_CHUNKS_MAX + 1) * CHUNK_BYTES;
    expect(keyspace.reservedBytes).toBeLessThan(keyspace.blockBytes + slackBytes);
    expectEvery(20, keyspace, 20_000, 8000);
  });

  it.each([
    ["slabs", 4000, 8000, COMPACTED_SLABS_MAX],
    // Each slab has 341 blocks in use, so compaction stops after the fourth slab, which takes it past MOVED_BLOCKS_MAX.
    ["blocks", 250_000, 60, 4],
  ])("handles a limited number of %s per command", (_, count, length, slabsMax) => {
    const keyspace = filled(count, length);
    for (let number = 0; number < count; number += 2) removeText(keyspace, `old:${number}`);
    const before = keyspace.usedBytes;
    keyspace.makeRoom();
    expect(Math.round((before - keyspace.usedBytes) / SLAB_BYTES)).toBe(slabsMax);
  });

  it.each([0, 500])(
    "does work in proportion to the size of the writes, here of %i bytes each",
    (length) => {
      const keyspace = filled(100_000, 1000);
      const kept = Array.from({ length: 50_000 }, (_, half) => `old:${2 * half + 1}`);
      for (let number = 0; number < 100_000; number += 2) removeText(keyspace, `old:${number}`);
      const refs = kept.map((key) => findText(keyspace, key, 0));
      const before = keyspace.blockBytes;
      for (let number = 0; number < 2000; number++) {
        keyspace.makeRoom();
        setText(keyspace, `new:${number}`, "n".repeat(length));
      }
      const moved = kept.filter((key, at) => findText(keyspace, key, 0) !== refs[at]);
      const movedBytes = (moved.length / kept.length) * before;
      const earnedBytes =
        2000 * EARNED_PER_WRITE_BYTES + (keyspace.blockBytes - before) * EARNED_PER_BYTE;
      expect(movedBytes).toBeGreaterThan(earnedBytes);
      expect(movedBytes).toBeLessThan(earnedBytes + (COMPACTED_SLABS_MAX + 1) * SLAB_BYTES);
    },
  );
});

it("every write fits while the blocks in use total less than blockBytesMax, whatever was added and removed before", async () => {
  const step = fc.record({
    length: fc.oneof(fc.integer({ min: 0, max: 60 }), fc.integer({ min: 0, max: 16_000 })),
    count: fc.integer({ min: 1, max: 3000 }),
    removed: fc.integer({ min: 0, max: 9 }),
  });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 12 }), (steps) => {
      const keyspace = small();
      let next = 0;
      for (const { length, count, removed } of steps) {
        const first = next;
        const value = "v".repeat(length);
        while (
          next < first + count &&
          keyspace.blockBytes + length + 4096 < keyspace.blockBytesMax
        ) {
          keyspace.makeRoom();
          setText(keyspace, `key:${next++}`, value);
        }
        for (let number = 0; number < next; number += 1) {
          if (number % 10 < removed) removeText(keyspace, `key:${number}`);
        }
      }
      keyspace.checkInvariants();
    }),
    { numRuns: scaled(5) },
  );
});
