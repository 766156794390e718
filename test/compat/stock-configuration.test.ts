/** A node starts with the configuration file that ships with Redis. */
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { TestCluster } from "../e2e/harness/cluster.ts";
import { missingRedis, REDIS_SERVER } from "./redis-server.ts";

const STOCK_FILE = join(dirname(REDIS_SERVER), "../etc/redis.conf");

it.skipIf(missingRedis() !== null && process.env["CI"] !== "true")(
  "the stock redis.conf starts a node",
  async () => {
    const cluster = await TestCluster.prepare({ nodes: 1 });
    onTestFinished(() => cluster.close());
    cluster.spawnWith(0, [STOCK_FILE, ...cluster.flags(0)], cluster.directory);
    await cluster.ready(0);
    expect(await cluster.call(0, "SET", "a", "1")).toBe("OK");
    await cluster.says(0, "array-slice-size");
  },
);
