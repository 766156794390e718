import { Keyspace } from "@ferrite/storage";
import { expect, it } from "vitest";
import { snapshotOf } from "../../../../storage/test/keyspace/snapshot-taking.ts";
import { readKeys } from "./read-keys.ts";
import { encodeHeader } from "../../../src/engine/state-machine/snapshot-format.ts";

const NOW_MS = 1_700_000_000_000;

function state(): Buffer {
  const keyspace = new Keyspace({ hashSeed: 7 });
  for (const [name, value, expireAtMs] of [
    ["a", "1", 0],
    ["", "b".repeat(300), NOW_MS + 1],
    ["c", "", 0],
  ] as const) {
    const bytes = Buffer.from(name + value);
    const key = { buffer: bytes, start: 0, end: name.length };
    const range = { buffer: bytes, start: name.length, end: bytes.length };
    keyspace.setString(key, range, { expireAtMs, nowMs: NOW_MS });
  }
  const users = { users: [] } as never;
  const header = encodeHeader({ sessions: [], timeMs: NOW_MS, users, anchors: [] });
  return Buffer.concat([header, snapshotOf(keyspace)]);
}

function read(bytes: Buffer, pieceBytes: number): readonly object[] {
  const pieces = Array.from({ length: Math.ceil(bytes.length / pieceBytes) }, (_, at) =>
    bytes.subarray(at * pieceBytes, (at + 1) * pieceBytes),
  );
  return readKeys(pieces).toSorted((one, other) => one.name.localeCompare(other.name));
}

it("readStateKeys reads the keys of a snapshot that arrives in chunks of any size, and rejects a truncated snapshot", () => {
  const bytes = state();
  for (let pieceBytes = 1; pieceBytes <= bytes.length; pieceBytes++) {
    expect(read(bytes, pieceBytes)).toMatchObject([
      { name: "", value: "b".repeat(300), expireAtMs: NOW_MS + 1 },
      { name: "a", value: "1", expireAtMs: 0 },
      { name: "c", value: "", expireAtMs: 0 },
    ]);
  }
  for (let length = 0; length < bytes.length; length++) {
    expect(() => read(bytes.subarray(0, length), 100)).toThrow(/truncated|ends/);
  }
});
