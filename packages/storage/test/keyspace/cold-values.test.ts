/**
 * Cold values are stored on disk in segments, and their keys hold stubs that point to them. These tests cover strings. Cold
 * collections are covered by the state machine's property test, which can run their commands.
 */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import type { ColdRecord, ColdValues } from "../../src/keyspace/cold/cold-segments.ts";
import { COLD_VALUE_BYTES_MIN } from "../../src/keyspace/cold/cold-entries.ts";
import { COLD_KEY_BYTES_MAX } from "../../src/keyspace/entries/entry-layout.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { beginStateHash } from "../../src/keyspace/state-hash.ts";
import { apply, operations, type Operation, type Pair } from "./operations.ts";
import { CheckedValues, CollectedBytes, finish, snapshotOf } from "./snapshot-taking.ts";
import {
  expectSame,
  findText,
  removeText,
  setText,
  KeyspaceModel,
  valueOf,
} from "./keyspace-model.ts";

const SEGMENT_BYTES = 4096;

type Step =
  | Operation
  | { kind: "spill"; every: number; segmentBytes: number }
  | { kind: "seal" | "flushLazily" | "makeRoom" | "slice" };

const spills = fc.record({
  kind: fc.constant("spill" as const),
  every: fc.integer({ min: 1, max: 3 }),
  segmentBytes: fc.constantFrom(SEGMENT_BYTES, 100_000),
});
const others = fc.constantFrom("seal", "flushLazily", "makeRoom", "slice", "slice", "slice");
const steps = fc.array(
  fc.oneof(
    { weight: 8, arbitrary: operations },
    { weight: 2, arbitrary: spills },
    { weight: 3, arbitrary: others.map((kind) => ({ kind })) },
  ),
  { maxLength: 70, size: "max" },
) as fc.Arbitrary<Step[]>;

function runSteps(pair: Pair, script: readonly Step[], slice: () => unknown): void {
  const { keyspace, model } = pair;
  for (const step of script) {
    if (step.kind === "spill") {
      [...model.entries.keys()].forEach((key, at) => {
        const ref = findText(keyspace, key, 0);
        const moves = keyspace.cold.isCold(ref) || keyspace.cold.isEligible(ref, 1);
        if (moves && at % step.every === 0) keyspace.cold.spill(ref, step.segmentBytes);
      });
    } else if (step.kind === "flushLazily") {
      keyspace.clearDatabaseLazily();
      model.entries.clear();
    } else if (step.kind === "seal") keyspace.cold.segments.seal();
    else if (step.kind === "makeRoom") keyspace.makeRoom();
    else if (step.kind === "slice") slice();
    else apply(pair, step as Operation);
  }
  keyspace.checkInvariants();
  expectSame(keyspace, model);
}

function restored(record: ColdRecord | null, bytes: Buffer, coldValues?: ColdValues): Keyspace {
  const keyspace = new Keyspace({ hashSeed: 7, coldValues });
  keyspace.cold.segments.restore(record);
  const restore = keyspace.restore();
  for (let at = 0; at < bytes.length; at += 1001) restore.write(bytes.subarray(at, at + 1001));
  restore.end();
  keyspace.checkInvariants();
  return keyspace;
}

function spill(keyspace: Keyspace, key: string, value: string): void {
  keyspace.cold.spill(setText(keyspace, key, value), SEGMENT_BYTES);
}

describe("a keyspace with cold values", () => {
  it("behaves like a plain Map under random operations, also in its snapshots and its incrementally computed state hash", async () => {
    const property = fc.property(steps, steps, steps, (before, duringSnapshot, duringHash) => {
      const coldValues = new CheckedValues();
      const keyspace = new Keyspace({ hashSeed: 7, coldValues });
      const { segments } = keyspace.cold;
      const pair = { keyspace, model: new KeyspaceModel(), nowMs: 1_800_000_000_000 };
      runSteps(pair, before, () => undefined);

      const [model, hash, record] = [pair.model.clone(), keyspace.stateHash(), segments.record()];
      const [digest, { totalBytes }] = [segments.digest(), keyspace.sizes];
      const snapshot = keyspace.beginSnapshot();
      const out = new CollectedBytes();
      runSteps(pair, duringSnapshot, () => {
        out.beginSlice();
        snapshot.step(out, { slots: 3, bytes: 2000 });
      });
      const copy = restored(record, finish(snapshot, out), coldValues);
      expectSame(copy, model);
      expect(copy.stateHash()).toBe(hash);
      expect(copy.cold.segments.digest()).toBe(digest);
      expect(copy.sizes.totalBytes).toBe(totalBytes);

      const expectedHash = keyspace.stateHash();
      const walk = beginStateHash(keyspace);
      let isDone = false;
      const slice = (): boolean => (isDone ||= walk.step({ slots: 3, bytes: 2000 }));
      runSteps(pair, duringHash, slice);
      while (!slice());
      expect(walk.hex()).toBe(expectedHash);
    });
    await fc.assert(property, { numRuns: scaled(60) });
  });

  it("keeps its pointers to on-disk values (stubs) intact when its memory is compacted during a snapshot", () => {
    const coldValues = new CheckedValues();
    const keyspace = new Keyspace({ hashSeed: 7, coldValues });
    const keyOf = (number: number): string => String(number).padEnd(2000);
    for (let number = 0; number < 8000; number++) spill(keyspace, keyOf(number), `v${number}`);
    for (let number = 0; number < 8000; number++) {
      if (number % 20 !== 0) removeText(keyspace, keyOf(number));
    }
    const refs = (): number[] => [0, 4000, 7980].map((at) => findText(keyspace, keyOf(at), 0));
    const [refsBefore, record] = [refs(), keyspace.cold.segments.record()];
    const snapshot = keyspace.beginSnapshot();
    for (let step = 0; step < 3000; step++) keyspace.makeRoom();
    expect(refs()).not.toEqual(refsBefore);
    keyspace.checkInvariants();
    const copy = restored(record, finish(snapshot, new CollectedBytes()), coldValues);
    expect(copy.stateHash()).toBe(keyspace.stateHash());
    expect(refs().map((ref) => String(valueOf(keyspace, ref)))).toEqual(["v0", "v4000", "v7980"]);
  });

  it("moves a value to disk only if the value and its key are within the size limits", () => {
    const keyspace = new Keyspace({ hashSeed: 7 });
    const isEligible = (keyBytes: number, valueBytes: number): boolean =>
      keyspace.cold.isEligible(setText(keyspace, "k".repeat(keyBytes), "v".repeat(valueBytes)));
    expect(isEligible(1, COLD_VALUE_BYTES_MIN - 1)).toBe(false);
    expect(isEligible(COLD_KEY_BYTES_MAX + 1, COLD_VALUE_BYTES_MIN)).toBe(false);
    expect(isEligible(COLD_KEY_BYTES_MAX, COLD_VALUE_BYTES_MIN)).toBe(true);
    const longest = findText(keyspace, "k".repeat(COLD_KEY_BYTES_MAX), 0);
    const cold = keyspace.setExpireAt(keyspace.cold.spill(longest, SEGMENT_BYTES), 5000);
    expect(keyspace.cold.isCold(cold)).toBe(true);
    keyspace.checkInvariants();
  });

  it("closes a segment before it would exceed the segment size, and gives a larger value its own segment", () => {
    const keyspace = new Keyspace({ hashSeed: 7 });
    for (const [at, bytes] of [3000, 1097, 10_000, 4095, 1, 7].entries()) {
      spill(keyspace, `k${at}`, "v".repeat(bytes));
    }
    const { sealed, open } = keyspace.cold.segments.record()!;
    expect(sealed.map(([, sizeBytes]) => sizeBytes)).toEqual([3000, 1097, 10_000, 4096]);
    expect(open).toHaveLength(7);
  });
});

describe("a snapshot with cold values", () => {
  const source = new Keyspace({ hashSeed: 7 });
  spill(source, "sealed", "s".repeat(SEGMENT_BYTES));
  spill(source, "open", "o".repeat(300));
  const bytes = snapshotOf(source);
  const record = source.cold.segments.record()!;
  const [[id, sizeBytes, checksum]] = record.sealed;

  /** Returns the snapshot with the first numbers in the stub of "open" replaced: its length, segment and offset. */
  function withStub(...numbers: number[]): Buffer {
    const changed = Buffer.from(bytes);
    numbers.forEach((number, at) =>
      changed.writeUInt32LE(number, bytes.indexOf("open") + 4 + 4 * at),
    );
    return changed;
  }

  it("is restored as it was written", () => {
    expect(restored(record, withStub(300, 2, 0)).stateHash()).toBe(source.stateHash());
  });

  it.each([
    ["is empty", [0]],
    ["ends beyond its segment", [300, 2, 1]],
    ["names an unknown segment", [300, 3]],
  ])("is refused if a stub (a pointer to a value on disk) %s", (_name, numbers) => {
    expect(() => restored(record, withStub(...numbers))).toThrow(
      expect.objectContaining({ code: "RESTORE_INVALID_VALUES" }),
    );
  });

  it("is refused if two stubs (pointers to values on disk) point to the same bytes", () => {
    expect(() => restored(record, withStub(300, 1))).toThrow(
      expect.objectContaining({ code: "RESTORE_MALFORMED" }),
    );
  });

  it.each<[string, ColdRecord | null]>([
    ["is missing", null],
    ["lacks a segment", { ...record, sealed: [] }],
    ["has a shorter segment", { ...record, sealed: [[id, sizeBytes - 1, checksum]] }],
  ])("is refused if its segment table %s", (_name, table) => {
    expect(() => restored(table, bytes)).toThrow(
      expect.objectContaining({ code: "RESTORE_INVALID_VALUES" }),
    );
  });

  it("drops on restore a segment that holds no key's value, so that its file can be deleted", () => {
    const sealed = [...record.sealed, [2, 10, 0] as const];
    const keyspace = restored({ ...record, sealed, openId: 3 }, withStub(300, 3));
    expect([...keyspace.cold.segments.sealed.keys()]).toEqual([id]);
    keyspace.checkInvariants();
  });

  it.each<[string, unknown]>([
    ["IDs that do not increase", { ...record, sealed: [...record.sealed, ...record.sealed] }],
    ["an empty segment", { ...record, sealed: [[id, 0, 0]] }],
    ["a fractional size", { ...record, sealed: [[id, 0.5, 0]] }],
    ["an open segment among the sealed ones", { ...record, openId: id }],
    ["no bytes for the open segment", { ...record, open: "text" }],
  ])("is refused if its segment table has %s", (_name, table) => {
    expect(() => restored(table as ColdRecord, bytes)).toThrow(RangeError);
  });
});
