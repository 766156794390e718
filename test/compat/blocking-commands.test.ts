/**
 * Sends the same blocking commands to redis-server and to a Ferrite cluster, with the clients spread over the cluster's nodes.
 * After each step, the same clients must have received the same replies, byte for byte. COMPAT_SEEDS=n runs more seeds, and
 * COMPAT_FIRST_SEED=n sets the first seed.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import type { TestCluster } from "../e2e/harness/cluster.ts";
import { acquireSharedCluster, releaseSharedCluster } from "../e2e/harness/shared-cluster.ts";
import { Prng } from "./prng.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";
import { SocketTarget } from "./socket-target.ts";
import { Conversation, type Answers, type Step } from "./blocking-conversation.ts";
import { WaitingSteps } from "./blocking-steps.ts";

const seeds = Number(process.env["COMPAT_SEEDS"] ?? scaled(8));
const firstSeed = Number(process.env["COMPAT_FIRST_SEED"] ?? 1);
const CLIENTS = 6;
const STEPS = 40;

type Line = readonly [client: number, words: string, waits?: "waits"];

/** Scripted cases of the behaviour that applications rely on. */
const CASES: Readonly<Record<string, readonly Line[]>> = {
  "a blocking pop tries its keys in the order given": [
    [0, "RPUSH low 1"],
    [0, "RPUSH high 2"],
    [1, "BLPOP high low 0"],
    [1, "BRPOP high low 0"],
  ],
  "the client that has been blocked longest is served first, whichever node it uses": [
    [1, "BLPOP q 0", "waits"],
    [2, "BLPOP q 0", "waits"],
    [3, "BLPOP q 0", "waits"],
    [4, "RPUSH q one two three four"],
    [4, "LRANGE q 0 -1"],
  ],
  "a blocked client is served only after all elements of a push have been added": [
    [1, "BLPOP q 0", "waits"],
    [0, "LPUSH q 1 2 3"],
    [0, "LRANGE q 0 -1"],
  ],
  "a key of the wrong type is an error at once, but is ignored if it appears while the client is blocked":
    [
      [0, "SET s x"],
      [1, "BLPOP s 0"],
      [1, "BLPOP empty s 0"],
      [1, "BLPOP later 0", "waits"],
      [0, "SET later x"],
      [0, "DEL later"],
      [0, "RPUSH later y"],
    ],
  "a transaction wakes a blocked client only after it has finished": [
    [1, "BLMOVE wait active RIGHT LEFT 0", "waits"],
    [0, "MULTI"],
    [0, "LPUSH wait job2"],
    [0, "DEL wait"],
    [0, "LPUSH wait job3"],
    [0, "BLPOP none 0"],
    [0, "EXEC"],
    [0, "LRANGE active 0 -1"],
  ],
  "the write of a woken client can wake another client": [
    [1, "BRPOPLPUSH one two 0", "waits"],
    [2, "BLPOP two 0", "waits"],
    [0, "LPUSH one x"],
    [0, "EXISTS one two"],
  ],
  "XREADGROUP ignores a deleted stream entry": [
    [0, "XGROUP CREATE s g $ MKSTREAM"],
    [0, "XADD s 666-1 field value"],
    [0, "XDEL s 666-1"],
    [1, "XREADGROUP GROUP g worker BLOCK 10 STREAMS s >"],
    [1, "XREADGROUP GROUP g worker BLOCK 0 STREAMS s >", "waits"],
    [0, "XADD s 667-1 field value"],
  ],
  "BLMOVE moves nothing to a destination that is not a list": [
    [0, "SET text x"],
    [1, "BLMOVE q text LEFT LEFT 0", "waits"],
    [0, "RPUSH q a"],
    [0, "LRANGE q 0 -1"],
  ],
  "the reply is nil after the timeout, and an invalid timeout is refused": [
    [0, "BLPOP q 0.02"],
    [1, "BLMOVE q r LEFT LEFT 0.02"],
    [0, "BRPOPLPUSH q r 0.02"],
    [1, "BLMPOP 0.02 1 q LEFT"],
    [0, "BZPOPMAX z 0.02"],
    [1, "XREAD BLOCK 20 STREAMS s $"],
    ...["-1", "soon", "1e400", "nan", "0x0.1", "1e18", "-inf"].map((timeout): Line => [
      0,
      `BLPOP q ${timeout}`,
    ]),
    [0, "BLMPOP x 0 q LEFT"],
    [0, "BLMPOP x 1 q LEFT"],
    [0, "BZMPOP -1 1 q MIN"],
    [0, "BLMOVE q r x LEFT y"],
    [0, "XREAD BLOCK x STREAMS s $"],
    [0, "XREAD BLOCK -1 STREAMS s $"],
  ],
  "BZPOPMIN and BZMPOP pop sorted set members, and BZMPOP waits for them": [
    [0, "ZADD z 2 b 1 a"],
    [1, "BZPOPMIN none z 0"],
    [1, "BZMPOP 0 2 none later MAX COUNT 2", "waits"],
    [0, "ZADD later 1 a 2 b 3 c"],
    [0, "ZRANGE later 0 -1 WITHSCORES"],
  ],
  "a blocked client is woken when a list is renamed or copied to its key": [
    [1, "BLPOP target 0", "waits"],
    [0, "RPUSH source v w"],
    [0, "RENAME source target"],
    [2, "BRPOP copied 0", "waits"],
    [0, "COPY target copied"],
    [0, "EXISTS target copied"],
  ],
  "XREAD with $ returns only new entries, and returns all entries of a transaction at once": [
    [0, "XADD s 1-0 old 1"],
    [1, "XREAD BLOCK 0 STREAMS s $", "waits"],
    [2, "XREAD COUNT 1 BLOCK 0 STREAMS none s 0 $", "waits"],
    [0, "MULTI"],
    [0, "XADD s 2-0 new 1"],
    [0, "XADD s 3-0 new 2"],
    [0, "EXEC"],
    [1, "XREAD BLOCK 0 STREAMS s $", "waits"],
    [0, "XADD s MAXLEN 0 4-0 gone 1"],
  ],
  "blocked consumers get an error when their group or stream is removed": [
    [0, "XGROUP CREATE s g $ MKSTREAM"],
    [1, "XREADGROUP GROUP g c BLOCK 0 STREAMS s >", "waits"],
    [0, "XGROUP DESTROY s g"],
    ...["DEL s", "SET s x", "FLUSHALL", "RENAME s t"].flatMap((words): Line[] => [
      [0, "DEL s t"],
      [0, "XGROUP CREATE s g $ MKSTREAM"],
      [2, "XREADGROUP GROUP g c BLOCK 0 STREAMS s >", "waits"],
      [0, words],
    ]),
  ],
  "each stream entry goes to only one consumer of a group": [
    [0, "XGROUP CREATE s g $ MKSTREAM"],
    [1, "XREADGROUP GROUP g one BLOCK 0 STREAMS s >", "waits"],
    [2, "XREADGROUP GROUP g two COUNT 1 BLOCK 0 STREAMS s >", "waits"],
    [0, "XADD s 1-0 n 1"],
    [0, "XADD s 2-0 n 2"],
    [0, "XPENDING s g"],
    [0, "XREADGROUP GROUP g one BLOCK 0 STREAMS s 0"],
  ],
};

/**
 * Setup for the second run of each case. It moves all clients to database 9 and leaves keys with the same names in database 0,
 * which must not affect the result.
 */
const ELSEWHERE: readonly Line[] = [
  [0, "XADD s 999-0 other 1"],
  [0, "RPUSH q other"],
  ...Array.from({ length: CLIENTS }, (_, client): Line => [client, "SELECT 9"]),
];

/** Behaviour that was added in Redis 7.4. */
const NEWER_CASES: Readonly<Record<string, readonly Line[]>> = {
  "a blocking XREAD with the ID + returns the last entry": [
    [1, "XREAD BLOCK 0 STREAMS s +", "waits"],
    [2, "XREAD COUNT 5 BLOCK 0 STREAMS none s + +", "waits"],
    [0, "MULTI"],
    [0, "XADD s 1-0 n 1"],
    [0, "XADD s 2-0 n 2"],
    [0, "EXEC"],
    [1, "XREAD BLOCK 0 STREAMS s +"],
    [0, "XDEL s 2-0"],
    [2, "XREAD BLOCK 0 STREAMS none s + +"],
    [0, "XDEL s 1-0"],
    [1, "XREAD BLOCK 0 STREAMS s +", "waits"],
    [0, "XADD s MAXLEN 0 3-0 gone 1"],
    [0, "XADD s 4-0 n 4"],
  ],
};

function stepOf([client, words, waits]: Line): Step {
  return { client, words: words.split(" "), ...(waits === undefined ? {} : { waits: true }) };
}

function shown({ client, words }: Step, replies: Answers): string {
  return `${client}> ${words.join(" ")} ${JSON.stringify([...replies])}`;
}

/**
 * Detects a known difference, at which the comparison of random steps stops. When one key wakes a client, Redis runs the whole
 * request again, which fails if another of its keys has changed type. Ferrite serves the client from the key that woke it.
 */
function hasRetryError(
  { client }: Step,
  replies: Answers,
  waiting: ReadonlyMap<number, Step>,
): boolean {
  return [...replies].some(([other, reply]) => {
    const keys = waiting.get(other)?.words.filter((word) => /^[abc]$/.test(word));
    return other !== client && new Set(keys).size > 1 && /^-(WRONGTYPE|NOGROUP)/.test(reply);
  });
}

const missing = missingRedis();

describe.skipIf(missing !== null)("Blocking commands match redis-server:", () => {
  let redis: RedisServer;
  let cluster: TestCluster;

  beforeAll(async () => {
    redis = await startRedis();
    cluster = await acquireSharedCluster();
  });
  afterAll(async () => {
    await releaseSharedCluster();
    await redis.stop();
  });

  /**
   * Runs the same steps on redis-server and on the cluster, and compares the replies. `next` receives the blocked clients and
   * returns the next step, or null at the end.
   */
  async function compare(
    next: (waiting: ReadonlySet<number>) => Step | null,
    isGenerated = false,
  ): Promise<void> {
    const nodes = cluster.nodes.map(
      ({ name, port }) => new SocketTarget(name, { host: "127.0.0.1", port }),
    );
    const theirs = await Conversation.open([redis.target], CLIENTS);
    const ours = await Conversation.open(nodes, CLIENTS);
    const blocked = new Map<number, Step>();
    const waiting = (): Set<number> => new Set(blocked.keys());
    const history: string[] = [];
    try {
      for (let step = next(waiting()); step !== null; step = next(waiting())) {
        if (step.waits) blocked.set(step.client, step);
        const expected = await theirs.play(step, null);
        history.push(shown(step, expected));
        if (isGenerated && hasRetryError(step, expected, blocked)) return;
        const replies = await ours.play(step, [...expected.keys()]);
        expect([...history.slice(0, -1), shown(step, replies)].slice(-12)).toEqual(
          history.slice(-12),
        );
        for (const client of expected.keys()) blocked.delete(client);
      }
    } catch (error) {
      throw new Error(`after:\n${history.slice(-12).join("\n")}`, { cause: error });
    } finally {
      await theirs.close();
      await ours.close();
    }
  }

  test.each(Object.entries(CASES))("%s", async (_name, lines) => {
    const steps = [...lines, [0, "FLUSHALL"] as const, ...ELSEWHERE, ...lines].map(stepOf).values();
    await compare(() => steps.next().value ?? null);
  });

  test.each(Object.entries(NEWER_CASES))("%s", async (_name, lines) => {
    const steps = lines.map(stepOf).values();
    await compare(() => steps.next().value ?? null);
  });

  test.each(Array.from({ length: seeds }, (_, at) => firstSeed + at))(
    "random sequence of commands with seed %i",
    async (seed) => {
      const steps = new WaitingSteps(new Prng(seed), CLIENTS);
      let left = STEPS;
      await compare((waiting) => (left-- > 0 ? steps.next(waiting) : null), true);
    },
  );
});
