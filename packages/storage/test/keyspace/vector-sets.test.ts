import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import type { ByteRange, EntryRef } from "../../src/keyspace/entries/ports.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import {
  Quantization,
  vectorBytes,
} from "../../src/keyspace/values/vector-set/vector-set-format.ts";
import { CollectedBytes, finish, restored, snapshotOf } from "./snapshot-taking.ts";

const NOW_MS = 1_800_000_000_000;
const FORM = { quantization: Quantization.Byte, links: 16, dimensions: 300, inputDimensions: 0 };

interface Element {
  readonly vector: number;
  readonly attribute: string;
}

type Step =
  | {
      readonly kind: "put";
      readonly name: number;
      readonly vector: number;
      readonly attribute: string | null;
    }
  | { readonly kind: "attribute"; readonly name: number; readonly attribute: string }
  | { readonly kind: "delete"; readonly name: number };

const names = fc.integer({ min: 0, max: 60 });
const attributes = fc.constantFrom("", "{}", "x".repeat(300), "long".repeat(5000));
const steps = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant("put" as const),
      name: names,
      vector: fc.integer({ min: 0, max: 255 }),
      attribute: fc.option(attributes),
    }),
  },
  fc.record({ kind: fc.constant("attribute" as const), name: names, attribute: attributes }),
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("delete" as const), name: names }) },
);

function textRange(text: string): ByteRange {
  return { buffer: Buffer.from(text), start: 0, end: text.length };
}

/** Pairs a vector set, stored under the key "v", with a Map that models it. The Map holds the elements by name, oldest first. */
class Pair {
  readonly keyspace = new Keyspace({ hashSeed: 7 });
  readonly model = new Map<string, Element>();

  get ref(): EntryRef {
    return refOf(this.keyspace, "v");
  }

  apply(step: Step): void {
    const { vectorSets } = this.keyspace;
    const name = `element ${step.name}`;
    const range = textRange(name);
    const before = this.model.get(name);
    if (this.model.size > 0) vectorSets.open(this.ref);
    else if (step.kind === "put") vectorSets.make(textRange("v"), FORM, NOW_MS);
    else return;
    if (step.kind === "put") {
      const bytes = new Uint8Array(FORM.dimensions).fill(step.vector);
      const given = step.attribute === null ? null : textRange(step.attribute);
      const isNew = vectorSets.put(range, { bytes, norm: 2, range: 0.5 }, given);
      expect(isNew).toBe(before === undefined);
      this.model.delete(name);
      const attribute = step.attribute ?? before?.attribute ?? "";
      this.model.set(name, { vector: step.vector, attribute });
    } else if (step.kind === "delete") {
      expect(vectorSets.delete(range.buffer, 0, range.end)).toBe(this.model.delete(name));
    } else if (vectorSets.find(range.buffer, 0, range.end)) {
      vectorSets.setAttribute(textRange(step.attribute));
      this.model.set(name, { vector: before!.vector, attribute: step.attribute });
    } else expect(before).toBeUndefined();
  }
}

function refOf(keyspace: Keyspace, key: string): EntryRef {
  return keyspace.find(Buffer.from(key), 0, key.length, NOW_MS);
}

/** Returns the elements of the set under a key, oldest first. */
function contentsOf(keyspace: Keyspace, key = "v"): readonly (readonly [string, Element])[] {
  const { vectorSets } = keyspace;
  const ref = refOf(keyspace, key);
  if (ref === 0) return [];
  const found: (readonly [string, Element])[] = [];
  vectorSets.open(ref);
  vectorSets.begin();
  let last = 0;
  while (vectorSets.next()) {
    const { buffer, id, vectorStart, vectorEnd, norm, range } = vectorSets;
    expect([norm, range, vectorEnd - vectorStart]).toEqual([2, 0.5, vectorBytes(FORM)]);
    expect(id).toBeGreaterThan(last);
    last = id;
    const name = buffer.toString("latin1", vectorSets.nameStart, vectorSets.nameEnd);
    const { attributeStart, attributeEnd } = vectorSets;
    const attribute = buffer.toString("latin1", attributeStart, attributeEnd);
    found.push([name, { vector: buffer[vectorStart], attribute }]);
  }
  expect(vectorSets.count).toBe(found.length);
  expect(vectorSets.attributes).toBe(found.filter(([, one]) => one.attribute !== "").length);
  expect(vectorSets.newestId).toBeGreaterThanOrEqual(last);
  return found;
}

describe("A vector set", () => {
  it("matches a Map model in content and insertion order, and a snapshot taken during writes holds the earlier state", async () => {
    const scripts = fc.tuple(
      fc.array(steps, { maxLength: 150, size: "max" }),
      fc.array(steps, { maxLength: 80, size: "max" }),
    );
    const run = ([before, during]: [readonly Step[], readonly Step[]]): void => {
      const pair = new Pair();
      for (const step of before) pair.apply(step);
      const then = [...pair.model];
      expect(contentsOf(pair.keyspace)).toEqual(then);
      const hash = pair.keyspace.stateHash();
      const snapshot = pair.keyspace.beginSnapshot();
      const out = new CollectedBytes();
      for (const step of during) {
        pair.apply(step);
        out.beginSlice();
        snapshot.step(out, { slots: 1, bytes: 4000 });
      }
      const copy = restored(finish(snapshot, out));
      copy.checkInvariants();
      expect(contentsOf(copy)).toEqual(then);
      expect(copy.stateHash()).toBe(hash);
      pair.keyspace.checkInvariants();
      expect(contentsOf(pair.keyspace)).toEqual([...pair.model]);
    };
    await fc.assert(fc.property(scripts, run), { numRuns: scaled(60) });
  });

  function filled(): Pair {
    const pair = new Pair();
    for (let name = 0; name < 50; name += 1) {
      pair.apply({ kind: "put", name, vector: name, attribute: name % 2 === 0 ? "{}" : null });
    }
    return pair;
  }

  it("has a unique ID: a copy gets a new ID, and a renamed set keeps its ID", () => {
    const { keyspace } = filled();
    const { vectorSets } = keyspace;
    const uidOf = (key: string): number => {
      vectorSets.open(refOf(keyspace, key));
      return vectorSets.uid;
    };
    const uid = uidOf("v");
    keyspace.copyTo(refOf(keyspace, "v"), textRange("copy"), NOW_MS);
    expect(contentsOf(keyspace, "copy")).toEqual(contentsOf(keyspace));
    expect(uidOf("copy")).not.toBe(uid);
    keyspace.moveTo(refOf(keyspace, "v"), textRange("moved"), NOW_MS);
    expect(uidOf("moved")).toBe(uid);
    keyspace.checkInvariants();
    for (const key of ["copy", "moved"]) keyspace.remove(Buffer.from(key), 0, key.length, NOW_MS);
    while (keyspace.hasWaste) keyspace.makeRoom();
    keyspace.checkInvariants();
    expect(keyspace.blockBytes).toBeLessThan(1000);
  });

  it("gives an element a new ID when its vector changes, and can be iterated from any ID", () => {
    const { keyspace } = filled();
    const { vectorSets } = keyspace;
    const name = textRange("element 7");
    vectorSets.open(refOf(keyspace, "v"));
    expect(vectorSets.find(name.buffer, 0, name.end)).toBe(true);
    const { id } = vectorSets;
    vectorSets.put(name, { bytes: new Uint8Array(FORM.dimensions), norm: 1, range: 1 }, null);
    expect(vectorSets.toId(id)).toBe(false);
    expect(vectorSets.newestId).toBe(51);
    const ids: number[] = [];
    for (vectorSets.begin(id); ids.length < 3 && vectorSets.next();) ids.push(vectorSets.id);
    expect(ids).toEqual([id + 1, id + 2, id + 3]);
    vectorSets.begin(51);
    expect([vectorSets.next(), vectorSets.id, vectorSets.next()]).toEqual([true, 51, false]);
    vectorSets.begin(52);
    expect(vectorSets.next()).toBe(false);
  });

  it("is refused by a restore if an element's name is corrupted in the snapshot", () => {
    const { keyspace } = filled();
    const bytes = Buffer.concat([snapshotOf(keyspace)].flat());
    const at = bytes.lastIndexOf("element 7");
    expect(at).toBeGreaterThan(0);
    bytes[at + 8] = "x".charCodeAt(0);
    expect(() => restored(bytes)).toThrow(/TREE_BROKEN|pages of a/u);
  });
});
