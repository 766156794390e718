/**
 * Tests the repair of snapshots written by older releases. There, XTRIM failed to update a stream's metadata if it removed only a
 * row (a block of stream entries) whose entries had all been deleted.
 */
import { describe, expect, it } from "vitest";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { StreamId } from "../../src/keyspace/values/stream/stream-id.ts";
import { restored, snapshotOf } from "./snapshot-taking.ts";
import { findText, textRange } from "./keyspace-model.ts";

const NOW_MS = 1_800_000_000_000;
const ROW_ENTRIES = 2;

const idOf = (time: number): StreamId => new StreamId().toTime(time);

function empty(): Keyspace {
  const keyspace = new Keyspace({ hashSeed: 7 });
  keyspace.limits.streamNodeEntriesMax = ROW_ENTRIES;
  return keyspace;
}

function fill({ streams }: Keyspace, key: string, rows: number, value = "v"): void {
  streams.make(textRange(key), NOW_MS);
  const source = { buffer: Buffer.from(`f${value}`), starts: [0, 1], ends: [1, 2] };
  for (let time = 1; time <= rows * ROW_ENTRIES; time += 1) {
    streams.rows.append(idOf(time), source, 0, 2);
  }
  streams.close();
}

/**
 * Empties the given row and all earlier rows, then removes the given row. If `isWritten` is false, the stream's metadata is not
 * updated afterwards, which reproduces the old bug.
 */
function trim(keyspace: Keyspace, key: string, row: number, isWritten: boolean): void {
  const { streams } = keyspace;
  const before = (time: number): number =>
    streams.rows.trim({ lengthMax: Infinity, minId: idOf(time), isApproximate: false, limit: 0 });
  streams.open(findText(keyspace, key, NOW_MS));
  streams.rows.delete(idOf(row * ROW_ENTRIES));
  before(row * ROW_ENTRIES);
  streams.close();
  expect(before(row * ROW_ENTRIES + 1)).toBe(0);
  if (isWritten) streams.close();
}

function expectRepaired(prepare: (keyspace: Keyspace, isWritten: boolean) => void): void {
  const [stale, right] = [empty(), empty()];
  prepare(stale, false);
  prepare(right, true);
  expect(() => stale.checkInvariants()).toThrow("the pages of a collection");
  expect(restored(snapshotOf(stale)).stateHash()).toBe(right.stateHash());
}

describe("A stream whose metadata was not updated after a trim", () => {
  it("is repaired by a restore, whichever block of entries was trimmed, in short and long streams", () => {
    for (const rows of [1, 2, 3, 80]) {
      for (let row = 1; row <= rows; row += 1) {
        expectRepaired((keyspace, isWritten) => {
          fill(keyspace, "s", rows);
          trim(keyspace, "s", row, isWritten);
        });
      }
    }
  });

  it("is reconnected to its own B+ tree nodes by a restore, even if other streams have the same entry IDs or are also stale", () => {
    expectRepaired((keyspace, isWritten) => {
      fill(keyspace, "alike", 2, "a");
      fill(keyspace, "s", 2);
      fill(keyspace, "longer", 3, "l");
      trim(keyspace, "s", 1, isWritten);
      trim(keyspace, "longer", 2, isWritten);
    });
  });

  it("makes the restore fail if its B+ tree nodes cannot be distinguished from another stream's", () => {
    const keyspace = empty();
    for (const key of ["a", "b"]) {
      fill(keyspace, key, 2, key);
      trim(keyspace, key, 1, false);
    }
    expect(() => restored(snapshotOf(keyspace))).toThrow("a page is missing");
  });
});
