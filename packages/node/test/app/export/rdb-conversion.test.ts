/** Exports and restores collections of every type with their pages in memory, spooled, cold and lost, and compares them with the original. */
import { mkdtempDisposableSync, readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ColdPlace, ColdSegment, Keyspace } from "@ferrite/storage";
import { describe, expect, it } from "vitest";
import { snapshotOf } from "../../../../storage/test/keyspace/snapshot-taking.ts";
import { dropLost, refuseLost, type LostKey } from "../../../src/app/export/lost-values.ts";
import { convertSnapshots, type RdbPiece } from "../../../src/app/export/rdb-conversion.ts";
import { VALUE_TYPES } from "../../../src/engine/commands/value-types.ts";
import { ANY_REDIS } from "../../../src/engine/rdb/file-writer.ts";
import { ValueOutput } from "../../../src/engine/rdb/value-output.ts";
import { encodeHeader } from "../../../src/engine/state-machine/snapshot-format.ts";
import { ColdMachine } from "../../engine/state-machine/cold-machine.ts";

const COUNT = 1500;
const PAGED = ["list", "set", "hash", "expiring", "zset", "stream"];
const element = (at: number): string => `e${at}-${"x".repeat(90)}`;

/** A machine whose segments the test can read and corrupt. */
function prepared(coldKeys: readonly string[], only?: string) {
  const segments = new Map<number, Buffer>();
  const node = new ColdMachine({
    sealed: ({ id }, bytes) => void segments.set(id, Buffer.from(bytes)),
    read: ({ segmentId, offsetBytes, lengthBytes }) =>
      segments.get(segmentId)!.subarray(offsetBytes, offsetBytes + lengthBytes),
  });
  node.apply([
    `SET string ${"s".repeat(500)}`,
    "RPUSH packed a b",
    "XGROUP CREATE stream g 0 MKSTREAM",
  ]);
  const requests: string[] = [];
  for (let at = 0; at < COUNT; at++) {
    const text = element(at);
    const writes = [
      `RPUSH list ${text}`,
      `SADD set ${text}`,
      `HSET hash ${text} ${at}`,
      at % 2 === 0
        ? `HSET expiring ${text} 1`
        : `HSETEX expiring PX ${10 ** 9 + at} FIELDS 1 ${text} 1`,
      `ZADD zset ${at % 700} ${text}`,
      `XADD stream ${at + 1}-5 field ${text}`,
    ];
    requests.push(...writes.filter((write) => only === undefined || write.includes(` ${only} `)));
  }
  node.apply([...requests, "XREADGROUP GROUP g c COUNT 900 STREAMS stream >"]);
  if (coldKeys.length > 0) node.moveToDisk(...coldKeys);
  const { keyspace } = node.machine;
  const refOf = (name: string): number => keyspace.find(Buffer.from(name), 0, name.length, 0);
  const leavesOf = (name: string) => {
    const leaves: { place: ColdPlace; id: number; tree: number; rank: number; count: number }[] =
      [];
    keyspace.cold.pages.forEachLeaf(refOf(name), (place, id, leaf) =>
      leaves.push({ place, id, ...leaf }),
    );
    return leaves;
  };
  const convert = (residentBytesMax: number, state: Buffer = snapshotOf(keyspace)) => {
    using folder = mkdtempDisposableSync(join(tmpdir(), "ferrite-spool-"));
    const snapshot = [encodeHeader(node.machine.header()), state].values();
    const readSegment = ({ id }: ColdSegment): Buffer => segments.get(id)!;
    const options = { target: ANY_REDIS, facts: new Map(), keepsAlive: false, freeMemoryBytes: 0 };
    const pieces: RdbPiece[] = [];
    convertSnapshots(
      [{ snapshot, readSegment, nodeFiles: null }],
      { ...options, temporary: folder.path, residentBytesMax },
      (piece) => {
        expect(readdirSync(folder.path)).toEqual([]);
        pieces.push(piece);
      },
    );
    const file = Buffer.concat(pieces.map(({ bytes }) => bytes));
    return { file, pieces, lost: pieces.flatMap(({ lost }) => lost) };
  };
  return { node, keyspace, segments, refOf, leavesOf, convert };
}

/** The key's name and value as an RDB file has them. */
function recordOf(keyspace: Keyspace, name: string): Buffer {
  const ref = keyspace.find(Buffer.from(name), 0, name.length, 0);
  const output = new ValueOutput();
  const options = { nowMs: 0, target: ANY_REDIS, idempotentIdsAtMs: 0 };
  VALUE_TYPES[keyspace.type(ref)].rdb!.dump(keyspace, ref, output, options);
  const { bytes } = output;
  return Buffer.concat([Buffer.of(bytes[0], name.length), Buffer.from(name), bytes.subarray(1)]);
}

describe.each([
  ["resident", []],
  ["cold", [...PAGED, "string"]],
])("an export of %s collections", (_name, coldKeys) => {
  it.each([0, Infinity])(
    "has every value, in small pieces, if it keeps %s bytes in memory",
    (bytesMax) => {
      const { keyspace, convert } = prepared(coldKeys);
      const { file, pieces, lost } = convert(bytesMax);
      const names = [...PAGED, "string", "packed"];
      expect(names.filter((name) => !file.includes(recordOf(keyspace, name)))).toEqual([]);
      expect([lost, pieces.at(-1)!.totals.keys]).toEqual([[], names.length]);
      expect(Math.max(...pieces.map(({ bytes }) => bytes.length))).toBeLessThan(300_000);
    },
  );
});

describe.each([
  ["first", 0],
  ["third", 2],
  ["last", -1],
])("the loss of the %s page", (_name, position) => {
  it.each(["list", "set", "hash", "expiring", "stream"])(
    "of the key %s costs only its elements",
    (name) => {
      const { node, keyspace, segments, refOf, leavesOf, convert } = prepared([name], name);
      const { place, id, rank, count } = leavesOf(name).at(position)!;
      const lengthOf = (): number =>
        VALUE_TYPES[keyspace.type(refOf(name))].length(keyspace, refOf(name));
      segments.get(place.segmentId)![place.offsetBytes + 1] ^= 1;
      const { file, lost } = convert(0);

      const dropped: LostKey[] = [];
      dropLost(
        keyspace,
        refOf(name),
        (_, pageId) => pageId === id,
        (key) => dropped.push(key),
      );
      keyspace.checkInvariants();
      expect(lost).toEqual(dropped);
      const record = recordOf(keyspace, name);
      expect(file.includes(record)).toBe(true);
      const [{ range }] = lost;
      if (name === "stream") {
        const [, entries, from, to] = /^(\d+) entries from (\S+) to (\S+)$/.exec(range!)!;
        expect(lengthOf()).toBe(COUNT - Number(entries));
        expect(Number.parseInt(to) - Number.parseInt(from)).toBe(
          Number(entries) - Number(position === -1),
        );
        expect(node.apply([`XDEL stream ${from}`, "XTRIM stream MAXLEN 0"])).toBe(
          `:0\r\n:${COUNT - Number(entries)}\r\n`,
        );
        return;
      }
      expect(lengthOf()).toBe(COUNT - count);
      const nouns = name === "set" ? "members" : "fields";
      expect(range).toBe(
        name === "list" ? `elements ${rank} to ${rank + count - 1}` : `${count} ${nouns}`,
      );
      if (name !== "expiring") return;
      // The deadlines of lost fields must be gone, or the length would count those fields as expired.
      const fields = Array.from({ length: COUNT }, (_, at) => element(at));
      const kept = fields.filter((field, at) => at % 2 === 0 && record.includes(field));
      keyspace.hashes.open(refOf("expiring"), 2 * 10 ** 9);
      expect(keyspace.hashes.length).toBe(kept.length);
    },
  );

  it.each([0, 1])("of tree %s of a sorted set costs nothing", (tree) => {
    const { keyspace, segments, refOf, leavesOf, convert } = prepared(["zset"], "zset");
    const original = recordOf(keyspace, "zset");
    const { place, id } = leavesOf("zset")
      .filter((leaf) => leaf.tree === tree)
      .at(position)!;
    segments.get(place.segmentId)![place.offsetBytes + 1] ^= 1;
    const { file, lost } = convert(0);
    expect([file.includes(original), lost]).toEqual([true, []]);

    dropLost(
      keyspace,
      refOf("zset"),
      (_, pageId) => pageId === id,
      () => expect.unreachable(),
    );
    keyspace.checkInvariants();
    const scores = Array.from({ length: COUNT }, (_, at) => {
      const member = Buffer.from(element(at));
      return keyspace.sortedSets.find(refOf("zset"), member, 0, member.length);
    });
    expect(scores).toEqual(Array.from({ length: COUNT }, (_, at) => at % 700));
  });
});

it.each([0, Infinity])(
  "an invalid page in a snapshot is found if %s bytes stay in memory",
  (bytesMax) => {
    const { keyspace, convert } = prepared([], "hash");
    const state = snapshotOf(keyspace);
    // This byte is the length of the field's value.
    state[state.indexOf(element(700)) + element(700).length] += 1;
    expect(convert(bytesMax, state).lost).toEqual([{ database: 0, name: Buffer.from("hash") }]);
  },
);

it("a sorted set loses the members that are lost in both of its trees", () => {
  const { node, keyspace, refOf, leavesOf } = prepared(["zset"], "zset");
  const leaves = leavesOf("zset").filter(({ tree, rank }) => tree === 0 || rank === 0);
  const { count } = leaves.at(-1)!;
  const lost: LostKey[] = [];
  const isLost = (_: ColdPlace, pageId: number): boolean => leaves.some(({ id }) => id === pageId);
  dropLost(keyspace, refOf("zset"), isLost, (key) => lost.push(key));
  keyspace.checkInvariants();
  expect(lost).toMatchObject([{ range: `${count} members` }]);
  const members = Array.from({ length: COUNT }, (_, at) => element(at));
  expect(node.apply([`ZREM zset ${members.join(" ")}`, "DEL zset"])).toBe(
    `:${COUNT - count}\r\n:0\r\n`,
  );
});

it.each(["string", "list", "expiring", "zset"])(
  "the key %s is lost as a whole with all its cold parts",
  (name) => {
    const { keyspace, refOf } = prepared([name], name);
    const lost: LostKey[] = [];
    expect(
      dropLost(
        keyspace,
        refOf(name),
        () => true,
        (key) => lost.push(key),
      ),
    ).toBe(false);
    keyspace.checkInvariants();
    expect([lost, refOf(name)]).toEqual([[{ database: 0, name: Buffer.from(name) }], 0]);
  },
);

describe("the conversion of a vector set", () => {
  function convert(freeMemoryBytes: number): readonly RdbPiece[] {
    const node = new ColdMachine();
    node.apply(Array.from({ length: 200 }, (_, at) => `VADD vectors VALUES 2 ${at} 1 v${at}`));
    const state = [encodeHeader(node.machine.header()), snapshotOf(node.machine.keyspace)];
    const pieces: RdbPiece[] = [];
    convertSnapshots(
      [{ snapshot: state.values(), readSegment: refuseLost, nodeFiles: null }],
      {
        target: ANY_REDIS,
        facts: new Map(),
        keepsAlive: true,
        freeMemoryBytes,
        temporary: tmpdir(),
      },
      (piece) => pieces.push(piece),
    );
    return pieces;
  }

  it("sends bytes to a replica while it builds the graph", () => {
    const waiting = convert(Infinity).filter(({ totals }) => totals.keys === 0);
    expect(waiting.map(({ totals }) => totals.progress)).toEqual(
      [64, 128, 192].map((count) => `${count} elements of a vector set`),
    );
    for (const { bytes } of waiting)
      expect(Buffer.from(bytes).includes("ferrite-working")).toBe(true);
  });

  it("fails with the reason if the set does not fit into the free memory", () => {
    expect(() => convert(1000)).toThrow("converting a vector set needs 1 MiB of free memory");
  });
});
