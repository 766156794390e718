/**
 * Applies the same operations to Redis hashes and to JavaScript Maps, and compares the results. The size limits of the compact
 * encoding are set low, so that many hashes are converted to B+ trees.
 */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { restored, snapshotOf } from "./snapshot-taking.ts";
import { findText, keyOf, range, removeText, setText, textRange } from "./keyspace-model.ts";

const NOW_MS = 1_800_000_000_000;

/** Maps each field to its value and its expiry time, or 0 for none. */
type Fields = Map<string, { readonly value: string; readonly deadlineMs: number }>;

class Pair {
  keyspace = new Keyspace({ hashSeed: 7 });
  model = new Map<string, Fields>();
  nowMs = NOW_MS;

  constructor() {
    this.#limit();
  }

  #limit(): void {
    this.keyspace.limits.hashPackedEntriesMax = 12;
    this.keyspace.limits.hashPackedValueBytesMax = 20;
  }

  #edit(key: string): Fields {
    const ref = findText(this.keyspace, key, this.nowMs);
    this.keyspace.hashes.edit(textRange(key), ref, this.nowMs);
    this.#forgetExpired();
    return this.model.get(key) ?? new Map();
  }

  #forgetExpired(): void {
    for (const [key, fields] of this.model) {
      for (const [field, { deadlineMs }] of fields) {
        if (deadlineMs !== 0 && deadlineMs < this.nowMs) fields.delete(field);
      }
      if (fields.size === 0) this.model.delete(key);
    }
  }

  put(key: string, field: string, value: string, keepsDeadline: boolean): void {
    const fields = this.#edit(key);
    const { hashes } = this.keyspace;
    const old = fields.get(field);
    const isNew = hashes.put(textRange(field), textRange(value), keepsDeadline);
    expect(isNew).toBe(old === undefined);
    const deadlineMs = keepsDeadline ? (old?.deadlineMs ?? 0) : 0;
    this.model.set(key, fields.set(field, { value, deadlineMs }));
  }

  delete(key: string, names: readonly string[]): void {
    const fields = this.#edit(key);
    for (const field of names) {
      const { buffer, start, end } = textRange(field);
      expect(this.keyspace.hashes.delete(buffer, start, end)).toBe(fields.delete(field));
    }
    if (fields.size === 0) this.model.delete(key);
  }

  expire(key: string, field: string, afterMs: number): void {
    const fields = this.#edit(key);
    const old = fields.get(field);
    const { hashes } = this.keyspace;
    const { buffer, start, end } = textRange(field);
    expect(hashes.find(buffer, start, end)).toBe(old !== undefined);
    if (old === undefined) return;
    expect(hashes.deadlineMs).toBe(old.deadlineMs);
    const deadlineMs = afterMs === 0 ? 0 : this.nowMs + afterMs;
    hashes.setDeadline(textRange(field), deadlineMs);
    fields.set(field, { value: old.value, deadlineMs });
  }

  wait(ms: number): void {
    this.nowMs += ms;
  }

  /** Removes expired fields. In a cluster, the leader triggers this removal through the Raft log. */
  sweep(): void {
    const { keyspace } = this;
    const due: number[] = [];
    keyspace.deadlines.visitDue(this.nowMs, Infinity, (ref) => due.push(ref));
    // A sweep invalidates references to keys, so all key names are read before the first sweep.
    const keys = due.map((ref) => keyOf(this.keyspace, ref));
    for (const key of keys) {
      keyspace.deadlines.sweep(findText(this.keyspace, key, this.nowMs), this.nowMs);
    }
    expect(keyspace.deadlines.visitDue(this.nowMs, Infinity, () => undefined)).toBe(0);
  }

  copy(from: string, to: string, isMove: boolean): void {
    const ref = findText(this.keyspace, from, this.nowMs);
    if (ref === 0 || from === to) return;
    const fields = this.model.get(from) ?? new Map();
    if (isMove) this.keyspace.moveTo(ref, textRange(to), NOW_MS);
    else this.keyspace.copyTo(ref, textRange(to), NOW_MS);
    this.model.set(to, new Map(fields));
    if (isMove) this.model.delete(from);
  }

  remove(key: string): void {
    this.sweep();
    this.#forgetExpired();
    expect(removeText(this.keyspace, key, this.nowMs)).toBe(this.model.delete(key));
  }

  replaceByString(key: string): void {
    setText(this.keyspace, key, "text");
    removeText(this.keyspace, key);
    this.model.delete(key);
  }

  /** Replaces the keyspace with a copy restored from its snapshot, and checks that the state hash is unchanged. */
  restore(): void {
    const hash = this.keyspace.stateHash();
    this.keyspace = restored(snapshotOf(this.keyspace));
    this.#limit();
    expect(this.keyspace.stateHash()).toBe(hash);
  }

  expectSame(): void {
    this.keyspace.makeRoom();
    this.keyspace.checkInvariants();
    this.#forgetExpired();
    // Before the sweep, expired fields are still stored but invisible.
    for (const [key, fields] of this.model) this.#expectSameHash(key, fields);
    this.sweep();
    this.keyspace.checkInvariants();
    expect(this.keyspace.size).toBe(this.model.size);
    for (const [key, fields] of this.model) this.#expectSameHash(key, fields);
  }

  #expectSameHash(key: string, fields: Fields): void {
    const { hashes } = this.keyspace;
    const ref = findText(this.keyspace, key, this.nowMs);
    hashes.open(ref, this.nowMs);
    expect(hashes.length).toBe(fields.size);
    const walked = this.#read(() => hashes.next());
    const values = [...fields].map(([field, { value }]) => [field, value] as const);
    expect(new Map(walked)).toEqual(new Map(values));
    if (hashes.encodingName(ref) === "listpack") {
      expect(walked.map(([field]) => field)).toEqual([...fields.keys()]);
    }
    let rank = fields.size;
    const sought = this.#read(() => (rank -= 1) >= 0 && (hashes.seek(rank), true));
    expect(sought.toReversed()).toEqual(walked);
    for (const [field, { value, deadlineMs }] of fields) {
      const { buffer, start, end } = textRange(field);
      expect(hashes.find(buffer, start, end)).toBe(true);
      expect([this.#value(), hashes.deadlineMs]).toEqual([value, deadlineMs]);
    }
    expect(this.#scan()).toEqual(walked);
  }

  #scan(): [string, string][] {
    const { hashes } = this.keyspace;
    const scanned: [string, string][] = [];
    let cursor = 0;
    do {
      cursor = hashes.scan(cursor, 3, () => scanned.push([this.#field(), this.#value()]));
    } while (cursor !== 0);
    return scanned;
  }

  #read(next: () => boolean): [string, string][] {
    const read: [string, string][] = [];
    while (next()) read.push([this.#field(), this.#value()]);
    return read;
  }

  #field(): string {
    const { buffer, fieldStart, fieldEnd } = this.keyspace.hashes;
    return buffer.toString("latin1", fieldStart, fieldEnd);
  }

  #value(): string {
    const { buffer, valueStart, valueEnd } = this.keyspace.hashes;
    return buffer.toString("latin1", valueStart, valueEnd);
  }
}

const key = fc.constantFrom("a", "b", "c");
const field = fc.oneof(
  { weight: 20, arbitrary: fc.nat({ max: 40 }).map(String) },
  { weight: 1, arbitrary: fc.constantFrom("", "\x00\xff", "f".repeat(20), "f".repeat(21)) },
);
const value = fc.oneof(
  { weight: 20, arbitrary: fc.string({ unit: "binary-ascii", maxLength: 20 }) },
  { weight: 1, arbitrary: fc.integer({ min: 21, max: 20_000 }).map((n) => "v".repeat(n)) },
);

type Step = (pair: Pair) => void;
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 60,
    arbitrary: fc
      .tuple(key, field, value, fc.boolean())
      .map((put) => (pair: Pair) => pair.put(...put)),
  },
  {
    weight: 15,
    arbitrary: fc
      .tuple(key, field, fc.oneof(fc.constant(0), fc.integer({ min: 1, max: 9 })))
      .map((expiry) => (pair: Pair) => pair.expire(...expiry)),
  },
  { weight: 8, arbitrary: fc.nat({ max: 4 }).map((ms) => (pair: Pair) => pair.wait(ms)) },
  { weight: 2, arbitrary: fc.constant((pair: Pair) => pair.sweep()) },
  {
    weight: 12,
    arbitrary: fc
      .tuple(key, fc.array(field, { minLength: 1, maxLength: 12 }))
      .map((chosen) => (pair: Pair) => pair.delete(...chosen)),
  },
  {
    weight: 2,
    arbitrary: fc.tuple(key, key, fc.boolean()).map((copy) => (pair: Pair) => pair.copy(...copy)),
  },
  { weight: 1, arbitrary: key.map((name) => (pair: Pair) => pair.remove(name)) },
  { weight: 1, arbitrary: key.map((name) => (pair: Pair) => pair.replaceByString(name)) },
  { weight: 2, arbitrary: fc.constant((pair: Pair) => pair.restore()) },
);

describe("Hashes", () => {
  it("match a Map model under any operations", async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 200, size: "max" }), (steps) => {
        const pair = new Pair();
        steps.forEach((run, number) => {
          run(pair);
          if (number % 20 === 0) pair.expectSame();
        });
        pair.expectSame();
      }),
      { numRuns: scaled(25) },
    );
  });

  it("return each field that exists throughout a scan exactly once, while others are added and removed", () => {
    const keyspace = new Keyspace({ hashSeed: 7 });
    const { hashes } = keyspace;
    const put = (name: string): void => {
      hashes.edit(textRange("h"), findText(keyspace, "h", NOW_MS), NOW_MS);
      hashes.put(range(Buffer.from(name)), range(Buffer.from("v")));
    };
    for (let n = 0; n < 600; n += 1) put(`stays:${n}`);
    const visited: string[] = [];
    let cursor = 0;
    let added = 0;
    do {
      hashes.open(findText(keyspace, "h", NOW_MS), NOW_MS);
      cursor = hashes.scan(cursor, 10, () => {
        visited.push(hashes.buffer.toString("latin1", hashes.fieldStart, hashes.fieldEnd));
      });
      for (let n = 0; n < 20; n += 1) put(`comes:${(added += 1)}`);
      hashes.edit(textRange("h"), findText(keyspace, "h", NOW_MS), NOW_MS);
      const gone = Buffer.from(`comes:${added - 5}`);
      hashes.delete(gone, 0, gone.length);
    } while (cursor !== 0);
    const stayed = visited.filter((name) => name.startsWith("stays"));
    expect(stayed).toHaveLength(600);
    expect(new Set(stayed).size).toBe(600);
  });
});
