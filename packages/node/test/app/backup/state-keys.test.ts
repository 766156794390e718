import { Keyspace } from "@ferrite/storage";
import { expect, it } from "vitest";
import { snapshotOf } from "../../../../storage/test/keyspace/snapshot-taking.ts";
import { readStateKeys, type KeyVisitor } from "../../../src/app/export/state-keys.ts";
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

async function read(bytes: Buffer, pieceBytes: number): Promise<readonly object[]> {
  const pieces = async function* (): AsyncGenerator<Buffer> {
    for (let at = 0; at < bytes.length; at += pieceBytes) {
      yield bytes.subarray(at, at + pieceBytes);
    }
  };
  const keys: { name: Buffer; value: Buffer | null; expireAtMs: number | null }[] = [];
  const visitor: KeyVisitor = {
    onString: ({ buffer, keyStart, keyEnd, valueEnd, expireAtMs }) =>
      keys.push({
        name: Buffer.from(buffer.subarray(keyStart, keyEnd)),
        value: Buffer.from(buffer.subarray(keyEnd, valueEnd)),
        expireAtMs: expireAtMs || null,
      }),
    onKey: (key) => keys.push(key),
  };
  await Array.fromAsync(readStateKeys(pieces(), visitor));
  return keys.toSorted((one, other) => one.name.compare(other.name));
}

it("readStateKeys reads the keys of a snapshot that arrives in chunks of any size, and rejects a truncated snapshot", async () => {
  const bytes = state();
  for (let pieceBytes = 1; pieceBytes <= bytes.length; pieceBytes++) {
    expect(await read(bytes, pieceBytes)).toMatchObject([
      { name: Buffer.from(""), value: Buffer.from("b".repeat(300)), expireAtMs: NOW_MS + 1 },
      { name: Buffer.from("a"), value: Buffer.from("1"), expireAtMs: null },
      { name: Buffer.from("c"), value: Buffer.from(""), expireAtMs: null },
    ]);
  }
  for (let length = 0; length < bytes.length; length++) {
    await expect(read(bytes.subarray(0, length), 100)).rejects.toThrow(/truncated|ends/);
  }
});
