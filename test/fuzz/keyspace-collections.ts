/** Fills a keyspace with collections of all types and encodings, and reads them back. */
import { type Keyspace, StreamId, ValueType, type VectorForm } from "@ferrite/storage";
import type { Prng } from "../compat/prng.ts";

export const NOW_MS = 1_800_000_000_000;
/** More elements than a packed collection holds. */
const MANY = 150;
const SIZES: readonly (readonly [name: string, count: number])[] = [
  ["few", 3],
  ["many", MANY],
];
const FORM: VectorForm = { quantization: 1, links: 16, dimensions: 8, inputDimensions: 0 };

interface Bytes {
  readonly buffer: Buffer;
  readonly start: number;
  readonly end: number;
}

function range(text: string): Bytes {
  return { buffer: Buffer.from(text), start: 0, end: text.length };
}

export function addCollections(keyspace: Keyspace, random: Prng): void {
  const { limits } = keyspace;
  limits.hashPackedEntriesMax = 3;
  limits.setIntegersMax = 3;
  limits.sortedSetPackedEntriesMax = 3;
  limits.streamNodeEntriesMax = 5;
  for (const [name, count] of SIZES) {
    addSets(keyspace, random, name, count);
    addHash(keyspace, random, name, count);
    addList(keyspace, random, name, count);
    addSortedSet(keyspace, random, name, count);
  }
  addStream(keyspace, random);
  addVectorSet(keyspace, random);
  // A deleted list whose pages are still waiting to be freed.
  addList(keyspace, random, "gone", MANY);
  const gone = range("list gone");
  keyspace.remove(gone.buffer, gone.start, gone.end, NOW_MS);
}

function addSets({ sets }: Keyspace, random: Prng, name: string, count: number): void {
  for (const member of ["", "m"]) {
    sets.edit(range(`set ${name} ${member}`), 0, NOW_MS);
    for (let at = 0; at < count; at++) sets.add(range(`${member}${random.below(100_000)}`));
  }
}

function addHash({ hashes }: Keyspace, random: Prng, name: string, count: number): void {
  hashes.edit(range(`hash ${name}`), 0, NOW_MS);
  for (let at = 0; at < count; at++) {
    const field = range(`f${at}`);
    hashes.put(field, range("v"));
    if (count === MANY && at % 5 === 0) hashes.setDeadline(field, NOW_MS + random.below(1e9));
  }
}

function addList({ lists }: Keyspace, random: Prng, name: string, count: number): void {
  const { writer } = lists;
  writer.beginNew(range(`list ${name}`), "end", NOW_MS);
  for (let at = 0; at < count; at++) {
    const { buffer, start, end } = range(random.pick(["", "12.5", `job:${at}`, "x".repeat(300)]));
    writer.bulkRange(buffer, start, end);
  }
  writer.end();
}

function addSortedSet({ sortedSets }: Keyspace, random: Prng, name: string, count: number): void {
  let ref = sortedSets.make(range(`sorted set ${name}`), NOW_MS);
  for (let at = 0; at < count; at++) {
    const { buffer, start, end } = range(`m${at}`);
    sortedSets.find(ref, buffer, start, end);
    ref = sortedSets.put(ref, random.pick([-1.5, 0, 1, random.below(1000), Infinity]));
  }
}

function addStream({ streams }: Keyspace, random: Prng): void {
  const group = range("group");
  streams.make(range("stream"), NOW_MS);
  streams.group.record.clear();
  for (let at = 1; at <= 30; at++) {
    const fields = random.oneIn(5) ? "other" : "field";
    const buffer = Buffer.from(`${fields}2026`);
    const source = { buffer, starts: [0, fields.length], ends: [fields.length, buffer.length] };
    streams.rows.append(new StreamId().toTime(at), source, 0, 2);
  }
  streams.rows.delete(new StreamId().toTime(7));
  for (let at = 1; at <= 6; at++) {
    streams.group.see(range(random.pick(["a", "b"])), NOW_MS);
    streams.group.deliver(new StreamId().toTime(at), streams.group.consumer.number, NOW_MS, at);
  }
  streams.group.close(group);
  streams.close();
}

function addVectorSet({ vectorSets }: Keyspace, random: Prng): void {
  vectorSets.make(range("vectors"), FORM, NOW_MS);
  for (let at = 0; at < 40; at++) {
    const bytes = new Uint8Array(FORM.dimensions).fill(random.below(100));
    const attribute = random.oneIn(3) ? range("{}") : null;
    vectorSets.put(range(`element ${at}`), { bytes, norm: 1, range: 1 }, attribute);
  }
}

/** Reads every element of every collection, and throws if a count is wrong. */
export function readCollections(keyspace: Keyspace): void {
  keyspace.forEach(0, (ref) => {
    const type = keyspace.type(ref);
    const [count, length] = READERS[type]?.(keyspace, ref) ?? [0, 0];
    if (count !== length) throw new Error(`type ${type}: ${count} elements are read of ${length}`);
  });
}

/** Returns how many elements were read, and how many there should be. */
type Reader = (keyspace: Keyspace, ref: number) => readonly [read: number, length: number];

const READERS: Readonly<Partial<Record<number, Reader>>> = {
  [ValueType.Set]({ sets }, ref) {
    let count = 0;
    const set = sets.open(ref, 0);
    while (set.next()) count += set.end >= set.start ? 1 : NaN;
    return [count, set.length];
  },
  [ValueType.Hash]({ hashes }, ref) {
    let count = 0;
    hashes.open(ref, NOW_MS);
    while (hashes.next()) count += hashes.valueEnd >= hashes.fieldStart ? 1 : NaN;
    return [count, hashes.length];
  },
  [ValueType.List]({ lists }, ref) {
    let count = 0;
    const sink = {
      bulkRange(buffer: Buffer, start: number, end: number) {
        count += start <= end && end <= buffer.length ? 1 : NaN;
      },
    };
    const length = lists.length(ref);
    lists.read(ref, 0, length, sink);
    lists.readBackward(ref, length - 1, length, sink);
    return [count, 2 * length];
  },
  [ValueType.SortedSet]({ sortedSets }, ref) {
    let count = 0;
    const length = sortedSets.length(ref);
    for (const isReverse of [false, true]) {
      const walk = sortedSets.walk(ref, isReverse ? length - 1 : 0, length, isReverse);
      while (walk.next()) count += walk.end >= walk.start ? 1 : NaN;
    }
    return [count, 2 * length];
  },
  [ValueType.Stream]({ streams }, ref) {
    streams.open(ref);
    const { head, range: entries, group } = streams;
    if (head.length > 0) entries.openForwards(new StreamId());
    for (let left = head.length; left > 0; left--) {
      entries.next();
      for (let field = entries.entry.fieldCount; field > 0; field--) entries.entry.nextField();
    }
    for (let rank = 0; rank < head.groups.count; rank++) {
      group.openAt(rank);
      if (group.seekPending(new StreamId())) group.nameOf(group.pending.consumer);
    }
    return [head.length, head.length];
  },
  [ValueType.VectorSet]({ vectorSets }, ref) {
    let count = 0;
    vectorSets.open(ref);
    vectorSets.begin();
    while (vectorSets.next()) count += vectorSets.nameEnd >= vectorSets.nameStart ? 1 : NaN;
    return [count, vectorSets.count];
  },
};
