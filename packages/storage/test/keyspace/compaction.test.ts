import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { CHUNK_BYTES } from "../../src/keyspace/entries/chunk-supply.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { CollectedBytes, restored } from "./snapshot-taking.ts";
import { findText, removeText, setText, valueOf } from "./twin.ts";

const CHUNKS_MAX = 16;

function small(): Keyspace {
  return new Keyspace({ hashSeed: 7, chunksMax: CHUNKS_MAX });
}

/** One key in every slab is left of what filled the memory. */
function scattered(): Keyspace {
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

describe("entries that lie scattered", () => {
  it("are gathered when memory runs short, so that as much fits as into an empty keyspace", () => {
    const keyspace = scattered();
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

  it("are not touched while there is room", () => {
    const keyspace = small();
    setText(keyspace, "a", "1");
    const found = findText(keyspace, "a", 0);
    keyspace.makeRoom();
    expect(findText(keyspace, "a", 0)).toBe(found);
  });

  it("are in a snapshot once, as they were when it began, though they are moved while it is taken", () => {
    const keyspace = scattered();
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

it("up to blockBytesMax everything fits, whatever came and went before", () => {
  const step = fc.record({
    length: fc.oneof(fc.integer({ min: 0, max: 60 }), fc.integer({ min: 0, max: 16_000 })),
    count: fc.integer({ min: 1, max: 3000 }),
    removed: fc.integer({ min: 0, max: 9 }),
  });
  fc.assert(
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
    { numRuns: 5 },
  );
});
