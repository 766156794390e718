/** Writes through each of three nodes with a small `maxmemory`. All nodes must evict the same keys. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, until } from "./harness/cluster.ts";
import { eventually } from "./harness/eventually.ts";
import type { RespValue } from "./harness/resp-client.ts";

const LIMIT_BYTES = 4 * 1024 * 1024;
const VALUE = "v".repeat(1000);
const PORTION = 500;
const PORTIONS = 6;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({ settings: { maxmemory: String(LIMIT_BYTES) } });
  await cluster.newestLevel();
});
afterAll(async () => {
  await cluster.close();
});

/** Writes strings and hashes, and returns the replies of the writes that failed. */
async function write(node: number): Promise<readonly RespValue[]> {
  const client = await cluster.client(node);
  const refused: RespValue[] = [];
  for (let portion = 0; portion < PORTIONS; portion++) {
    const writes = Array.from({ length: PORTION }, (_, at) => {
      const key = `node:${node}:${portion * PORTION + at}`;
      return at % 10 === 0
        ? client.call("HSET", key, "field", VALUE)
        : client.call("SET", key, VALUE);
    });
    for (const reply of await Promise.all(writes)) {
      if (reply !== "OK" && reply !== 1) refused.push(reply);
    }
  }
  return refused;
}

async function information(node: number, name: string): Promise<number> {
  const text = (await cluster.call(node, "INFO")) as string;
  return Number(new RegExp(`^${name}:(\\d+)`, "m").exec(text)?.[1]);
}

it("an eviction policy set through one node applies cluster-wide, and all nodes evict the same keys", async () => {
  expect(await cluster.call(1, "CONFIG", "SET", "maxmemory-policy", "allkeys-lru")).toBe("OK");
  for (const node of [0, 1, 2]) {
    await until("the policy", async () => {
      const reply = await cluster.call(node, "CONFIG", "GET", "maxmemory-policy");
      return (reply as readonly string[])[1] === "allkeys-lru";
    });
  }
  expect(await Promise.all([0, 1, 2].map(write))).toEqual([[], [], []]);
  await eventually(async () => {
    expect(await information(0, "evicted_keys")).toBeGreaterThan(PORTION * PORTIONS);
  });
  expect(await cluster.stateOutcome(2)).toBe("equal");
  for (const node of [0, 1, 2]) {
    await eventually(async () => {
      expect(await information(node, "used_memory_dataset")).toBeLessThan(LIMIT_BYTES * 1.2);
    });
  }
});
