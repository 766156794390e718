import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import { KEY_BYTES_MAX, VALUE_BYTES_MAX } from "../../src/keyspace/entries/entry-layout.ts";
import { KeyspaceError } from "../../src/keyspace/entries/errors.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { restored, snapshotOf } from "./snapshot-taking.ts";
import { contentsOf, setText } from "./keyspace-model.ts";

const START_BYTES = 12;

function example(): Keyspace {
  const keyspace = new Keyspace({ hashSeed: 7 });
  setText(keyspace, "", "");
  setText(keyspace, "plain", "value");
  setText(keyspace, "volatile", "value", { expireAtMs: 1_800_000_000_123 });
  setText(keyspace, "far", "value", { expireAtMs: 2 ** 63 });
  setText(keyspace, "long", "x".repeat(40_000), { expireAtMs: 5 });
  setText(keyspace, "K".repeat(17_000), "long key");
  setText(keyspace, "K".repeat(17_001), "");
  return keyspace;
}

function start(entryCount: number): Buffer {
  const bytes = Buffer.alloc(START_BYTES);
  bytes.set([0x46, 0x4b, 0x53, 1]);
  bytes.writeUInt32LE(entryCount % 2 ** 32, 4);
  bytes.writeUInt32LE(Math.floor(entryCount / 2 ** 32), 8);
  return bytes;
}

function record(
  key: string,
  value: string,
  options: { type?: number; expireAtMs?: number } = {},
): Buffer {
  const header = Buffer.alloc(options.expireAtMs === undefined ? 10 : 18);
  header[0] = options.expireAtMs === undefined ? 1 : 2;
  header[1] = options.type ?? 0;
  header.writeUInt32LE(key.length, 2);
  header.writeUInt32LE(value.length, 6);
  if (options.expireAtMs !== undefined) {
    header.writeDoubleLE(options.expireAtMs, 10);
  }
  return Buffer.concat([header, Buffer.from(key), Buffer.from(value)]);
}

const END = Buffer.from([255]);

/** Tries to restore from `bytes` and returns the error message. Throws if the attempt leaves any keys or memory behind. */
function refusal(bytes: Buffer): string {
  const keyspace = new Keyspace({ hashSeed: 7 });
  const restore = keyspace.restore();
  const baseline = keyspace.usedBytes;
  let message = "";
  try {
    restore.write(bytes);
    restore.end();
  } catch (error) {
    message = error instanceof KeyspaceError ? error.message : String(error);
  }
  keyspace.checkInvariants();
  if (keyspace.size > 0 || keyspace.usedBytes !== baseline) {
    throw new Error("a refused snapshot left something behind");
  }
  return message;
}

describe("restoring a keyspace", () => {
  it("reads a snapshot that is split into chunks of any size", async () => {
    const keyspace = example();
    const bytes = snapshotOf(keyspace);
    const cuts = fc.array(fc.integer({ min: 1, max: 20_000 }), { minLength: 1, maxLength: 20 });
    await fc.assert(
      fc.property(cuts, (pieceBytes) => {
        const copy = restored(bytes, pieceBytes);
        expect(contentsOf(copy)).toEqual(contentsOf(keyspace));
        expect(copy.stateHash()).toBe(keyspace.stateHash());
        copy.checkInvariants();
      }),
      { numRuns: scaled(30) },
    );
    expect(restored(bytes, [1]).stateHash()).toBe(keyspace.stateHash());
  });

  it("uses at most a tenth more memory than setting the same keys one by one", () => {
    const keyspace = new Keyspace({ hashSeed: 7 });
    for (let number = 0; number < 30_000; number += 1) {
      setText(keyspace, `key:${number}`, "some value");
    }
    const copy = restored(snapshotOf(keyspace));
    expect(copy.usedBytes).toBeLessThan(keyspace.usedBytes * 1.1);
    copy.checkInvariants();
  });

  it("refuses a snapshot that is truncated at any byte", () => {
    const keyspace = new Keyspace({ hashSeed: 7 });
    setText(keyspace, "a", "1");
    setText(keyspace, "b", "2", { expireAtMs: 7 });
    const bytes = snapshotOf(keyspace);
    for (let length = 0; length < bytes.length; length += 1) {
      expect(refusal(bytes.subarray(0, length))).toMatch(/ends too early/u);
    }
  });

  it("discards the contents of string values if emptiesValues is set, and still detects a duplicate key", () => {
    const key = record("a", "value");
    const keyspace = new Keyspace({ hashSeed: 7 });
    const session = keyspace.restore({ emptiesValues: true });
    session.write(Buffer.concat([start(2), key]));
    const lengths: number[] = [];
    keyspace.scanAll(0n, 10, 0, (ref) => lengths.push(keyspace.valueLength(ref)));
    expect(lengths).toEqual([0]);
    expect(() => session.write(Buffer.concat([key, END]))).toThrow("a key twice");
  });

  it("gives a specific error for each kind of malformed snapshot", () => {
    const key = record("a", "1");
    const wrong: [Buffer, RegExp][] = [
      [Buffer.from("REDIS0011xxx"), /does not begin as one/u],
      [Buffer.from("FKS\x07\0\0\0\0\0\0\0\0"), /version 7/u],
      [Buffer.concat([start(1), Buffer.from([3])]), /unknown kind 3/u],
      [Buffer.from("FKS\x03\x01\0\0\0\0\0\0\0\x09"), /unknown kind 9/u],
      [Buffer.concat([start(1), Buffer.from([0])]), /unknown kind 0/u],
      [Buffer.concat([start(1), record("a", "1", { type: 1 }), END]), /unknown type 1/u],
      [Buffer.concat([start(1), record("a", "1", { type: 0x30 }), END]), /unknown type 48/u],
      [Buffer.concat([start(2), key, key, END]), /a key twice/u],
      [Buffer.concat([start(1), key, record("b", "1"), END]), /more entries/u],
      [Buffer.concat([start(2), key, END]), /announces 2 entries and has 1/u],
      [Buffer.concat([start(1), key, END, END]), /behind its end/u],
    ];
    for (const [bytes, message] of wrong) {
      expect(refusal(bytes)).toMatch(message);
    }
    for (const expireAtMs of [0, -1, NaN, Infinity, -Infinity]) {
      const bytes = Buffer.concat([start(1), record("a", "1", { expireAtMs }), END]);
      expect(refusal(bytes)).toMatch(/an expiry of/u);
    }
  });

  it("refuses a key or value whose declared length exceeds the limit", () => {
    const bytes = Buffer.concat([start(1), record("a", "1"), END]);
    const longKey = Buffer.from(bytes);
    longKey.writeUInt32LE(KEY_BYTES_MAX + 1, START_BYTES + 2);
    expect(refusal(longKey)).toMatch(/a key of 536870913 bytes/u);
    const longValue = Buffer.from(bytes);
    longValue.writeUInt32LE(VALUE_BYTES_MAX + 1, START_BYTES + 6);
    expect(refusal(longValue)).toContain(`a value of ${VALUE_BYTES_MAX + 1} bytes`);
  });

  it("allocates memory for the bytes received, not for the announced lengths", () => {
    const bytes = Buffer.concat([start(2 ** 50), record("a", "1")]);
    bytes.writeUInt32LE(VALUE_BYTES_MAX, START_BYTES + 6);
    const keyspace = new Keyspace({ hashSeed: 7 });
    const before = process.memoryUsage().arrayBuffers;
    const restore = keyspace.restore();
    restore.write(bytes);
    const piece = Buffer.alloc(64 * 1024);
    for (let sent = 0; sent < 16; sent += 1) {
      restore.write(piece);
    }
    // Only 1 MiB of the value has arrived. The limits below allow for a 2 MiB buffer that holds it, another 2 MiB for the earlier,
    // smaller buffers, and the hash index, which is preallocated with at most 16,384 segments.
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(24 * 1024 * 1024);
    expect(keyspace.usedBytes).toBeLessThan(12 * 1024 * 1024);
    expect(() => restore.end()).toThrow(KeyspaceError);
  });

  it("either throws a typed error or yields a valid state when the snapshot is corrupt or malicious (S28)", async () => {
    const bytes = snapshotOf(example());
    const damage = fc.array(
      fc.record({
        at: fc.oneof(
          fc.integer({ min: 0, max: 200 }),
          fc.integer({ min: 0, max: bytes.length - 1 }),
        ),
        byte: fc.integer({ min: 0, max: 255 }),
      }),
      { minLength: 1, maxLength: 4 },
    );
    const hostile = fc.oneof(
      damage.map((changes) => {
        const damaged = Buffer.from(bytes);
        for (const { at, byte } of changes) {
          damaged[at] = byte;
        }
        return damaged;
      }),
      fc.uint8Array({ maxLength: 300 }).map((tail) => Buffer.concat([start(3), tail])),
    );
    let refused = 0;
    await fc.assert(
      fc.property(hostile, fc.integer({ min: 1, max: 5000 }), (attack, pieceBytes) => {
        try {
          restored(attack, [pieceBytes]).checkInvariants();
        } catch (error) {
          if (!(error instanceof KeyspaceError) || !error.code.startsWith("RESTORE_")) {
            throw error;
          }
          refused += 1;
        }
      }),
      { numRuns: 300 },
    );
    expect(refused).toBeGreaterThan(30);
  });

  it("needs an empty keyspace with no running snapshot", () => {
    const keyspace = example();
    const notEmpty = expect.objectContaining({ code: "RESTORE_NOT_EMPTY" });
    expect(() => keyspace.restore()).toThrow(notEmpty);
    keyspace.clear();
    const snapshot = keyspace.beginSnapshot();
    expect(() => keyspace.restore()).toThrow(notEmpty);
    snapshot.cancel();
    expect(() => keyspace.restore()).not.toThrow();
  });

  it("refuses input once it has failed or ended", () => {
    const closed = expect.objectContaining({ code: "RESTORE_CLOSED" });
    const failed = new Keyspace({ hashSeed: 7 }).restore();
    expect(() => failed.write(Buffer.from("not a snapshot"))).toThrow(KeyspaceError);
    expect(() => failed.write(END)).toThrow(closed);
    expect(() => failed.end()).toThrow(closed);
    const ended = new Keyspace({ hashSeed: 7 }).restore();
    ended.write(Buffer.concat([start(0), END]));
    ended.end();
    expect(() => ended.write(END)).toThrow(closed);
  });

  it("resets the idle time of every key", () => {
    const copy = restored(snapshotOf(example()));
    copy.forEach(0, (ref) => expect(copy.idleSeconds(ref, 1_800_000_000_000)).toBe(0));
  });
});

describe("the state hash", () => {
  it("is equal for equal contents, whatever the order of writes", async () => {
    const numbers = fc.uniqueArray(fc.integer({ min: 0, max: 500 }), { minLength: 1 });
    await fc.assert(
      fc.property(numbers, fc.array(fc.integer({ min: 501, max: 900 })), (kept, gone) => {
        const one = new Keyspace({ hashSeed: 1 });
        const other = new Keyspace({ hashSeed: 2 });
        for (const number of kept) {
          setText(one, `key:${number}`, `value ${number}`, { expireAtMs: number });
        }
        for (const number of [...gone, ...kept.toReversed()]) {
          setText(other, `key:${number}`, "first");
          setText(other, `key:${number}`, `value ${number}`, { expireAtMs: number });
        }
        for (const number of gone) {
          other.remove(Buffer.from(`key:${number}`), 0, `key:${number}`.length, 0);
        }
        expect(other.stateHash()).toBe(one.stateHash());
        expect(one.stateHash()).toMatch(/^[0-9a-f]{32}$/u);
      }),
      { numRuns: scaled(50) },
    );
  });

  it("changes with a key, a value, an expiry, or the boundary between key and value", () => {
    const contents: [string, string, number][] = [
      ["key", "value", 0],
      ["key", "valuE", 0],
      ["kez", "value", 0],
      ["key", "value", 1],
      ["key", "value", 2],
      ["keyv", "alue", 0],
      ["", "keyvalue", 0],
      ["key", "value\0", 0],
    ];
    const hashes = contents.map(([key, value, expireAtMs]) => {
      const keyspace = new Keyspace({ hashSeed: 1 });
      setText(keyspace, key, value, { expireAtMs });
      return keyspace.stateHash();
    });
    expect(new Set(hashes).size).toBe(contents.length);
    expect(new Keyspace({ hashSeed: 1 }).stateHash()).toBe("0".repeat(32));
  });
});
