/** Tests the rate-limiter-flexible library. Limiters that are connected to different nodes must share one quota. */
import { Redis } from "ioredis";
import { RateLimiterRedis, RateLimiterRes } from "rate-limiter-flexible";
import { afterAll, expect, test } from "vitest";
import { eventually } from "./eventually.ts";
import { useServers } from "./servers.ts";

const servers = useServers();
const POINTS = 20;
const clients: Redis[] = [];
afterAll(() => {
  for (const client of clients) client.disconnect();
});

function limiter(node: number, options: { blockDuration?: number } = {}): RateLimiterRedis {
  const client = new Redis({ port: servers.port(node), host: "127.0.0.1" });
  clients.push(client);
  return new RateLimiterRedis({
    storeClient: client,
    keyPrefix: "limit",
    points: POINTS,
    duration: 300,
    ...options,
  });
}

test("a rate limiter with 20 points lets exactly 20 requests pass, across all nodes", async () => {
  const limiters = [0, 1, 2].map((node) => limiter(node));
  const asked = Array.from({ length: POINTS * 3 }, (_, at) => limiters[at % 3].consume("user"));
  const results = await Promise.allSettled(asked);
  expect(results.filter(({ status }) => status === "fulfilled")).toHaveLength(POINTS);
  const refused = results.flatMap((result) =>
    result.status === "rejected" ? [result.reason] : [],
  );
  for (const reason of refused) {
    expect(reason).toBeInstanceOf(RateLimiterRes);
    expect((reason as RateLimiterRes).msBeforeNext).toBeGreaterThan(0);
  }
  // Retry, because this node may not yet have applied the writes that other nodes have acknowledged.
  await eventually(
    "all requests are counted",
    async () => (await limiters[1].get("user"))?.consumedPoints === POINTS * 3,
  );
  await limiters[2].reward("user", POINTS * 3);
  expect((await limiters[0].consume("user")).remainingPoints).toBe(POINTS - 1);
  expect(await limiters[0].delete("user")).toBe(true);
});

test("a user who exceeds the rate limit is blocked, and another node sees the block", async () => {
  const limits = limiter(0, { blockDuration: 200 });
  await expect(limits.consume("greedy", POINTS + 1)).rejects.toBeInstanceOf(RateLimiterRes);
  const other = limiter(1, { blockDuration: 200 });
  await eventually(
    "the block is visible at another node",
    async () => ((await other.get("greedy"))?.msBeforeNext ?? 0) > 10_000,
  );
});
