/** Applied entries are packed, and whoever reads the log finds what was appended. */
import { expect, test } from "vitest";
import { PACKED_BYTES_MAX } from "../src/entry-pack.ts";
import { PACK_ENTRIES, RaftLog } from "../src/log.ts";
import { EntryKind, type Entry } from "../src/types.ts";
import { Bench } from "./harness/bench.ts";

const COUNT = 8 * PACK_ENTRIES;

/** Terms end, and other kinds and empty entries stand, at all places of a pack. */
function entryAt(index: number, bytes = index % 13): Entry {
  const kind = index % 21 === 1 ? EntryKind.NoOp : EntryKind.Normal;
  return { index, term: 1 + Math.floor(index / 97), kind, data: new Uint8Array(bytes).fill(index) };
}

function logOf(entries: readonly Entry[]): RaftLog {
  const log = new RaftLog({ index: 0, term: 0 });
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
  ["as it is", () => undefined],
  ["when it forgets half a pack", (log) => log.compactTo(1.5 * PACK_ENTRIES)],
  ["when it forgets more than is packed", (log) => log.compactTo(COUNT - 9)],
  ["when its end is cut", (log) => log.cutFrom(COUNT - 3)],
  ["behind a snapshot", (log) => log.reset(COUNT + 7, entryAt(COUNT + 7).term)],
])("a packed log reads like a plain one %s, and as it grows", (_, change) => {
  const entries = Array.from({ length: COUNT }, (__, at) => entryAt(at + 1));
  const [packed, plain] = [logOf(entries), logOf(entries)];
  packed.packTo(COUNT - 5);
  for (const log of [packed, plain]) change(log);
  expect(allThatCanBeRead(packed)).toEqual(allThatCanBeRead(plain));
  for (let count = 0; count < COUNT; count += 1) {
    for (const log of [packed, plain]) log.append(entryAt(log.lastIndex + 1));
    packed.packTo(packed.lastIndex);
  }
  expect(allThatCanBeRead(packed)).toEqual(allThatCanBeRead(plain));
});

test("entries above PACKED_BYTES_MAX and the latest ones are not copied", () => {
  const entries = Array.from({ length: COUNT }, (_, at) => entryAt(at + 1));
  entries[3] = entryAt(4, PACKED_BYTES_MAX);
  entries[4] = entryAt(5, PACKED_BYTES_MAX + 1);
  const log = logOf(entries);
  log.packTo(COUNT);
  const read = log.slice(1, COUNT);
  expect(read).toEqual(entries);
  expect(read[3].data.buffer).toBe(read[5].data.buffer);
  expect(read[4]).toBe(entries[4]);
  expect(read.at(-PACK_ENTRIES)).toBe(entries.at(-PACK_ENTRIES));
});

test("a follower that has fallen behind is sent from packs what the other one was sent", () => {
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
