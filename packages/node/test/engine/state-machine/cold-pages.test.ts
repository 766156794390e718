/**
 * Tests collections whose B+ tree leaves (pages) have been moved to disk: how many in-memory references and disk reads they need,
 * and which leaves the leader chooses to move.
 */
import { KeyspaceError, type ColdPlace, type Keyspace } from "@ferrite/storage";
import { describe, expect, it } from "vitest";
import {
  MERGED_BYTES_MAX,
  MERGED_ELEMENTS_MAX,
  QUEUE_END_BYTES,
} from "../../../../storage/src/keyspace/cold/cold-pages.ts";
import { CheckedValues } from "../../../../storage/test/keyspace/snapshot-taking.ts";
import { findText } from "../../../../storage/test/keyspace/keyspace-model.ts";
import { BACKLOG_RANK, type Candidate } from "../../../src/cluster/replica/eviction/candidates.ts";
import {
  SpillCandidates,
  WALKS_MAX,
} from "../../../src/cluster/replica/eviction/spill-candidates.ts";
import { LEVEL_0_3 } from "../../../src/engine/feature-level.ts";
import { ColdMachine } from "./cold-machine.ts";

const KILOBYTE = "v".repeat(1000);

class CountedValues extends CheckedValues {
  readonly places = new Map<string, ColdPlace>();
  isFailing = false;

  override read(place: ColdPlace): Buffer {
    if (this.isFailing) throw new KeyspaceError("COLD_UNREADABLE", "not in memory");
    this.places.set(`${place.segmentId} ${place.offsetBytes}`, place);
    return super.read(place);
  }
}

function words(count: number, word: (at: number) => string): string {
  return Array.from({ length: count }, (_, at) => word(at)).join(" ");
}

function start(...lines: readonly string[]) {
  const values = new CountedValues();
  const node = new ColdMachine(values);
  node.apply(lines);
  /** Runs a command from a script, and returns its reply and the number of distinct pages that it read from disk. */
  const run = (line: string): [string, number] => {
    values.places.clear();
    return [node.apply([`EVAL return(redis.call(unpack(ARGV))) 0 ${line}`]), values.places.size];
  };
  return { values, node, run, keyspace: node.machine.keyspace };
}

const LARGE = [
  `RPUSH list ${words(2000, () => KILOBYTE)}`,
  `HSET hash ${words(2000, (at) => `f${at} ${KILOBYTE}`)}`,
  "HPEXPIRE hash 99999 FIELDS 1 f1",
  `SADD set ${words(2000, (at) => KILOBYTE + at)}`,
  `ZADD sorted ${words(1000, (at) => `${at} ${KILOBYTE}${at}`)}`,
  ...Array.from({ length: 2000 }, (_, at) => `XADD stream ${at + 1} body ${KILOBYTE}`),
  "XGROUP CREATE stream group 0",
  "XREADGROUP GROUP group consumer COUNT 10 STREAMS stream >",
];
const LARGE_KEYS = ["list", "hash", "set", "sorted", "stream"];

describe("a small collection on disk", () => {
  it.each([
    [`HSET k user 1 cart ${KILOBYTE.repeat(4)} more ${KILOBYTE}`, "HGETALL k"],
    [`HSETEX k EX 999 FIELDS 2 code 1 cart ${KILOBYTE.repeat(4)}`, "HGETALL k"],
    [`RPUSH k ${words(10, () => KILOBYTE)}`, "LRANGE k 0 -1"],
    [`SADD k ${words(10, (at) => KILOBYTE + at)}`, "SMEMBERS k"],
    [`XADD k 1 body ${KILOBYTE}`, "XRANGE k - +"],
  ])(
    "needs only one in-memory reference, and is read with one disk read (case %#)",
    (write, read) => {
      const { node, run, keyspace } = start(write);
      const [reply] = run(read);
      node.moveToDisk("k");
      expect(keyspace.cold.segments.count).toBe(1);
      expect(keyspace.cold.firstPlaces(findText(keyspace, "k", 0))).toHaveLength(1);
      expect(run(read)).toEqual([reply, 1]);
      keyspace.checkInvariants();
    },
  );

  it("is back to a single in-memory reference when it moves to disk again after a push", () => {
    const { node, keyspace } = start(`RPUSH k ${words(4, () => KILOBYTE)}`);
    node.moveToDisk("k");
    node.apply([`RPUSH k ${KILOBYTE}`]);
    node.moveToDisk("k");
    expect(keyspace.cold.segments.count).toBe(1);
  });

  it("does not occur below feature level 12, where such a collection stays in memory", () => {
    const node = new ColdMachine(undefined, LEVEL_0_3);
    node.machine.settings.change(["debug-spill-bytes", "1"]);
    node.apply([`HSET k cart ${KILOBYTE}`]);
    node.spill(["k"]);
    expect(node.machine.keyspace.cold.segments.count).toBe(0);
  });
});

describe("a large collection on disk", () => {
  it("keeps less than 2% of its size in memory, and a lookup of one element reads only one page", () => {
    const { node, run, keyspace } = start(...LARGE);
    const hotBytes = keyspace.dataBytes;
    node.moveToDisk(...LARGE_KEYS);
    expect(keyspace.dataBytes).toBeLessThan(hotBytes / 50);
    expect(run("HGET hash f77")).toEqual([`$1000\r\n${KILOBYTE}\r\n`, 1]);
    expect(run(`SISMEMBER set ${KILOBYTE}5`)).toEqual([":1\r\n", 1]);
    for (const line of [
      "LINDEX list 1000",
      "ZRANGE sorted 5 5",
      "XRANGE stream 900 + COUNT 1",
      "RPOP list",
    ])
      expect(run(line)[1], line).toBe(1);
    keyspace.checkInvariants();
  });

  it("can be counted, measured, renamed, restored from a snapshot and deleted without a disk read", () => {
    const { node, run, values } = start(...LARGE);
    node.moveToDisk(...LARGE_KEYS);
    values.isFailing = true;
    node.restart();
    const { keyspace } = node.machine;
    const { liveBytes } = keyspace.cold.segments;
    for (const line of ["LLEN list", "HLEN hash", "SCARD set", "XLEN stream"])
      expect(run(line)[0]).toBe(":2000\r\n");
    for (const key of LARGE_KEYS) {
      expect(Number(run(`MEMORY USAGE ${key}`)[0].slice(1))).toBeGreaterThan(1_900_000);
      expect(node.apply([`RENAME ${key} other`, "MOVE other 1"])).toBe("+OK\r\n:1\r\n");
      expect(keyspace.cold.segments.liveBytes).toBeGreaterThan(0);
      node.apply(["SWAPDB 0 1", `RENAME other ${key}`, `MOVE ${key} 1`, "SWAPDB 0 1"]);
    }
    expect(keyspace.cold.segments.liveBytes).toBe(liveBytes);
    expect(keyspace.deadlines.visitDue(1e6, 10, () => undefined)).toBe(1);
    expect(run(`DEL ${LARGE_KEYS.join(" ")}`)[0]).toBe(":5\r\n");
    while (keyspace.hasWaste) keyspace.makeRoom();
    expect(keyspace.cold.segments.sealed.size).toBe(0);
  });

  it("is trimmed without reading the leaves that are removed", () => {
    const { node, run } = start(...LARGE);
    node.moveToDisk("list", "stream");
    expect(run("LTRIM list 1901 -1")).toEqual(["+OK\r\n", 1]);
    expect(run("XTRIM stream MAXLEN 100")).toEqual([":1900\r\n", 1]);
  });

  it("has its leaves merged into pages of at most MERGED_BYTES_MAX bytes and MERGED_ELEMENTS_MAX elements", () => {
    const { node, keyspace } = start(LARGE[0], `SADD set ${words(5000, (at) => `m${at}`)}`);
    node.moveToDisk("list", "set");
    expect(
      Math.max(...placesOf(keyspace, "list").map((place) => place.lengthBytes)),
    ).toBeLessThanOrEqual(MERGED_BYTES_MAX);
    expect(placesOf(keyspace, "set").length).toBeGreaterThan(5000 / MERGED_ELEMENTS_MAX);
  });

  it("has no more of its data moved there than maxdisk allows", () => {
    const { node, keyspace } = start(LARGE[0]);
    node.machine.settings.change(["maxdisk", "100000"]);
    node.spill(["list"]);
    expect(keyspace.cold.segments.liveBytes).toBeGreaterThan(100_000 - MERGED_BYTES_MAX);
    expect(keyspace.cold.segments.liveBytes).toBeLessThanOrEqual(100_000);
  });

  it.each(["forward", "backward"])(
    "can list, after a page miss, the leaves that a %s traversal will read next",
    (direction) => {
      const { node, keyspace, values } = start(LARGE[0]);
      node.moveToDisk("list");
      const all = placesOf(keyspace, "list");
      const [missed, ...later] = direction === "forward" ? all : all.toReversed();
      const hash = keyspace.stateHash();
      values.isFailing = true;
      keyspace.journal.begin();
      const side = direction === "forward" ? "start" : "end";
      const pop = (): unknown =>
        keyspace.lists.take(findText(keyspace, "list", 0), side, 1, { bulkRange: () => undefined });
      expect(pop).toThrow("not in memory");
      keyspace.journal.rollBack();
      expect(keyspace.cold.pages.placesAfter(missed, Infinity)).toEqual({
        places: later,
        next: null,
      });
      expect(keyspace.cold.pages.placesAfter(missed, later[0].lengthBytes)).toEqual({
        places: [later[0]],
        next: later[1],
      });
      expect(keyspace.cold.pages.placesAfter(later[0], Infinity).places).toEqual([]);
      expect(keyspace.stateHash()).toBe(hash);
    },
  );
});

function placesOf(keyspace: Keyspace, key: string): ColdPlace[] {
  const places: ColdPlace[] = [];
  keyspace.cold.forEachPlace(findText(keyspace, key, 0), (place) => places.push(place));
  return places;
}

describe("the values that the leader picks as candidates for moving to disk", () => {
  /** Keeps moving candidates to disk until the picker reports that they are scarce. Returns the moved candidates in order. */
  function drain(node: ColdMachine, runBytes = 100_000): Candidate[] {
    const candidates = new SpillCandidates();
    const sizes = { neededBytes: 1, enoughBytes: 1, runBytes, sampleBytes: 5 * runBytes };
    const moved: Candidate[] = [];
    for (let round = 0; round < 5000 && !candidates.areScarce; round++) {
      const draw = { ...sizes, valueBytesMax: Infinity, nowMs: node.timeMs };
      for (const found of candidates.draw(node.machine.keyspace, draw) ?? []) {
        node.spill([found.key.toString()], { segmentBytes: 2 ** 24 }, found.database, found.part);
        moved.push(found);
      }
    }
    expect(candidates.areScarce).toBe(true);
    return moved;
  }

  it("run out only when every key has been moved to disk", () => {
    const { node, keyspace } = start(
      ...LARGE,
      `HSET session cart ${KILOBYTE}`,
      `SET string ${KILOBYTE}`,
    );
    const hotBytes = keyspace.dataBytes;
    const keys = new Set(drain(node).map(({ key }) => key.toString()));
    expect(keys).toEqual(new Set([...LARGE_KEYS, "session", "string"]));
    expect(keyspace.dataBytes).toBeLessThan(hotBytes / 50);
    expect(drain(node)).toEqual([]);
  });

  it("give the backlog rank, which moves first, to the middle of a queue, but not to the QUEUE_END_BYTES at the ends that are in use", () => {
    const stream = LARGE.filter((line) => line.startsWith("XADD"));
    const { node } = start(LARGE[0], LARGE[0], ...stream);
    const backlog = drain(node).filter(({ rank }) => rank === BACKLOG_RANK);
    const of = (name: string): Candidate[] => backlog.filter(({ key }) => key.toString() === name);
    const bytesOf = (name: string): number => of(name).reduce((sum, { bytes }) => sum + bytes, 0);
    expect(of("list")[0].part!.from / (QUEUE_END_BYTES / 1000)).toBeCloseTo(1, 1);
    expect(bytesOf("list") / (4_000_000 - 2 * QUEUE_END_BYTES)).toBeCloseTo(1, 1);
    expect(of("stream")[0].part!.from).toBe(0);
    expect(bytesOf("stream") / (2_000_000 - QUEUE_END_BYTES)).toBeCloseTo(1, 0);
  });

  it("cover all large collections, even if there are more than the WALKS_MAX that are scanned at a time", () => {
    const count = WALKS_MAX + 300;
    const { node, keyspace } = start(
      ...Array.from({ length: count }, (_, at) => `ZADD z${at} 1 ${KILOBYTE}`),
    );
    // With `runBytes` of 1, only one page is moved at a time. Each sorted set has two B+ trees and so two pages, which makes it
    // count as large.
    expect(drain(node, 1).length).toBeGreaterThanOrEqual(2 * count);
    expect(keyspace.cold.pages.count).toBe(2 * count);
  });
});
