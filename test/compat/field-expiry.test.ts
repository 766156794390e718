/**
 * Made-up requests about fields that expire, to a redis-server 7.4, which REDIS_7_4_SERVER has to name, and to our command table. The
 * 7.0 that everything else is compared with does not know them, and 8 words errors otherwise.
 */
import { describe, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import { compareSessions } from "./differential.ts";
import { binaryOf, startRedis } from "./redis-server.ts";
import { TableTarget } from "./table-target.ts";

const binary = binaryOf("7.4.7");
if (binary === null)
  process.stderr.write("skipped: REDIS_7_4_SERVER names no redis-server 7.4.7\n");
const seeds = Number(process.env["COMPAT_SEEDS"] ?? scaled(150));

describe.skipIf(binary === null)("redis-server 7.4 and Ferrite", () => {
  test.each([2, 3] as const)("let the same fields expire (RESP%d)", async (protocol) => {
    const redis = await startRedis(0, null, 16, [], binary!);
    try {
      const theirs = await redis.target.open(protocol);
      const ours = await new TableTarget().open(protocol);
      const result = await compareSessions(theirs, ours, {
        profile: "field-expiry",
        firstSeed: Number(process.env["COMPAT_FIRST_SEED"] ?? 1) + (protocol - 2) * 1_000_000,
        seeds,
        requestsPerSeed: 200,
      });
      await theirs.close();
      expect(result.differences).toEqual([]);
      expect(result.compared).toBe(seeds * 200);
    } finally {
      await redis.stop();
    }
  });
});
