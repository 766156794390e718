/**
 * Tests three replicas at their memory limit, on virtual time. All of them must evict the same keys, and keep the keys that clients
 * use.
 */
import { afterEach, expect, it } from "vitest";
import type { EvictionPolicy } from "../../../src/engine/commands/setting-declarations.ts";
import { FEATURE_LEVEL_MAX } from "../../../src/engine/feature-level.ts";
import { TestCluster, type Pending, type TestNode } from "./cluster.ts";

const LIMIT_BYTES = 512 * 1024;
const VALUE = "v".repeat(400);
/** The number of writes in one pipeline. */
const PIPELINE_LENGTH = 40;

let cluster: TestCluster;

afterEach(() => {
  expect(cluster.failures).toEqual([]);
  for (const node of cluster.nodes) if (node.isUp) node.replica.stop();
});

function leader(): TestNode {
  const leads = (node: TestNode): boolean => node.isUp && node.replica.role() === "leader";
  cluster.runUntil("a leader", () => cluster.nodes.some(leads));
  return cluster.nodes.find(leads)!;
}

function started(policy: EvictionPolicy, limits: readonly number[] = []): void {
  cluster = new TestCluster(3, { maxMemoryBytes: LIMIT_BYTES });
  cluster.nodes.forEach(({ replica }, at) => {
    replica.eviction.limits.own = limits[at] ?? LIMIT_BYTES;
  });
  cluster.runUntil("a level", () =>
    cluster.nodes.every(({ replica }) => replica.machine.members.level === FEATURE_LEVEL_MAX),
  );
  const agreed: { errorText: string | null | undefined } = { errorText: undefined };
  leader().replica.settings.propose([["maxMemoryPolicy", policy]], 0, (errorText) => {
    agreed.errorText = errorText;
  });
  cluster.runUntil("a policy", () => agreed.errorText !== undefined);
  expect(agreed.errorText).toBeNull();
}

function expectAcknowledged(writes: readonly Pending<string>[]): void {
  cluster.runUntil("answers", () => writes.every(({ outcome }) => outcome !== null));
  for (const { outcome } of writes) expect(outcome).toMatch(/^(?:\+OK|:1)\r\n$/);
}

/** Sets the keys numbered `from` up to `to`, and sends each pipeline of writes to the next node in turn. */
function fill(from: number, to: number, ...options: readonly string[]): void {
  for (let at = from; at < to; at += PIPELINE_LENGTH) {
    const node = cluster.nodes[(at / PIPELINE_LENGTH) % 3];
    expectAcknowledged(
      Array.from({ length: PIPELINE_LENGTH }, (_, more) =>
        node.write(0, "SET", `key:${at + more}`, VALUE, ...options),
      ),
    );
  }
}

function has(node: TestNode, key: string): boolean {
  const bytes = Buffer.from(key);
  const { keyspace } = node.replica;
  return keyspace.find(bytes, 0, bytes.length, node.replica.logicalNowMs()) !== 0;
}

/** Expects that all nodes have the same state and are within the limit. */
function expectSameState(limitBytes = LIMIT_BYTES): void {
  cluster.run(500);
  cluster.runUntil("agreement", () => {
    return new Set(cluster.nodes.map(({ appliedIndex }) => appliedIndex)).size === 1;
  });
  const machines = cluster.nodes.map(({ replica }) => replica.machine);
  expect(new Set(machines.map((machine) => machine.stateHash())).size).toBe(1);
  for (const { keyspace } of machines) expect(keyspace.dataBytes).toBeLessThan(limitBytes);
}

it.each(["allkeys-lru", "allkeys-lfu", "allkeys-random"] as const)(
  "%s: writes keep succeeding, and all nodes evict the same keys",
  (policy) => {
    started(policy);
    fill(0, 2400);
    expectSameState();
    const { size } = leader().replica.keyspace;
    expect(size).toBeGreaterThan(500);
    expect(size).toBeLessThan(1500);
  },
);

it("eviction removes keys from every database", () => {
  started("allkeys-lru");
  for (let at = 0; at < 2400; at += PIPELINE_LENGTH) {
    const node = cluster.nodes[(at / PIPELINE_LENGTH) % 3];
    expectAcknowledged(
      Array.from({ length: PIPELINE_LENGTH }, (_, more) =>
        node.writeIn(more % 3, "SET", `key:${at + more}`, VALUE),
      ),
    );
  }
  expectSameState();
  const { keyspace } = leader().replica;
  for (const database of [0, 1, 2]) {
    expect(keyspace.sizeOf(database)).toBeGreaterThan(100);
    expect(keyspace.sizeOf(database)).toBeLessThan(600);
  }
});

it.each(["allkeys-lru", "allkeys-lfu"] as const)(
  "%s: keys that are read are kept, whichever node serves the reads",
  (policy) => {
    started(policy);
    fill(0, 600);
    const followers = cluster.nodes.filter((node) => node !== leader());
    const used = Array.from({ length: 30 }, (_, at) => `key:${at * 20}`);
    for (let round = 0; round < 20; round++) {
      cluster.run(1000);
      // Simulates reads on one follower, so the leader, which chooses the keys to evict, does not see them directly.
      const { keyspace } = followers[round % 2].replica;
      for (const key of used) {
        const bytes = Buffer.from(key);
        const ref = keyspace.find(bytes, 0, bytes.length, 0);
        if (ref !== 0) keyspace.touch(ref, followers[0].replica.logicalNowMs());
      }
      fill(10_000 + round * 120, 10_120 + round * 120);
    }
    expectSameState();
    expect(used.filter((key) => has(leader(), key)).length).toBeGreaterThan(used.length * 0.9);
    const others = Array.from({ length: 600 }, (_, at) => `key:${at}`);
    expect(others.filter((key) => has(leader(), key)).length).toBeLessThan(300);
  },
);

it.each(["volatile-lru", "volatile-lfu", "volatile-random"] as const)(
  "%s: keys without an expiry are kept, and writes still complete when nothing is left to evict",
  (policy) => {
    started(policy);
    fill(0, 400);
    fill(10_000, 11_600, "EX", "1000");
    expectSameState();
    for (let at = 0; at < 400; at++) expect(has(leader(), `key:${at}`)).toBe(true);
    fill(1000, 2000);
    expect(leader().replica.keyspace.volatileSize).toBe(0);
    // A real server would refuse these writes, because memory is full (server/redis/dispatch/command-runner.ts). This test bypasses
    // that check, so the replica applies them.
    fill(2000, 2080);
    expectSameState(Infinity);
  },
);

it("volatile-ttl: keys that expire first are evicted first", () => {
  started("volatile-ttl");
  fill(0, 400, "EX", "5000");
  fill(1000, 1400, "EX", "500");
  fill(2000, 2520, "EX", "5000");
  expectSameState();
  const left = (from: number): number =>
    Array.from({ length: 400 }, (_, at) => `key:${from + at}`).filter((key) => has(leader(), key))
      .length;
  expect(left(1000)).toBeLessThan(250);
  expect(left(0)).toBeGreaterThan(370);
});

it("eviction keeps the data below the lowest memory limit of any member", () => {
  started("allkeys-lru", [LIMIT_BYTES, LIMIT_BYTES / 2, LIMIT_BYTES]);
  fill(0, 1200);
  expectSameState(LIMIT_BYTES / 2);
});

/** Gives every node a fake search index that is as large as the data. The index's size is updated only every `lagMs`. */
function addIndexes(lagMs: number): void {
  for (const { replica } of cluster.nodes) {
    let bytes = 0;
    replica.eviction.indexBytes = () => bytes;
    const follow = (): void => {
      bytes = replica.keyspace.dataBytes;
      cluster.after(lagMs, follow);
    };
    follow();
  }
}

it("eviction frees just enough memory for a new search index, although the index shrinks only some time after keys are evicted", () => {
  started("allkeys-lru");
  fill(0, 1200);
  addIndexes(300);
  cluster.run(5000);
  expectSameState(LIMIT_BYTES / 2);
  expect(leader().replica.keyspace.dataBytes).toBeGreaterThan(LIMIT_BYTES * 0.45);
});

it("eviction respects a follower's memory limit that is exceeded only when the search indexes are counted", () => {
  started("allkeys-lru", [0, 0, 0]);
  cluster.nodes.find((node) => node !== leader())!.replica.eviction.limits.own = LIMIT_BYTES;
  fill(0, 720);
  expect(leader().replica.keyspace.size).toBe(720);
  addIndexes(10);
  cluster.run(5000);
  expectSameState(LIMIT_BYTES / 2);
});

/** Commits a cluster-wide `maxmemory`, of which each node enforces `enforcedBytes(node)`. */
function setClusterLimit(bytes: number, enforcedBytes: (node: TestNode) => number): void {
  for (const node of cluster.nodes) {
    const { machine, eviction } = node.replica;
    machine.settings.onChanged = () => void (eviction.limits.own = enforcedBytes(node));
  }
  let isAgreed = false;
  leader().replica.settings.propose(
    [["maxMemoryBytes", String(bytes)]],
    0,
    () => (isAgreed = true),
  );
  cluster.runUntil("an agreement", () => isAgreed);
}

it("a follower's report from before a rise of the cluster's maxmemory causes no eviction", () => {
  started("allkeys-lru");
  setClusterLimit(100 * LIMIT_BYTES, () => 100 * LIMIT_BYTES);
  const { replica } = leader();
  fill(0, 600);
  const follower = cluster.nodes.find((node) => node !== leader())!;
  replica.eviction.receive(follower.replica.nodeId, { kind: "memoryLimit", bytes: 1 });
  cluster.run(1000);
  expect(replica.keyspace.size).toBe(600);
});

it("eviction respects a follower that has too little memory for the cluster's maxmemory", () => {
  started("allkeys-lru");
  const small = cluster.nodes.find((node) => node !== leader())!;
  setClusterLimit(100 * LIMIT_BYTES, (node) => (node === small ? 1 : 100) * LIMIT_BYTES);
  fill(0, 2000);
  cluster.run(5000);
  expectSameState(LIMIT_BYTES);
});

it("a limit that does not apply yet causes no eviction, on the leader or through a report", () => {
  started("allkeys-lru");
  fill(0, 600);
  for (const { replica } of cluster.nodes) {
    replica.eviction.limits.ownApplies = () => false;
    replica.eviction.limits.own = 1;
  }
  cluster.run(3000);
  expect(leader().replica.keyspace.size).toBe(600);
});

it("no key is evicted after the switch to noeviction, even if evictions were in flight", () => {
  started("allkeys-lru");
  fill(0, 600);
  const { replica } = leader();
  for (const node of cluster.nodes) node.replica.eviction.limits.own = 1;
  let isAgreed = false;
  replica.settings.propose([["maxMemoryPolicy", "noeviction"]], 0, () => (isAgreed = true));
  cluster.runUntil("an agreement", () => isAgreed);
  const { size } = replica.keyspace;
  cluster.run(1000);
  expect(replica.keyspace.size).toBe(size);
  expectSameState(Infinity);
});

it("eviction removes large collections, and leaves more than half of the memory limit in use", () => {
  started("allkeys-lru");
  for (let set = 0; set < 35; set++) {
    const members = Array.from({ length: 1000 }, (_, at) => `member:${at}:${set}`);
    const write = cluster.nodes[set % 3].write(0, "SADD", `set:${set}`, ...members);
    cluster.runUntil("an answer", () => write.outcome !== null);
    expect(write.outcome).toBe(":1000\r\n");
    cluster.run(1000);
  }
  expectSameState();
  const { keyspace } = leader().replica;
  expect(keyspace.hasWaste).toBe(false);
  expect(keyspace.size).toBeLessThan(35);
  expect(keyspace.dataBytes).toBeGreaterThan(LIMIT_BYTES / 2);
  expect(has(leader(), "set:34")).toBe(true);
});

it("the clients of all nodes are served fairly when writes arrive faster than eviction frees memory", () => {
  started("allkeys-lru");
  const batches = cluster.nodes.map(() => 0);
  let slowestMs = 0;
  const writeOn = (at: number): void => {
    const beganMs = cluster.nowMs;
    const portion = Array.from({ length: 200 }, (_, key) =>
      cluster.nodes[at].write(0, "SET", `${at}:${batches[at]}:${key}`, VALUE),
    );
    const poll = (): void => {
      if (portion.some(({ outcome }) => outcome === null)) return cluster.after(1, poll);
      for (const { outcome } of portion) expect(outcome).toBe("+OK\r\n");
      slowestMs = Math.max(slowestMs, cluster.nowMs - beganMs);
      batches[at]++;
      return writeOn(at);
    };
    poll();
  };
  for (const at of batches.keys()) writeOn(at);
  cluster.run(500);
  expect(Math.min(...batches)).toBeGreaterThan(Math.max(...batches) / 3);
  expect(slowestMs).toBeLessThan(300);
});
