/** An ioredis client keeps writing while its node restarts (O10). */
import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, until } from "../harness/cluster.ts";

/** The number of writes to wait for, both before and after the restart. */
const WRITES = 32;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 1 });
});
afterAll(async () => {
  await cluster.close();
});

it("ioredis neither loses nor duplicates a write across a restart (O10)", async () => {
  const redis = new Redis({ port: cluster.nodes[0].port, maxRetriesPerRequest: null });
  // Ignore the error events for connections that are refused while the node is down.
  redis.on("error", () => undefined);
  let count = 0;
  const over = new AbortController();
  const countUp = async (): Promise<void> => {
    while (!over.signal.aborted) expect(await redis.incr("count")).toBe(++count);
  };
  const counting = countUp();
  const more = (): Promise<void> => {
    const enough = count + WRITES;
    return Promise.race([counting, until("more writes", () => count >= enough)]);
  };
  try {
    await more();
    expect(await cluster.end(0, "SIGTERM")).toBe(0);
    cluster.spawn(0);
    await cluster.ready(0);
    await more();
    over.abort();
    await counting;
  } finally {
    redis.disconnect();
  }
});
