import { describe, expect, it } from "vitest";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { PAGE_ID_BYTES } from "../../src/keyspace/pages/tree-root.ts";
import { SnapshotReader } from "../../src/keyspace/snapshot-reader.ts";
import { restored, snapshotOf } from "./snapshot-taking.ts";
import { textRange } from "./keyspace-model.ts";

const NOW_MS = 1_800_000_000_000;
/** An ID that no page (B+ tree node) has, because page IDs count up from 1. */
const UNUSED_ID = Buffer.from("feffffffffff", "hex");

/**
 * Builds a keyspace with two hashes whose fields expire. Each hash has its own B+ trees, and is also listed in the index of field
 * expiry times that all hashes share.
 */
function withExpiringFields(): Keyspace {
  const keyspace = new Keyspace({ hashSeed: 7 });
  for (const key of ["one", "other"]) {
    keyspace.hashes.edit(textRange(key), 0, NOW_MS);
    for (let at = 0; at < 300; at += 1) {
      const field = textRange(`field ${at}`);
      keyspace.hashes.put(field, textRange("value"));
      keyspace.hashes.setDeadline(field, NOW_MS + at);
    }
  }
  return keyspace;
}

/** Returns the offset of each page's ID in the snapshot, by searching for the page's bytes. */
function pageIdOffsets(snapshot: Buffer): number[] {
  const offsets: number[] = [];
  const reader = new SnapshotReader({
    onStart: () => undefined,
    onEnd: () => undefined,
    isKnownType: () => true,
    onRecord({ isPage, buffer, keyStart, valueEnd }) {
      if (isPage) offsets.push(snapshot.indexOf(buffer.subarray(keyStart, valueEnd)));
      return true;
    },
  });
  reader.write(snapshot);
  reader.end();
  return offsets;
}

function deadlinesOf(keyspace: Keyspace): Record<string, number> {
  const fields: Record<string, number> = {};
  keyspace.deadlines.visitDue(NOW_MS + 1000, Infinity, (ref, count) => {
    const start = keyspace.keyStart(ref);
    fields[keyspace.keyBuffer(ref).toString("latin1", start, start + keyspace.keyLength(ref))] =
      count;
  });
  return fields;
}

describe("A snapshot from which a page (B+ tree node) is missing", () => {
  const snapshot = snapshotOf(withExpiringFields());
  const outcomes = pageIdOffsets(snapshot).map((offset) => {
    const damaged = Buffer.from(snapshot);
    expect(UNUSED_ID.copy(damaged, offset)).toBe(PAGE_ID_BYTES);
    const keyspace = new Keyspace({ hashSeed: 7 });
    const lost: string[] = [];
    const session = keyspace.restore({ onInvalid: ({ name }) => lost.push(String(name)) });
    session.write(damaged);
    session.end();
    return { damaged, keyspace, lost };
  });

  it("loses at most the key that owned the page", () => {
    expect(outcomes.length).toBeGreaterThan(50);
    for (const { keyspace, lost } of outcomes) {
      keyspace.checkInvariants();
      expect(lost.length).toBeLessThanOrEqual(1);
      const kept = ["one", "other"].filter((key) => !lost.includes(key));
      expect(deadlinesOf(keyspace)).toEqual(Object.fromEntries(kept.map((key) => [key, 300])));
      expect(keyspace.size).toBe(kept.length);
    }
  });

  it("loads completely if the missing page is the metadata page or one of the two pages of the index of field expiry times", () => {
    const complete = outcomes.filter(({ lost }) => lost.length === 0);
    expect(complete).toHaveLength(3);
    for (const { damaged } of complete) expect(restored(damaged).size).toBe(2);
  });

  it("is refused by default if a key would be lost, with an error that names the key", () => {
    for (const { damaged, lost } of outcomes.filter((outcome) => outcome.lost.length > 0)) {
      const message = expect.stringContaining(`"${lost[0]}" in database 0`);
      const refusal = expect.objectContaining({ code: "RESTORE_INVALID_VALUES", message });
      expect(() => restored(damaged)).toThrow(refusal);
    }
  });
});
