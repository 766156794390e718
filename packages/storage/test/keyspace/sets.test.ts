/** Applies the same operations to sets and to JavaScript Sets, with members that trigger changes of encoding. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import type { SetReader } from "../../src/keyspace/values/set/set-reader.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { restored, snapshotOf } from "./snapshot-taking.ts";
import { findText, removeText, textRange } from "./keyspace-model.ts";

const NOW_MS = 1_800_000_000_000;
const INT64_MAX = 2n ** 63n - 1n;

class Pair {
  keyspace = new Keyspace({ hashSeed: 7 });
  model = new Map<string, Set<string>>();

  constructor() {
    this.keyspace.limits.setIntegersMax = 30;
  }

  #edit(key: string): void {
    this.keyspace.sets.edit(textRange(key), findText(this.keyspace, key, NOW_MS), NOW_MS);
  }

  add(key: string, members: readonly string[]): void {
    this.#edit(key);
    const model = this.model.get(key) ?? new Set<string>();
    for (const member of members) {
      expect(this.keyspace.sets.add(textRange(member))).toBe(!model.has(member));
      model.add(member);
    }
    this.model.set(key, model);
  }

  delete(key: string, members: readonly string[]): void {
    this.#edit(key);
    const model = this.model.get(key);
    for (const member of members) {
      const { buffer, start, end } = textRange(member);
      expect(this.keyspace.sets.delete(buffer, start, end)).toBe(model?.delete(member) ?? false);
    }
    if (model?.size === 0) this.model.delete(key);
  }

  deleteAt(key: string, rank: number): void {
    const model = this.model.get(key);
    if (model === undefined) return;
    const position = rank % model.size;
    const reader = this.keyspace.sets.open(findText(this.keyspace, key, NOW_MS), 0);
    reader.seek(position);
    const member = textOf(reader);
    model.delete(member);
    this.#edit(key);
    const taken: string[] = [];
    const left = this.keyspace.sets.deleteAt(position, {
      bulkRange: (buffer, start, end) => taken.push(buffer.toString("latin1", start, end)),
    });
    expect(taken).toEqual([member]);
    expect(left !== 0).toBe(model.size > 0);
    if (model.size === 0) this.model.delete(key);
  }

  copy(from: string, to: string): void {
    const ref = findText(this.keyspace, from, NOW_MS);
    if (ref === 0 || from === to) return;
    this.keyspace.copyTo(ref, textRange(to), NOW_MS);
    this.model.set(to, new Set(this.model.get(from)));
  }

  remove(key: string): void {
    expect(removeText(this.keyspace, key, NOW_MS)).toBe(this.model.delete(key));
  }

  /** Replaces the keyspace with a copy restored from its snapshot, and checks that the state hash is unchanged. */
  restore(): void {
    const hash = this.keyspace.stateHash();
    this.keyspace = restored(snapshotOf(this.keyspace));
    this.keyspace.limits.setIntegersMax = 30;
    expect(this.keyspace.stateHash()).toBe(hash);
  }

  expectSame(): void {
    this.keyspace.makeRoom();
    this.keyspace.checkInvariants();
    expect(this.keyspace.size).toBe(this.model.size);
    for (const [key, members] of this.model) this.#expectSameSet(key, members);
    for (const left of this.model.keys()) {
      for (const right of this.model.keys()) this.#expectSameCommon(left, right);
    }
  }

  #expectSameSet(key: string, members: ReadonlySet<string>): void {
    const ref = findText(this.keyspace, key, NOW_MS);
    const { sets } = this.keyspace;
    const walked = read(sets.open(ref, 0));
    expect(new Set(walked)).toEqual(members);
    expect(walked).toHaveLength(members.size);
    const reader = sets.open(ref, 0);
    expect(reader.length).toBe(members.size);
    const isIntegers = sets.encodingName(ref) === "intset";
    if (isIntegers) {
      expect(walked).toEqual(walked.toSorted((a, b) => (BigInt(a) < BigInt(b) ? -1 : 1)));
    }
    const sought = walked.map((_, index) => {
      reader.seek(walked.length - 1 - index);
      return textOf(reader);
    });
    expect(sought.toReversed()).toEqual(walked);
    const scanned: string[] = [];
    let cursor = 0;
    do {
      const scan = sets.open(ref, 0);
      cursor = scan.scan(cursor, 4, () => scanned.push(textOf(scan)));
    } while (cursor !== 0);
    expect(scanned).toEqual(walked);
    for (const member of [...members, "not there", "4711"]) {
      const { buffer, start, end } = textRange(member);
      expect(reader.has(buffer, start, end)).toBe(members.has(member));
    }
  }

  #expectSameCommon(left: string, right: string): void {
    const { sets } = this.keyspace;
    const walked = sets.open(findText(this.keyspace, left, NOW_MS), 0, 0);
    const probed = sets.open(findText(this.keyspace, right, NOW_MS), 0, 1);
    const common: string[] = [];
    while (walked.next()) if (probed.hasThatOf(walked)) common.push(textOf(walked));
    const [ours, theirs] = [this.model.get(left)!, this.model.get(right)!];
    expect(new Set(common)).toEqual(new Set([...ours].filter((name) => theirs.has(name))));
    const shared = readShared(this.keyspace, left, right);
    if (shared !== null) expect(shared).toEqual(common);
  }
}

/**
 * Computes the intersection of two large sets by iterating over both in parallel. Returns null if the sets do not support that
 * method.
 */
function readShared(keyspace: Keyspace, left: string, right: string): string[] | null {
  const one = keyspace.sets.open(findText(keyspace, left, NOW_MS), 0, 0);
  const other = keyspace.sets.open(findText(keyspace, right, NOW_MS), 0, 1);
  if (!one.share(other)) return null;
  const shared: string[] = [];
  while (one.nextShared()) shared.push(textOf(one));
  return shared;
}

function textOf({ buffer, start, end }: SetReader): string {
  return buffer.toString("latin1", start, end);
}

function read(reader: SetReader): string[] {
  const members: string[] = [];
  while (reader.next()) members.push(textOf(reader));
  return members;
}

const key = fc.constantFrom("a", "b", "c");
const integer = fc.oneof(
  { weight: 12, arbitrary: fc.integer({ min: -40, max: 40 }).map(String) },
  { weight: 1, arbitrary: fc.integer().map(String) },
  { weight: 1, arbitrary: fc.bigInt({ min: -INT64_MAX - 1n, max: INT64_MAX }).map(String) },
  { weight: 1, arbitrary: fc.constantFrom("32767", "-32768", "32768", "-32769", "2147483648") },
);
const text = fc.oneof(
  { weight: 30, arbitrary: fc.integer({ min: 0, max: 300 }).map((n) => `m${n}`) },
  {
    weight: 1,
    arbitrary: fc.constantFrom("", "007", "-0", "9223372036854775808", "\x00\xff", "x".repeat(65)),
  },
);
/** Each batch of members holds either only integers or only text, so that some sets keep the intset encoding. */
const members = fc.oneof(
  { weight: 20, arbitrary: fc.array(integer, { minLength: 1, maxLength: 8 }) },
  { weight: 4, arbitrary: fc.array(text, { minLength: 1, maxLength: 60 }) },
);

type Step = (pair: Pair) => void;
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 50,
    arbitrary: fc.tuple(key, members).map((added) => (pair: Pair) => pair.add(...added)),
  },
  {
    weight: 15,
    arbitrary: fc.tuple(key, members).map((gone) => (pair: Pair) => pair.delete(...gone)),
  },
  {
    weight: 10,
    arbitrary: fc.tuple(key, fc.nat()).map((gone) => (pair: Pair) => pair.deleteAt(...gone)),
  },
  {
    weight: 3,
    arbitrary: fc.tuple(key, key).map((copied) => (pair: Pair) => pair.copy(...copied)),
  },
  { weight: 4, arbitrary: key.map((name) => (pair: Pair) => pair.remove(name)) },
  { weight: 2, arbitrary: fc.constant((pair: Pair) => pair.restore()) },
);

describe("Sets", () => {
  it("match a JavaScript Set model under any operations", async () => {
    const seen = new Set<string>();
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 100, size: "max" }), (steps) => {
        const pair = new Pair();
        steps.forEach((run, number) => {
          run(pair);
          if (number % 15 === 0) pair.expectSame();
        });
        pair.expectSame();
        pair.keyspace.forEach(NOW_MS, (ref) => {
          seen.add(`${pair.keyspace.sets.encodingName(ref)} ${pair.keyspace.valueLength(ref)}`);
        });
      }),
      // The assertion below needs a set that is stored as a B+ tree. Random steps do not always produce one, so this example forces
      // it with a member that is too long for the compact encoding.
      { numRuns: 40, examples: [[[(pair: Pair) => pair.add("a", ["x".repeat(65)])]]] },
    );
    expect([...seen].some((set) => set.startsWith("intset"))).toBe(true);
    // Checks that some set was stored as a B+ tree: the key's value is then the 13-byte reference to the tree's root.
    expect(seen).toContain("hashtable 13");
  });

  it("intersect correctly, even if members have the same hash", async () => {
    const numbers = fc.uniqueArray(fc.nat({ max: 300 }), { minLength: 130, maxLength: 200 });
    const hashes = fc.constantFrom(1, 3, 200, 2 ** 31);
    await fc.assert(
      fc.property(numbers, numbers, hashes, (left, right, hashCount) => {
        const hash = (bytes: Uint8Array, start: number, end: number): number =>
          (Number(Buffer.from(bytes.subarray(start, end)).toString()) * 2_654_435) % hashCount;
        const keyspace = new Keyspace({ hashSeed: 7 }, { hash: named(hash) });
        keyspace.limits.setIntegersMax = 0;
        for (const [key, members] of [
          ["left", left],
          ["right", right],
        ] as const) {
          keyspace.sets.edit(textRange(key), 0, NOW_MS);
          for (const member of members) keyspace.sets.add(textRange(String(member)));
        }
        const shared = readShared(keyspace, "left", "right");
        const theirs = new Set(right);
        expect(shared).toHaveLength(left.filter((member) => theirs.has(member)).length);
        expect(shared!.every((member) => theirs.has(Number(member)))).toBe(true);
      }),
      { numRuns: scaled(12) },
    );
  });
});

type Hash = (bytes: Uint8Array, start: number, end: number) => number;

/** Applies `hash` only to the numeric members. The key names "left" and "right" are hashed by their first letter instead. */
function named(hash: Hash): Hash {
  return (bytes, start, end) => (bytes[start] > 0x39 ? bytes[start] : hash(bytes, start, end));
}
