/** In a rolling restart with an edited configuration, the edit must be applied to the cluster only once, not again by each node. */
import { expect, it, onTestFinished } from "vitest";
import { TestCluster } from "./harness/cluster.ts";

it("restarting another node with the same configuration edit does not undo a later CONFIG SET", async () => {
  const cluster = await TestCluster.start({ settings: { "password-hash-iterations": "1000" } });
  onTestFinished(() => cluster.close());
  await cluster.newestLevel();
  const restart = async (index: number, requirepass: string): Promise<void> => {
    await cluster.end(index, "SIGTERM");
    cluster.spawn(index, { requirepass, "maxmemory-policy": "allkeys-lru" });
    await cluster.ready(index);
  };
  const policy = async (index: number, password: string): Promise<unknown> => {
    const client = await cluster.client(index);
    onTestFinished(() => client.close());
    expect(await client.call("AUTH", password)).toBe("OK");
    return await client.call("CONFIG", "GET", "maxmemory-policy");
  };
  await restart(0, "edited");
  expect(await policy(2, "edited")).toContain("allkeys-lru");

  const client = await cluster.client(0);
  await client.call("AUTH", "edited");
  expect(
    await client.call("CONFIG", "SET", "maxmemory-policy", "noeviction", "requirepass", "rotated"),
  ).toBe("OK");
  client.close();
  await restart(1, "edited");
  expect(await policy(1, "rotated")).toContain("noeviction");

  await restart(1, "edited-again");
  expect(await policy(2, "edited-again")).toContain("noeviction");
});

it("a follower that restarts with a lower maxmemory and a disk quota makes a cache evict no key", async () => {
  const cluster = await TestCluster.start({ settings: { "maxmemory-policy": "allkeys-lru" } });
  onTestFinished(() => cluster.close());
  await cluster.newestLevel();
  const client = await cluster.client(0);
  for (let key = 0; key < 100; key++) await client.call("SETRANGE", `k${key}`, "99999", "x");
  client.close();
  await cluster.end(1, "SIGTERM");
  cluster.spawn(1, { maxmemory: "4mb", maxdisk: "1gb" });
  await cluster.ready(1);
  await expect
    .poll(() => cluster.call(1, "INFO", "tiering"), { timeout: 30_000 })
    .toMatch(/cold_keys:[1-9]/);
  expect(await cluster.call(1, "DBSIZE")).toBe(100);
});
