/**
 * Tests that data which tiering has moved to disk returns to memory when it is read often. This covers whole values and pages
 * (groups of elements of a large collection). The clients read on a follower, unless a test says otherwise.
 */
import { describe, expect, it } from "vitest";
import { playScenario } from "../mutations/scenarios/scenario.ts";
import type { Stage } from "../mutations/scenarios/stage.ts";
import type { SimNode } from "../world/sim-node.ts";
import { TIERED, TieredData } from "./tiered-data.ts";

const KIB = 1024;
const MAX_MEMORY_BYTES = 512 * KIB;
const VALUE = "v".repeat(4 * KIB);
const ROUND_MS = 200;

type Words = readonly string[];

const numbers = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, at) => from + at);
const gets = (from: number, to: number): Words[] => numbers(from, to).map((n) => ["MGET", `k${n}`]);
const sets = (count: number): Words[] => numbers(0, count).map((n) => ["SET", `k${n}`, VALUE]);

class Cluster {
  readonly stage: Stage;
  readonly leader: SimNode;
  readonly follower: SimNode;
  /** The largest in-memory size of the data that any node has had after a repetition of the reads. */
  peakBytes = 0;
  readonly #data: TieredData;

  constructor(stage: Stage) {
    this.stage = stage;
    this.#data = new TieredData(stage);
    this.leader = stage.servingLeader();
    [this.follower] = stage.others(this.leader);
    this.set("maxDiskBytes", "100000000");
  }

  set(name: "maxDiskBytes" | "maxMemoryPolicy", value: string): void {
    const { settings, machine } = this.leader.replica!;
    settings.propose([[name, value]], 0, () => undefined);
    this.stage.until(name, () => String(machine.settings.current[name]) === value);
  }

  get keyspace(): NonNullable<SimNode["replica"]>["keyspace"] {
    return this.leader.replica!.keyspace;
  }

  ask(commands: readonly Words[], node = this.follower): void {
    for (let at = 0; at < commands.length; at += 10) {
      const replies = this.#data.ask(node, ...commands.slice(at, at + 10));
      expect(replies.filter(({ kind }) => kind === "error")).toEqual([]);
    }
  }

  repeat(rounds: number, commands: readonly Words[], node = this.follower): void {
    for (let round = 0; round < rounds; round++) {
      this.ask(commands, node);
      this.stage.run(ROUND_MS);
      const sizes = this.stage.nodes.map(({ replica }) => replica!.keyspace.dataBytes);
      this.peakBytes = Math.max(this.peakBytes, ...sizes);
    }
  }

  /** Runs the reads on the leader, and returns how many distinct values and pages they had to read from disk. */
  coldReads(commands: readonly Words[]): number {
    const { segments } = this.keyspace.cold;
    const { onRead } = segments;
    const places = new Set<string>();
    segments.onRead = ({ segmentId, offsetBytes }) =>
      void places.add(`${segmentId} ${offsetBytes}`);
    this.ask(commands, this.leader);
    segments.onRead = onRead;
    return places.size;
  }

  expectEqualStates(): void {
    this.#data.rest();
    const hashes = this.stage.nodes.map(({ replica }) => replica!.machine.stateHash());
    expect(new Set(hashes).size).toBe(1);
  }
}

function play(script: (cluster: Cluster) => void): void {
  const scenario = {
    ...TIERED,
    name: "popular-values",
    about: "clients read cold values again and again",
    sharesHashSeed: true,
    limits: { maxMemoryBytes: MAX_MEMORY_BYTES },
    play(stage: Stage) {
      const cluster = new Cluster(stage);
      script(cluster);
      expect(cluster.peakBytes).toBeLessThan(MAX_MEMORY_BYTES);
      cluster.expectEqualStates();
    },
  };
  expect(playScenario(scenario, 1)).toEqual([]);
}

describe("frequently read data on disk returns to memory", () => {
  const element = (n: number): string => String(n).padEnd(500, "e");
  it.each<[string, Words[], Words[]]>([
    ["strings", sets(300), gets(0, 30)],
    [
      "small hashes",
      numbers(0, 300).map((n) => ["HSET", `k${n}`, "user", `${n}`, "cart", VALUE]),
      numbers(0, 30).map((n) => ["HGET", `k${n}`, "user"]),
    ],
    [
      "pages of a large hash",
      numbers(0, 3000).map((n) => ["HSET", "hash", `f${n}`, element(n)]),
      numbers(0, 10).map((n) => ["HGET", "hash", `f${n}`]),
    ],
    [
      "pages in the middle of a long list",
      numbers(0, 300).map((n) => ["RPUSH", "list", ...numbers(20 * n, 20 * n + 20).map(element)]),
      [["LRANGE", "list", "2900", "3100"]],
    ],
  ])("for %s", (_name, writes, reads) => {
    play((cluster) => {
      cluster.ask(writes);
      expect(cluster.coldReads(reads)).toBeGreaterThan(reads.length / 2);
      cluster.repeat(60, reads);
      expect(cluster.coldReads(reads)).toBe(0);
      // Check that further writes push other values to disk, not the frequently read ones.
      cluster.repeat(10, [...reads, writes.at(-1)!]);
      expect(cluster.coldReads(reads)).toBe(0);
    });
  });

  it("even if only the leader reads it, under an LFU policy", () => {
    play((cluster) => {
      cluster.set("maxMemoryPolicy", "allkeys-lfu");
      cluster.ask(sets(300));
      expect(cluster.coldReads(gets(0, 30))).toBeGreaterThan(15);
      cluster.repeat(40, gets(0, 30), cluster.leader);
      expect(cluster.coldReads(gets(0, 30))).toBe(0);
      expect(cluster.keyspace.size).toBeGreaterThanOrEqual(300);
    });
  });
});

it("a scan that reads each value several times in a row moves no value back to memory", () => {
  play((cluster) => {
    cluster.ask(sets(300));
    cluster.stage.run(5000);
    for (const n of numbers(0, 30))
      cluster.repeat(
        1,
        numbers(0, 8).flatMap(() => gets(10 * n, 10 * n + 10)),
      );
    expect(cluster.stage.situations).not.toContain("values promoted");
  });
});

it("repeatedly reading more data than fits into memory causes few writes to disk", () => {
  play((cluster) => {
    cluster.ask(sets(200));
    cluster.stage.run(1000);
    const { files } = cluster.leader.cold.tier;
    const before = files.writtenBytes;
    cluster.repeat(100, gets(0, 200));
    // The clients have read about 45 MB from disk, so a node that swapped each of those values into memory would have written far
    // more than this limit.
    expect(files.writtenBytes - before).toBeLessThan(MAX_MEMORY_BYTES / 4);
  });
});

it("with maxdisk 0, values return from disk only into free memory, and no key is evicted for them", () => {
  play((cluster) => {
    cluster.ask(sets(300));
    cluster.stage.run(100);
    cluster.set("maxDiskBytes", "0");
    cluster.set("maxMemoryPolicy", "allkeys-lru");
    const hot = numbers(150, 300).filter((n) => cluster.coldReads(gets(n, n + 1)) === 0);
    cluster.ask(hot.slice(0, 30).map((n) => ["DEL", `k${n}`]));
    const { size } = cluster.keyspace;
    const before = cluster.coldReads(gets(0, 150));
    cluster.repeat(30, gets(0, 150));
    const returned = before - cluster.coldReads(gets(0, 150));
    expect(returned).toBeGreaterThan(10);
    expect(returned).toBeLessThan(40);
    expect(cluster.keyspace.size).toBe(size);
  });
});
