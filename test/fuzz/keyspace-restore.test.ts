/**
 * Mutated keyspace snapshots, which have no checksum of their own (the snapshot store adds one). A restore either fails and leaves no
 * keys, or gives a consistent keyspace. It allocates memory for the bytes received rather than for declared lengths.
 */
import { beforeAll, describe, expect, test } from "vitest";
import { Keyspace, KeyspaceError, type ColdRecord } from "@ferrite/storage";
import { snapshotOf } from "../../packages/storage/test/keyspace/snapshot-taking.ts";
import { setText } from "../../packages/storage/test/keyspace/keyspace-model.ts";
import type { Prng } from "../compat/prng.ts";
import { announceSeed, roundName, roundRandom, rounds } from "./fuzz-seed.ts";
import { addCollections, NOW_MS, readCollections } from "./keyspace-collections.ts";
import { mutateStream, piecesOf } from "./mutate.ts";

const ROUNDS = rounds(1500);
const MEBIBYTE = 1024 ** 2;
/**
 * The memory that a restored keyspace may use. It allows for the index, which is presized for the declared key count and can take
 * up to 9 MiB (EXPECTED_DEPTH_MAX).
 */
const USED_BYTES_MAX = 16 * MEBIBYTE;
const REFUSALS = new Set(["RESTORE_MALFORMED", "RESTORE_INVALID_VALUES"]);
const KEYS = ["", "a", "key:1", "key:2", "\xff\x00", "long".repeat(300), "K".repeat(17_000)];

/** The keyspace methods that the checks use, so that the canary tests can pass in deliberately defective implementations. */
type Subject = Pick<Keyspace, "restore" | "size" | "usedBytes" | "checkInvariants" | "forEach">;

function exampleSnapshot(random: Prng): Buffer {
  const keyspace = new Keyspace({ hashSeed: 7 });
  for (const name of KEYS) {
    const value = Buffer.alloc(random.pick([0, 1, 20, 500, 17_000]), random.below(256));
    const key = Buffer.from(name, "latin1");
    keyspace.setString(
      { buffer: key, start: 0, end: key.length },
      { buffer: value, start: 0, end: value.length },
      { expireAtMs: random.oneIn(3) ? NOW_MS + random.below(1e9) : 0, nowMs: NOW_MS },
    );
  }
  for (let at = 0; at < 50; at++) {
    const key = Buffer.from(`n:${at}`);
    const range = { buffer: key, start: 0, end: key.length };
    keyspace.setString(range, range, { expireAtMs: 0, nowMs: NOW_MS });
  }
  if (random.oneIn(2)) addCollections(keyspace, random);
  return snapshotOf(keyspace);
}

/**
 * Returns a snapshot whose values have moved to disk, so that it holds mostly references to them, and the matching table of segment
 * files.
 */
function coldSnapshot(random: Prng): { bytes: Buffer; record: ColdRecord } {
  const keyspace = new Keyspace({ hashSeed: 7 });
  for (let at = 0; at < 12; at++) {
    const times = { expireAtMs: random.oneIn(3) ? NOW_MS + 1 : 0 };
    keyspace.cold.spill(
      setText(keyspace, `${at}`, "v".repeat(1 + random.below(3000)), times),
      4096,
    );
  }
  return { bytes: snapshotOf(keyspace), record: keyspace.cold.segments.record()! };
}

function mutatedTable(record: ColdRecord, random: Prng): ColdRecord {
  const changed = (number: number): number =>
    random.oneIn(12) ? random.pick([0, -1, 0.5, NaN, 2 ** 32, number - 1, number + 1]) : number;
  const sealed = record.sealed
    .filter(() => !random.oneIn(20))
    .map(([id, sizeBytes, checksum]) => [changed(id), changed(sizeBytes), checksum] as const);
  const open = record.open.subarray(0, changed(record.open.length));
  return { ...record, sealed, open, openId: changed(record.openId) };
}

interface Verdict {
  readonly problem: string | null;
  readonly refused: boolean;
}

function restoreInto(keyspace: Subject, pieces: readonly Buffer[]): Verdict {
  let refused = false;
  try {
    const session = keyspace.restore();
    for (const piece of pieces) session.write(piece);
    session.end();
  } catch (error) {
    if (!(error instanceof KeyspaceError) || !REFUSALS.has(error.code)) {
      return { problem: `not a refusal: ${String(error)}`, refused };
    }
    refused = true;
  }
  return { problem: contradictionIn(keyspace, refused), refused };
}

function contradictionIn(keyspace: Subject, refused: boolean): string | null {
  if (keyspace.usedBytes > USED_BYTES_MAX) return `${keyspace.usedBytes} bytes are held`;
  if (refused && keyspace.size > 0) return `${keyspace.size} keys are left of a refused snapshot`;
  try {
    keyspace.checkInvariants();
    let visited = 0;
    keyspace.forEach(0, () => visited++);
    if (keyspace instanceof Keyspace) readCollections(keyspace);
    return visited === keyspace.size ? null : `${visited} of ${keyspace.size} keys are found`;
  } catch (error) {
    return String(error);
  }
}

describe("A mutated keyspace snapshot", () => {
  beforeAll(() => announceSeed("keyspace restore"));

  test("is refused and leaves no keys, or gives a consistent keyspace", () => {
    let refused = 0;
    let intact = exampleSnapshot(roundRandom(0));
    for (let round = 1; round <= ROUNDS; round++) {
      const random = roundRandom(round);
      if (round % 100 === 0) intact = exampleSnapshot(random);
      const pieces = piecesOf(mutateStream(intact, random), random);
      const verdict = restoreInto(new Keyspace({ hashSeed: 7 }), pieces);
      expect(verdict.problem, roundName(round)).toBeNull();
      if (verdict.refused) refused++;
    }
    expect(refused).toBeGreaterThan(ROUNDS / 4);
    expect(refused).toBeLessThan(ROUNDS);
  });

  test("is refused or gives a consistent keyspace if its references to values on disk or its table of segment files were changed", () => {
    let refused = 0;
    for (let round = 1; round <= ROUNDS; round++) {
      const random = roundRandom(round);
      const { bytes, record } = coldSnapshot(random);
      const changesTable = random.oneIn(2);
      const keyspace = new Keyspace({ hashSeed: 7 });
      const subject = withoutValues(keyspace);
      try {
        keyspace.cold.segments.restore(changesTable ? mutatedTable(record, random) : record);
      } catch (error) {
        if (!(error instanceof RangeError)) throw error;
        refused++;
        continue;
      }
      const pieces = piecesOf(changesTable ? bytes : mutateStream(bytes, random), random);
      const verdict = restoreInto(subject, pieces);
      expect(verdict.problem, roundName(round)).toBeNull();
      if (verdict.refused) refused++;
    }
    expect(refused).toBeGreaterThan(ROUNDS / 4);
    expect(refused).toBeLessThan(ROUNDS);
  });

  test("is refused without a matching allocation if it declares huge lengths", () => {
    const before = process.memoryUsage().arrayBuffers;
    for (let round = 0; round < 20; round++) {
      const bytes = exampleSnapshot(roundRandom(round)).subarray(0, 40);
      bytes.writeUInt32LE(0xffff_ffff, 4);
      bytes.writeUInt32LE(0x1fff_ffff, 14);
      bytes.writeUInt32LE(0x1fff_ffff, 18);
      expect(restoreInto(new Keyspace({ hashSeed: 7 }), [bytes]).refused).toBe(true);
      expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(512 * MEBIBYTE);
    }
  });

  test("fails the checks if the restore refuses it but keeps its keys (canary)", () => {
    const intact = exampleSnapshot(roundRandom(1));
    const forgetful = new Keyspace({ hashSeed: 7 });
    const subject = withoutValues(forgetful);
    subject.restore = () => {
      const session = forgetful.restore();
      return { write: (bytes) => session.write(bytes), end: () => refuse() };
    };
    expect(restoreInto(subject, [intact]).problem).toMatch(/keys are left/);
  });

  test("fails the checks if the restored keyspace skips a key in iteration, or if the restore throws an unexpected error (canary)", () => {
    const intact = exampleSnapshot(roundRandom(1));
    const lossy = new Keyspace({ hashSeed: 7 });
    let isFirst = true;
    lossy.forEach = (nowMs, visit) =>
      Keyspace.prototype.forEach.call(lossy, nowMs, (ref) => {
        if (!isFirst) visit(ref);
        isFirst = false;
      });
    expect(restoreInto(lossy, [intact]).problem).toMatch(/keys are found/);
    const crashing = new Keyspace({ hashSeed: 7 });
    crashing.restore = () => ({ write: () => JSON.parse("{"), end: () => undefined });
    expect(restoreInto(crashing, [intact]).problem).toMatch(/SyntaxError/);
  });
});

/** Wraps a keyspace so that `contradictionIn` does not read its values. */
function withoutValues(keyspace: Keyspace): Subject {
  return {
    restore: () => keyspace.restore(),
    get size() {
      return keyspace.size;
    },
    get usedBytes() {
      return keyspace.usedBytes;
    },
    checkInvariants: () => keyspace.checkInvariants(),
    // Scan all databases, because a mutated header may move a key into another database.
    forEach: (nowMs, visit) => {
      let cursor = 0n;
      do cursor = keyspace.scanAll(cursor, 100, nowMs, visit);
      while (cursor !== 0n);
    },
  };
}

function refuse(): never {
  throw new KeyspaceError("RESTORE_MALFORMED", "refused");
}
