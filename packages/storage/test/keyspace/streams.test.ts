/**
 * Applies the same operations to streams and to arrays, and compares the results. The blocks that store stream entries are kept
 * small, so that a few entries fill many blocks.
 */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import type { KeyspaceSnapshot } from "../../src/keyspace/entries/ports.ts";
import { KeyspaceError } from "../../src/keyspace/entries/errors.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { StreamId } from "../../src/keyspace/values/stream/stream-id.ts";
import { ValueType } from "../../src/keyspace/values/value-type.ts";
import { CollectedBytes, finish, restored, snapshotOf } from "./snapshot-taking.ts";
import { findText, textRange } from "./keyspace-model.ts";

const NOW_MS = 1_800_000_000_000;
const KEY = "s";
const COPY = "copy";
const GROUP = textRange("group");

interface Entry {
  readonly time: number;
  readonly strings: readonly string[];
}

interface Pending {
  consumer: string;
  deliveries: number;
}

function idOf(time: number): StreamId {
  return new StreamId().toTime(time);
}

function timeOf(id: StreamId): number {
  return id.buffer.readUInt32BE(0) * 2 ** 32 + id.buffer.readUInt32BE(4);
}

class Pair {
  keyspace = new Keyspace({ hashSeed: 7 });
  entries: Entry[] = [];
  added = 0;
  readonly pending = new Map<number, Pending>();
  readonly consumers = new Set<string>();
  #time = 1;
  #running: { snapshot: KeyspaceSnapshot; out: CollectedBytes; hash: string } | null = null;

  constructor() {
    this.#limit();
    const { streams } = this.keyspace;
    streams.make(textRange(KEY), NOW_MS);
    streams.group.record.clear();
    streams.group.close(GROUP);
    streams.close();
  }

  #limit(): void {
    this.keyspace.limits.streamNodeEntriesMax = 5;
    this.keyspace.limits.streamNodeBytesMax = 400;
  }

  #open(): Keyspace["streams"] {
    const { streams } = this.keyspace;
    streams.open(findText(this.keyspace, KEY, NOW_MS));
    streams.group.open(GROUP);
    return streams;
  }

  #close({ group }: Keyspace["streams"]): void {
    group.close(GROUP);
    this.keyspace.streams.close();
  }

  append(step: number, strings: readonly string[]): void {
    this.#time += step;
    const buffers = strings.map((text) => Buffer.from(text));
    const ends = buffers.map((_, position) => Buffer.concat(buffers.slice(0, position + 1)).length);
    const starts = [0, ...ends.slice(0, -1)];
    const source = { buffer: Buffer.concat(buffers), starts, ends };
    const streams = this.#open();
    streams.rows.append(idOf(this.#time), source, 0, strings.length);
    this.#close(streams);
    this.entries.push({ time: this.#time, strings });
    this.added += 1;
  }

  #pick(position: number): number {
    return this.entries.length === 0 ? 0 : this.entries[position % this.entries.length].time;
  }

  delete(position: number): void {
    const time = this.#pick(position);
    const streams = this.#open();
    const isThere = this.entries.some((entry) => entry.time === time);
    expect(streams.rows.delete(idOf(time))).toBe(isThere);
    this.#close(streams);
    this.entries = this.entries.filter((entry) => entry.time !== time);
  }

  trim(position: number, isById: boolean): void {
    const lengthMax = position % (this.entries.length + 1);
    const time = this.#pick(position);
    const streams = this.#open();
    const trimmed = streams.rows.trim({
      lengthMax: isById ? Infinity : lengthMax,
      minId: isById ? idOf(time) : null,
      isApproximate: false,
      limit: 0,
    });
    this.#close(streams);
    const left = isById
      ? this.entries.filter((entry) => entry.time >= time)
      : this.entries.slice(this.entries.length - lengthMax);
    expect(trimmed).toBe(this.entries.length - left.length);
    this.entries = left;
  }

  deliver(position: number, consumer: string): void {
    const time = this.#pick(position);
    const { deliveries } = this.pending.get(time) ?? { deliveries: 0 };
    const streams = this.#open();
    streams.group.see(textRange(consumer), NOW_MS);
    const { number } = streams.group.consumer;
    streams.group.deliver(idOf(time), number, NOW_MS, deliveries + 200);
    this.#close(streams);
    this.consumers.add(consumer);
    this.pending.set(time, { consumer, deliveries: deliveries + 200 });
  }

  acknowledge(position: number): void {
    const time = [...this.pending.keys()][position % (this.pending.size + 1)] ?? 0;
    const streams = this.#open();
    expect(streams.group.acknowledge(idOf(time))).toBe(this.pending.delete(time));
    this.#close(streams);
  }

  deleteConsumer(consumer: string): void {
    const streams = this.#open();
    const isThere = streams.group.findConsumer(textRange(consumer));
    expect(isThere).toBe(this.consumers.delete(consumer));
    if (isThere) streams.group.deleteConsumer(textRange(consumer));
    this.#close(streams);
    for (const [time, { consumer: owner }] of this.pending) {
      if (owner === consumer) this.pending.delete(time);
    }
  }

  /** Copies the stream, then replaces the original with the copy. */
  copy(): void {
    const copied = this.keyspace.copyTo(
      findText(this.keyspace, KEY, NOW_MS),
      textRange(COPY),
      NOW_MS,
    );
    this.keyspace.checkInvariants();
    this.keyspace.moveTo(copied, textRange(KEY), NOW_MS);
  }

  /**
   * The first call starts a snapshot, which stays open while the stream changes. The next call finishes that snapshot and checks
   * it.
   */
  snapshot(): void {
    if (this.#running === null) {
      const hash = this.keyspace.stateHash();
      const out = new CollectedBytes();
      const snapshot = this.keyspace.beginSnapshot();
      snapshot.step(out, { slots: 3, bytes: 100 });
      this.#running = { snapshot, out, hash };
      return;
    }
    const { snapshot, out, hash } = this.#running;
    this.#running = null;
    expect(restored(finish(snapshot, out)).stateHash()).toBe(hash);
  }

  /** Replaces the keyspace with a copy restored from its snapshot, and checks that the state hash is unchanged. */
  restore(): void {
    if (this.#running !== null) this.snapshot();
    const hash = this.keyspace.stateHash();
    this.keyspace = restored(snapshotOf(this.keyspace));
    this.#limit();
    expect(this.keyspace.stateHash()).toBe(hash);
  }

  expectSame(): void {
    this.keyspace.makeRoom();
    this.keyspace.checkInvariants();
    const { head, range, group } = this.#open();
    expect([head.length, head.added]).toEqual([this.entries.length, this.added]);
    expect(timeOf(head.firstId)).toBe(this.entries[0]?.time ?? 0);
    expect(this.#read("next")).toEqual(this.entries);
    expect(this.#read("previous")).toEqual(this.entries.toReversed());
    for (const [position, { time }] of this.entries.entries()) {
      expect(range.count(idOf(time), new StreamId().toLast(), 7)).toBe(
        Math.min(this.entries.length - position, 7),
      );
      expect(range.count(new StreamId(), idOf(time), Infinity)).toBe(position + 1);
    }
    expect(group.record.pending.count).toBe(this.pending.size);
    for (const [time, { consumer, deliveries }] of this.pending) {
      expect(group.findPending(idOf(time))).toBe(true);
      const name = group.nameOf(group.pending.consumer);
      expect(Buffer.from(name.buffer.subarray(name.start, name.end)).toString()).toBe(consumer);
      expect(group.pending.deliveries).toBe(deliveries);
    }
    const walked: number[] = [];
    for (let isThere = group.seekPending(new StreamId()); isThere; isThere = group.nextPending()) {
      walked.push(timeOf(group.pendingId));
    }
    expect(walked).toEqual([...this.pending.keys()].toSorted((a, b) => a - b));
    for (const consumer of this.consumers) this.#expectOwned(consumer);
  }

  #expectOwned(consumer: string): void {
    const { group } = this.keyspace.streams;
    expect(group.findConsumer(textRange(consumer))).toBe(true);
    const { number } = group.consumer;
    const owned: number[] = [];
    let isThere = group.seekOwned(number, new StreamId());
    for (; isThere; isThere = group.nextOwned(number)) owned.push(timeOf(group.pendingId));
    const expected = [...this.pending].filter(([, { consumer: owner }]) => owner === consumer);
    expect(owned).toEqual(expected.map(([time]) => time).toSorted((a, b) => a - b));
    expect(group.ownedCount(number)).toBe(owned.length);
  }

  #read(direction: "next" | "previous"): Entry[] {
    const { range, head } = this.keyspace.streams;
    if (head.length > 0 && direction === "next") range.openForwards(new StreamId());
    else if (head.length > 0) range.openBackwards(head.lastId);
    return Array.from({ length: head.length }, () => {
      range[direction]();
      const { entry } = range;
      const strings = Array.from({ length: entry.fieldCount }, () => {
        entry.nextField();
        const { buffer, fieldStart, fieldEnd, valueBuffer, valueStart, valueEnd } = entry;
        return [
          buffer.toString("latin1", fieldStart, fieldEnd),
          valueBuffer.toString("latin1", valueStart, valueEnd),
        ];
      });
      return { time: timeOf(entry.id), strings: strings.flat() };
    });
  }
}

/** Returns the number of stream entries in a snapshot, or null if the snapshot is refused. */
function tryToRead(snapshot: Buffer): number | null {
  let keyspace: Keyspace;
  try {
    keyspace = restored(snapshot);
  } catch (error) {
    expect(error).toBeInstanceOf(KeyspaceError);
    return null;
  }
  const ref = findText(keyspace, KEY, NOW_MS);
  if (ref === 0 || keyspace.type(ref) !== ValueType.Stream) return 0;
  const { streams } = keyspace;
  const { head, range, group } = streams;
  streams.open(ref);
  if (head.length > 0) range.openForwards(new StreamId());
  for (let left = head.length; left > 0; left -= 1) {
    range.next();
    for (let field = range.entry.fieldCount; field > 0; field -= 1) range.entry.nextField();
  }
  for (let rank = 0; rank < head.groups.count; rank += 1) {
    group.openAt(rank);
    if (group.seekPending(new StreamId())) group.nameOf(group.pending.consumer);
  }
  return head.length;
}

const position = fc.nat({ max: 1000 });
const consumer = fc.constantFrom("a", "b", "c");
/**
 * Streams store a value such as "job:12" compactly, as a shared text prefix and a numeric suffix. These values lie on both sides of
 * the length limits of the two parts.
 */
const stemmed = fc
  .tuple(
    fc.constantFrom("job", "job", "job", "jo", "jobs", "s".repeat(40), "s".repeat(41)),
    fc.constantFrom("", "7", ":12", "-1.5", "1".repeat(19), "1".repeat(20), "1x"),
  )
  .map(([stem, digits]) => stem + digits);
const value = fc.oneof(
  { weight: 8, arbitrary: fc.constantFrom("", "1", "2026-12-23", "value", "x".repeat(60)) },
  { weight: 8, arbitrary: stemmed },
  { weight: 1, arbitrary: fc.integer({ min: 240, max: 700 }).map((n) => "y".repeat(n)) },
);
const strings = fc.oneof(
  { weight: 4, arbitrary: value.map((text) => ["field", text]) },
  { weight: 4, arbitrary: fc.tuple(value, value).map(([one, other]) => ["a", one, "b", other]) },
  { weight: 1, arbitrary: fc.array(value, { minLength: 2, maxLength: 2 }) },
  { weight: 1, arbitrary: fc.array(value, { minLength: 4, maxLength: 4 }) },
);

type Step = (pair: Pair) => void;
const steps: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 40,
    arbitrary: fc.tuple(fc.constantFrom(1, 1, 300, 2 ** 33), strings).map(
      ([step, texts]) =>
        (pair: Pair) =>
          pair.append(step, texts),
    ),
  },
  { weight: 8, arbitrary: position.map((at) => (pair: Pair) => pair.delete(at)) },
  {
    weight: 2,
    arbitrary: fc.tuple(position, fc.boolean()).map(
      ([at, isById]) =>
        (pair: Pair) =>
          pair.trim(at, isById),
    ),
  },
  {
    weight: 15,
    arbitrary: fc.tuple(position, consumer).map(
      ([at, name]) =>
        (pair: Pair) =>
          pair.deliver(at, name),
    ),
  },
  { weight: 6, arbitrary: position.map((at) => (pair: Pair) => pair.acknowledge(at)) },
  { weight: 1, arbitrary: consumer.map((name) => (pair: Pair) => pair.deleteConsumer(name)) },
  { weight: 1, arbitrary: fc.constant((pair: Pair) => pair.copy()) },
  { weight: 1, arbitrary: fc.constant((pair: Pair) => pair.restore()) },
  { weight: 4, arbitrary: fc.constant((pair: Pair) => pair.snapshot()) },
);

describe("Streams", () => {
  it("hold the same entries and the same pending entries as a simple model, under any operations", async () => {
    await fc.assert(
      fc.property(fc.array(steps, { maxLength: 250, size: "max" }), (chosen) => {
        const pair = new Pair();
        chosen.forEach((step, number) => {
          step(pair);
          if (number % 40 === 0) pair.expectSame();
        });
        pair.expectSame();
      }),
      { numRuns: scaled(15) },
    );
  });

  it("are either refused by the restore or still readable if one bit of their snapshot is flipped", () => {
    const pair = new Pair();
    for (let n = 0; n < 12; n += 1)
      pair.append(1, n % 5 === 0 ? ["other", "x", "y", "z"] : ["f", "12", "g", "job:1"]);
    pair.delete(3);
    for (let n = 0; n < 5; n += 1) pair.deliver(n, n % 2 === 0 ? "a" : "b");
    const bytes = snapshotOf(pair.keyspace);
    let refused = 0;
    for (let at = 0; at < bytes.length; at += 7) {
      const changed = Buffer.from(bytes);
      changed[at] ^= 1 << (at % 8);
      const read = tryToRead(changed);
      if (read === null) refused += 1;
      else expect(read).toBeLessThanOrEqual(pair.entries.length);
    }
    expect(refused).toBeGreaterThan(bytes.length / 7 / 3);
  });
});
