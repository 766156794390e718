/**
 * Sends the same random pub/sub and client tracking commands to redis-server and to a three-node cluster, and compares what each
 * client receives. Pub/sub clients are spread over the nodes, while tracking clients share one node. COMPAT_SEEDS=n runs more
 * seeds.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import type { TestCluster } from "../e2e/harness/cluster.ts";
import { acquireSharedCluster, releaseSharedCluster } from "../e2e/harness/shared-cluster.ts";
import { freePorts } from "../e2e/harness/free-ports.ts";
import { Conversation, type Line } from "./conversation.ts";
import { Prng } from "./prng.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";

const missing = missingRedis();
const seeds = Number(process.env["COMPAT_SEEDS"] ?? scaled(4));
const firstSeed = Number(process.env["COMPAT_FIRST_SEED"] ?? 1);
const LINES_PER_SEED = 60;

type Maker = (random: Prng) => readonly string[];

/** The RESP version of each client. */
const PROTOCOLS = { a: 2, b: 3, c: 2, d: 3 } as const;
const NAMES = Object.keys(PROTOCOLS);

const CHANNELS = ["news", "news.a", "other"];
const PATTERNS = ["news*", "*", "o?her"];

const messages: Maker = (random) => {
  const channel = random.pick(CHANNELS);
  const pattern = random.pick(PATTERNS);
  return random.pick([
    ["SUBSCRIBE", channel],
    ["SUBSCRIBE", channel, random.pick(CHANNELS)],
    ["PSUBSCRIBE", pattern],
    ["SSUBSCRIBE", channel],
    ["UNSUBSCRIBE", channel],
    ["UNSUBSCRIBE"],
    ["PUNSUBSCRIBE", pattern, "none"],
    ["PUNSUBSCRIBE"],
    ["SUNSUBSCRIBE"],
    ["PUBLISH", channel, `text ${random.below(100)}`],
    ["PUBLISH", channel, ""],
    ["PUBLISH", channel, `text ${random.below(100)}`],
    ["SPUBLISH", channel, "shard"],
    ["PUBSUB", "NUMSUB", channel, "none"],
    ["PUBSUB", "SHARDNUMSUB", channel],
    ["PUBSUB", "NUMPAT"],
    ["PUBSUB", "CHANNELS", "n*s"],
    ["PING", "hey"],
    ["GET", "k"],
    ["RESET"],
    ["HELLO", "3"],
  ]);
};

const KEYS = ["k1", "k2", "user:1", "user:2"];

const tracked: Maker = (random) => {
  const key = random.pick(KEYS);
  return random.pick([
    ["CLIENT", "TRACKING", "ON"],
    ["CLIENT", "TRACKING", "ON", "NOLOOP"],
    ["CLIENT", "TRACKING", "ON", "OPTIN"],
    ["CLIENT", "TRACKING", "ON", "OPTOUT", "NOLOOP"],
    ["CLIENT", "TRACKING", "ON", "BCAST"],
    ["CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "user:"],
    ["CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "k1", "PREFIX", "user:1", "NOLOOP"],
    ["CLIENT", "TRACKING", "ON", "REDIRECT", `@${random.pick(NAMES)}`],
    ["CLIENT", "TRACKING", "OFF"],
    ["CLIENT", "TRACKING", "OFF"],
    ["CLIENT", "TRACKINGINFO"],
    ["CLIENT", "GETREDIR"],
    ["CLIENT", "CACHING", random.pick(["YES", "NO"])],
    ["SUBSCRIBE", "__redis__:invalidate"],
    ["UNSUBSCRIBE", "__redis__:invalidate"],
    ["GET", key],
    ["GET", key],
    ["MGET", key, random.pick(KEYS)],
    ["STRLEN", key],
    ["SET", key, "1"],
    ["SET", key, "2"],
    ["INCR", key],
    ["DEL", key, "none"],
    ["EXPIRE", key, "1000"],
    ["PERSIST", key],
    ["MSET", "k2", "5", "user:1", "6"],
    ["FLUSHALL"],
  ]);
};

describe.skipIf(missing !== null)("A cluster sends the same data as redis-server", () => {
  let redis: RedisServer;
  let redisPort: number;
  let cluster: TestCluster;

  beforeAll(async () => {
    [redisPort] = await freePorts(1);
    redis = await startRedis(redisPort);
    cluster = await acquireSharedCluster();
  });
  afterAll(async () => {
    await releaseSharedCluster();
    await redis.stop();
  });

  /**
   * Runs one random sequence of commands on both servers. `nodeOf` maps a client's index in NAMES to the node that it connects
   * to.
   */
  async function compare(seed: number, maker: Maker, nodeOf: (index: number) => number) {
    const random = new Prng(seed);
    const theirs = await Conversation.open(PROTOCOLS, () => redisPort);
    const ours = await Conversation.open(
      PROTOCOLS,
      (name) => cluster.nodes[nodeOf(NAMES.indexOf(name))].port,
    );
    const history: string[] = [];
    try {
      const lines: Line[] = [
        { client: "b", words: ["FLUSHALL"] },
        ...Array.from({ length: LINES_PER_SEED }, () => ({
          client: random.pick(NAMES),
          words: maker(random),
        })),
      ];
      for (const line of lines) {
        history.push(`${line.client}> ${line.words.join(" ")}`);
        const expected = await theirs.say(line);
        expect(await ours.say(line), `seed ${seed}:\n${history.join("\n")}`).toEqual(expected);
      }
    } finally {
      theirs.close();
      ours.close();
    }
  }

  const numbers = Array.from({ length: seeds }, (_, at) => firstSeed + at);

  test.each(numbers)("to pub/sub clients that are spread over all nodes, seed %i", async (seed) => {
    await compare(seed, messages, (index) => (index + seed) % 3);
  });

  test.each(numbers)("to tracking clients that share one node, seed %i", async (seed) => {
    await compare(seed, tracked, () => seed % 3);
  });
});
