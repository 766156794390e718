import * as fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import { HashIndex } from "../../src/keyspace/entries/hash-index.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { apply, operations, type Operation } from "./operations.ts";
import { expectSame, KeyspaceModel } from "./keyspace-model.ts";

const START_MS = 1_800_000_000_000;

function run(steps: readonly Operation[], keyspace: Keyspace): void {
  const pair = { keyspace, model: new KeyspaceModel(), nowMs: START_MS };
  for (const [number, step] of steps.entries()) {
    apply(pair, step);
    if (number % 25 === 0) {
      pair.keyspace.checkInvariants();
    }
  }
  pair.keyspace.checkInvariants();
  expectSame(pair.keyspace, pair.model);
}

const sequences = fc.array(operations, { maxLength: 150, size: "max" });

describe("the keyspace", () => {
  it("matches a Map model under any operations", async () => {
    const property = fc.property(sequences, (steps) => run(steps, new Keyspace({ hashSeed: 7 })));
    await fc.assert(property, { numRuns: scaled(60) });
  });

  it("matches the model when most keys have colliding hashes", async () => {
    const hasher = { hash: (_: Uint8Array, start: number, end: number) => (end - start) % 3 };
    const few = fc.array(
      operations.filter((operation) => operation.kind !== "grow"),
      { maxLength: 150, size: "max" },
    );
    const property = fc.property(few, (steps) => run(steps, new Keyspace({ hashSeed: 7 }, hasher)));
    await fc.assert(property, { numRuns: scaled(40) });
  });

  it("fails the model test if a removal does not update the hash index (negative control)", () => {
    const remove = vi.spyOn(HashIndex.prototype, "remove").mockImplementation(() => undefined);
    try {
      expect(() =>
        run(
          [
            { kind: "set", key: "a", value: Buffer.from("1"), expire: "none" },
            { kind: "remove", key: "a" },
          ],
          new Keyspace({ hashSeed: 7 }),
        ),
      ).toThrow(/neither used nor free|is wrong|not in the index|unused slab|class/u);
    } finally {
      remove.mockRestore();
    }
  });
});
