/** Applies the same operations to sorted sets and to plain arrays, and compares them. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { readScore, writeScore } from "../../src/keyspace/values/score-bytes.ts";
import { restored, snapshotOf } from "./snapshot-taking.ts";
import { findText, textRange } from "./keyspace-model.ts";

interface Scored {
  member: string;
  score: number;
}

const LIMITS = { sortedSetPackedEntriesMax: 12, sortedSetPackedValueBytesMax: 20 };

class Pair {
  keyspace: Keyspace = new Keyspace({ hashSeed: 7 });
  members: Scored[] = [];

  constructor() {
    Object.assign(this.keyspace.limits, LIMITS);
  }

  get ref(): number {
    return findText(this.keyspace, "z", 0);
  }

  put(member: string, score: number): void {
    const { sortedSets } = this.keyspace;
    const { buffer, start, end } = textRange(member);
    const ref = this.ref === 0 ? sortedSets.make(textRange("z"), 0) : this.ref;
    const existing = this.members.find((scored) => scored.member === member);
    expect(sortedSets.find(ref, buffer, start, end)).toBe(existing?.score ?? NaN);
    sortedSets.put(ref, score);
    this.members = this.members.filter((scored) => scored !== existing);
    this.members.push({ member, score: score + 0 });
    this.members.sort(compare);
  }

  remove(member: string): void {
    if (this.ref === 0) return;
    const { sortedSets } = this.keyspace;
    const { buffer, start, end } = textRange(member);
    const position = this.members.findIndex((scored) => scored.member === member);
    const score = sortedSets.find(this.ref, buffer, start, end);
    expect(Number.isNaN(score)).toBe(position === -1);
    if (position === -1) return;
    expect(sortedSets.rankOfFound(this.ref)).toBe(position);
    sortedSets.find(this.ref, buffer, start, end);
    sortedSets.removeFound(this.ref);
    this.members.splice(position, 1);
  }

  removeRange(start: number, count: number): void {
    if (this.ref === 0) return;
    const from = start % this.members.length;
    const to = Math.min(from + count, this.members.length);
    this.keyspace.sortedSets.removeRange(this.ref, { from, to });
    this.members.splice(from, to - from);
  }

  takeAt(position: number): void {
    if (this.members.length < 2) return;
    const rank = position % this.members.length;
    let member = "";
    const score = this.keyspace.sortedSets.takeAt(this.ref, rank, {
      bulkRange: (buffer, start, end) => (member += buffer.toString("latin1", start, end)),
    });
    expect([{ member, score }]).toEqual(this.members.splice(rank, 1));
  }

  /** Replaces the keyspace with a copy restored from its snapshot, and checks that the state hash is unchanged. */
  restore(): void {
    const hash = this.keyspace.stateHash();
    this.keyspace = restored(snapshotOf(this.keyspace));
    Object.assign(this.keyspace.limits, LIMITS);
    expect(this.keyspace.stateHash()).toBe(hash);
  }

  expectSame(): void {
    this.keyspace.checkInvariants();
    const { ref, members } = this;
    const { sortedSets } = this.keyspace;
    expect(ref === 0).toBe(members.length === 0);
    if (ref === 0) return;
    const { length } = members;
    expect(sortedSets.length(ref)).toBe(length);
    expect(this.#read(0, length, false)).toEqual(members);
    expect(this.#read(length - 1, length, true)).toEqual(members.toReversed());
    const middle = length >> 1;
    expect(this.#read(middle, 1, true)).toEqual([members[middle]]);
    expect(this.#read(middle, length - middle, false)).toEqual(members.slice(middle));
    for (const score of [-Infinity, -1, 0, 1.5, Infinity, members[middle].score]) {
      const below = members.filter((scored) => scored.score < score).length;
      const notAbove = members.filter((scored) => scored.score <= score).length;
      expect(sortedSets.rankOfScore(ref, score, false)).toBe(below);
      expect(sortedSets.rankOfScore(ref, score, true)).toBe(notAbove);
    }
    expect(this.#scan(3).toSorted(compare)).toEqual(members);
  }

  #read(rank: number, count: number, isReverse: boolean): Scored[] {
    const walk = this.keyspace.sortedSets.walk(this.ref, rank, count, isReverse);
    const read: Scored[] = [];
    while (walk.next()) {
      read.push({
        member: walk.buffer.toString("latin1", walk.start, walk.end),
        score: walk.score,
      });
    }
    return read;
  }

  #scan(count: number): Scored[] {
    const read: Scored[] = [];
    let cursor = 0;
    do {
      cursor = this.keyspace.sortedSets.scan(this.ref, cursor, count, (buffer, start, end, score) =>
        read.push({ member: buffer.toString("latin1", start, end), score }),
      );
    } while (cursor !== 0);
    return read;
  }
}

function compare(left: Scored, right: Scored): number {
  if (left.score !== right.score) return left.score < right.score ? -1 : 1;
  return Buffer.from(left.member, "latin1").compare(Buffer.from(right.member, "latin1"));
}

const scores = fc.oneof(
  fc.integer({ min: -3, max: 3 }),
  fc.double({ noNaN: true }),
  fc.constantFrom(0, -0, Infinity, -Infinity, 5e-324, -5e-324, Number.MAX_VALUE),
);
const members = fc.oneof(
  { weight: 20, arbitrary: fc.nat({ max: 90 }).map((n) => `m${n}`) },
  { weight: 1, arbitrary: fc.constantFrom("", "\0", "\xff", "m1\0") },
  { weight: 1, arbitrary: fc.constantFrom(20, 21, 239, 240, 2000).map((n) => "x".repeat(n)) },
);

type Step = (pair: Pair) => void;
const steps: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 40,
    arbitrary: fc.tuple(members, scores).map(
      ([member, score]): Step =>
        (pair) =>
          pair.put(member, score),
    ),
  },
  {
    weight: 15,
    arbitrary: members.map(
      (member): Step =>
        (pair) =>
          pair.remove(member),
    ),
  },
  {
    weight: 2,
    arbitrary: fc
      .tuple(fc.nat({ max: 100 }), fc.oneof(fc.nat({ max: 4 }), fc.nat({ max: 100 })))
      .map(
        ([rank, count]): Step =>
          (pair) =>
            pair.removeRange(rank, count),
      ),
  },
  {
    weight: 4,
    arbitrary: fc.nat({ max: 100 }).map(
      (rank): Step =>
        (pair) =>
          pair.takeAt(rank),
    ),
  },
  { weight: 1, arbitrary: fc.constant<Step>((pair) => pair.restore()) },
  { weight: 2, arbitrary: fc.constant<Step>((pair) => pair.keyspace.makeRoom()) },
);

describe("A sorted set", () => {
  it("matches a sorted array model, both in the compact encoding and as a B+ tree", async () => {
    await fc.assert(
      fc.property(fc.array(steps, { maxLength: 250, size: "max" }), (chosen) => {
        const pair = new Pair();
        chosen.forEach((step, number) => {
          step(pair);
          if (number % 20 === 0) pair.expectSame();
        });
        pair.expectSame();
      }),
      { numRuns: scaled(40) },
    );
  });

  it("keeps the compact encoding up to the member limit, and does not return to that encoding when it shrinks again", () => {
    const pair = new Pair();
    for (let n = 0; n < LIMITS.sortedSetPackedEntriesMax; n += 1) pair.put(`m${n}`, n);
    expect(pair.keyspace.sortedSets.isPacked(pair.ref)).toBe(true);
    pair.put("one more", 0);
    expect(pair.keyspace.sortedSets.isPacked(pair.ref)).toBe(false);
    pair.removeRange(0, 12);
    expect(pair.keyspace.sortedSets.isPacked(pair.ref)).toBe(false);
    pair.expectSame();
  });

  it("encodes scores so that byte order equals numeric order", async () => {
    const bytesOf = (score: number): Buffer => {
      const bytes = Buffer.alloc(8);
      writeScore(bytes, 0, score);
      return bytes;
    };
    await fc.assert(
      fc.property(scores, scores, (left, right) => {
        expect(readScore(bytesOf(left), 0)).toBe(left + 0);
        expect(Math.sign(bytesOf(left).compare(bytesOf(right)))).toBe(
          left === right ? 0 : left < right ? -1 : 1,
        );
      }),
    );
  });
});
