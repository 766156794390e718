/**
 * To save memory, the Raft log copies groups of applied entries ("packs") into shared chunks. These tests check that reading the
 * log still returns what was appended.
 */
import { expect, test } from "vitest";
import { PACKED_BYTES_MAX } from "../src/entry-pack.ts";
import { PACK_BYTES, PACK_ENTRIES, RaftLog } from "../src/log.ts";
import type { LogMemory } from "../src/packed-bytes.ts";
import { EntryKind, type Entry } from "../src/types.ts";
import { Bench } from "./harness/bench.ts";

const COUNT = 8 * PACK_ENTRIES;

/** Builds entries so that term changes, no-ops and empty entries occur at every position in a pack. */
function entryAt(index: number, bytes = index % 13): Entry {
  const kind = index % 21 === 1 ? EntryKind.NoOp : EntryKind.Normal;
  return { index, term: 1 + Math.floor(index / 97), kind, data: new Uint8Array(bytes).fill(index) };
}

/**
 * Hands out chunks so small that entries span several of them. A chunk that is given back is overwritten with garbage and reused,
 * so that a stale reference is noticed.
 */
class ReusedMemory implements LogMemory {
  readonly chunkBytes = 7;
  readonly spare: Uint8Array[] = [];
  takenCount = 0;

  take(): Uint8Array {
    this.takenCount += 1;
    return this.spare.pop() ?? new Uint8Array(this.chunkBytes);
  }

  giveBack(chunk: Uint8Array): void {
    this.takenCount -= 1;
    this.spare.push(chunk.fill(0xee));
  }
}

function logOf(entries: readonly Entry[], memory?: LogMemory): RaftLog {
  const log = new RaftLog({ index: 0, term: 0 }, memory);
  for (const entry of entries) log.append(entry);
  return log;
}

function allThatCanBeRead(log: RaftLog): unknown[] {
  const each = log.slice(log.firstIndex, log.lastIndex).map((entry) => {
    const { index } = entry;
    return [entry, log.termAt(index), log.dataBytesOf(index, index + 3), log.sliceBytes(index, 20)];
  });
  return [log.dataBytes, log.lastTerm, each];
}

test.each<[string, (log: RaftLog) => void]>([
  ["without changes", () => undefined],
  ["after compacting half a pack", (log) => log.compactTo(1.5 * PACK_ENTRIES)],
  ["after compacting more than is packed", (log) => log.compactTo(COUNT - 9)],
  ["after truncating its tail", (log) => log.cutFrom(COUNT - 3)],
  ["after a snapshot", (log) => log.reset(COUNT + 7, entryAt(COUNT + 7).term)],
])(
  "a packed log reads the same as an unpacked log %s, and also after more entries are appended",
  (_, change) => {
    const entries = Array.from({ length: COUNT }, (__, at) => entryAt(at + 1));
    const [packed, plain] = [logOf(entries, new ReusedMemory()), logOf(entries)];
    packed.packTo(COUNT - 5);
    for (const log of [packed, plain]) change(log);
    expect(allThatCanBeRead(packed)).toEqual(allThatCanBeRead(plain));
    for (let count = 0; count < COUNT; count += 1) {
      for (const log of [packed, plain]) log.append(entryAt(log.lastIndex + 1));
      packed.packTo(packed.lastIndex);
    }
    expect(allThatCanBeRead(packed)).toEqual(allThatCanBeRead(plain));
  },
);

test("entries that were read stay unchanged when their chunks are reused", () => {
  const entries = Array.from({ length: COUNT }, (_, at) => entryAt(at + 1));
  const memory = new ReusedMemory();
  const log = logOf(entries, memory);
  log.packTo(COUNT);
  const read = log.slice(1, COUNT);
  for (let count = 0; count < 5 * COUNT; count += 1) {
    log.append(entryAt(log.lastIndex + 1));
    log.packTo(log.lastIndex);
    log.compactTo(log.lastIndex - COUNT);
    // The log may hold two chunks beyond its data: one that is partly compacted, and one that is partly filled.
    expect((memory.takenCount - 2) * memory.chunkBytes).toBeLessThan(log.dataBytes);
    expect(log.slice(log.firstIndex, log.firstIndex)).toEqual([entryAt(log.firstIndex)]);
  }
  expect(read).toEqual(entries);
  log.reset(log.lastIndex + 1, log.lastTerm);
  expect(memory.takenCount).toBeLessThanOrEqual(1);
});

test("a few large entries are packed once they total PACK_BYTES and another PACK_BYTES of entries follow them", () => {
  const entries = [2, 3, 4, 5].map((index) => entryAt(index, PACK_BYTES / 2));
  const log = logOf([entryAt(1), ...entries]);
  log.compactTo(1);
  const areCopies = (): boolean[] => log.slice(2, 5).map((entry, at) => entry !== entries[at]);
  log.packTo(4);
  expect(areCopies()).toEqual([false, false, false, false]);
  log.packTo(5);
  expect(areCopies()).toEqual([true, true, false, false]);
});

test("entries larger than PACKED_BYTES_MAX and the latest entries are not copied into packs", () => {
  const entries = Array.from({ length: COUNT }, (_, at) => entryAt(at + 1));
  entries[3] = entryAt(4, PACKED_BYTES_MAX);
  entries[4] = entryAt(5, PACKED_BYTES_MAX + 1);
  const log = logOf(entries);
  log.packTo(COUNT);
  const read = log.slice(1, COUNT);
  expect(read[3] === entries[3]).toBe(false);
  expect(Buffer.compare(read[3].data, entries[3].data)).toBe(0);
  expect(read[4]).toBe(entries[4]);
  expect(read.at(-PACK_ENTRIES)).toBe(entries.at(-PACK_ENTRIES));
});

test("a lagging follower gets the same entries from the packed log that the other follower got before packing", () => {
  const leader = new Bench({ id: "a" }).makeLeader().acknowledge("b").forget();
  const sentTo = (peer: string): Entry[] =>
    leader.take("append").flatMap(({ to, entries }) => (to === peer ? entries : []));
  for (let count = 0; count < COUNT; count += 1) leader.propose().acknowledge("b");
  const first = sentTo("b");
  leader.acknowledge("c", 1);
  const late = sentTo("c");
  expect(late).toEqual(first.slice(0, late.length));
  expect(late[0].data.buffer).toBe(late[1].data.buffer);
  expect(late[0]).not.toBe(first[0]);
});

test("entries whose data is in pooled memory are not packed, and each is released for reuse exactly once, after it is both compacted and durable", () => {
  const entries = Array.from({ length: COUNT }, (_, at) => entryAt(at + 1));
  const memory = Object.assign(new ReusedMemory(), {
    isPooled: (data: Uint8Array) => data.length === 12,
  });
  const log = logOf(entries, memory);
  log.packTo(COUNT);
  expect(allThatCanBeRead(log)).toEqual(allThatCanBeRead(logOf(entries)));
  expect(log.takeReleased(COUNT)).toEqual([]);
  log.compactTo(40);
  expect(log.takeReleased(24)[0]).toBe(entries[11]);
  expect(log.takeReleased(COUNT).map(({ index }) => index)).toEqual([25, 38]);
  log.reset(COUNT + 1, 9);
  expect(log.takeReleased(Infinity)).toEqual([]);
});
