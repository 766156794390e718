/** Commands that change a value in place must not change bytes that a running snapshot has yet to write. */
import { Keyspace, type SnapshotBytes } from "@ferrite/storage";
import { describe, expect, it } from "vitest";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { Evaluator } from "./evaluator.ts";

const many = Array.from({ length: 4000 }, (_, index) => `element:${index}`);

/** For each case: the command that creates the key `k`, and the command that changes `k` during the snapshot. */
const CHANGES: Readonly<
  Record<string, readonly [before: readonly string[], change: readonly string[]]>
> = {
  APPEND: [
    ["SET", "k", "value"],
    ["APPEND", "k", "more"],
  ],
  SETRANGE: [
    ["SET", "k", "value"],
    ["SETRANGE", "k", "1", "x"],
  ],
  INCR: [
    ["SET", "k", "41"],
    ["INCR", "k"],
  ],
  SETBIT: [
    ["SET", "k", "value"],
    ["SETBIT", "k", "7", "1"],
  ],
  "SETBIT in a long string": [
    ["SET", "k", "v".repeat(50_000)],
    ["SETBIT", "k", "7", "1"],
  ],
  BITFIELD: [
    ["SET", "k", "value"],
    ["BITFIELD", "k", "INCRBY", "u8", "0", "1"],
  ],
  BITOP: [
    ["SET", "k", "value"],
    ["BITOP", "NOT", "k", "k"],
  ],
  "PFADD on a sparse HyperLogLog": [
    ["PFADD", "k", "a"],
    ["PFADD", "k", "b"],
  ],
  "PFADD on a dense HyperLogLog": [
    ["PFADD", "k", ...many],
    ["PFADD", "k", "one", "two", "three", "four", "five"],
  ],
  PFMERGE: [
    ["PFADD", "k", "a"],
    ["PFMERGE", "k", "other"],
  ],
  "BF.ADD": [
    ["BF.ADD", "k", "a"],
    ["BF.ADD", "k", "b"],
  ],
  "BF.ADD to a large filter": [
    ["BF.INSERT", "k", "CAPACITY", "100000", "ITEMS", "a"],
    ["BF.ADD", "k", "b"],
  ],
  "BF.MADD that grows the filter": [
    ["BF.INSERT", "k", "CAPACITY", "1", "ITEMS", "a"],
    ["BF.MADD", "k", ...many],
  ],
  "CF.ADD": [
    ["CF.ADD", "k", "a"],
    ["CF.ADD", "k", "b"],
  ],
  "CF.DEL": [
    ["CF.ADD", "k", "a"],
    ["CF.DEL", "k", "a"],
  ],
  "CMS.INCRBY": [
    ["CMS.INITBYDIM", "k", "1000", "5"],
    ["CMS.INCRBY", "k", "a", "1"],
  ],
  "CMS.MERGE": [
    ["CMS.INITBYDIM", "k", "1000", "5"],
    ["CMS.MERGE", "k", "1", "counted"],
  ],
  "TOPK.ADD": [
    ["TOPK.RESERVE", "k", "3"],
    ["TOPK.ADD", "k", "a"],
  ],
  "TDIGEST.ADD": [
    ["TDIGEST.CREATE", "k"],
    ["TDIGEST.ADD", "k", "1"],
  ],
};

describe("A snapshot that is in progress", () => {
  it.each(Object.entries(CHANGES))(
    "keeps the old value when the key is changed by %s",
    (_name, [before, change]) => {
      const evaluator = new Evaluator({ nowMs: () => 1_800_000_000_000 });
      const run = (words: readonly string[]): string =>
        evaluator.run(encodeRequest(words)).toString("latin1");
      run(["PFADD", "other", "z"]);
      run(["CMS.INITBYDIM", "counted", "1000", "5"]);
      run(["CMS.INCRBY", "counted", "z", "1"]);
      run(before);
      const hashBefore = evaluator.keyspace.stateHash();
      const segments = evaluator.keyspace.cold.segments.record();
      const snapshot = evaluator.keyspace.beginSnapshot();
      expect(run(change)).not.toMatch(/^-/);
      expect(evaluator.keyspace.stateHash()).not.toBe(hashBefore);
      const pieces: Buffer[] = [];
      const out: SnapshotBytes = {
        length: 0,
        append: (buffer, start, end) => pieces.push(Buffer.from(buffer.subarray(start, end))),
      };
      while (!snapshot.step(out, { slots: 1000, bytes: 1_000_000 }));
      const restored = new Keyspace({ hashSeed: 0x5eed });
      restored.cold.segments.restore(segments);
      const restoring = restored.restore();
      for (const piece of pieces) restoring.write(piece);
      restoring.end();
      expect(restored.stateHash()).toBe(hashBefore);
    },
  );
});
