/**
 * Tests the commands of Redis 8 and the `announce-redis-version` setting on a three-node cluster, in which one node announces
 * version 7.2.
 */
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import {
  comparableReply,
  parseTranscript,
} from "../../packages/node/test/engine/commands/transcript.ts";
import { RawClient } from "../../packages/node/test/server/redis/support/raw-client.ts";
import { TestCluster, until } from "../e2e/harness/cluster.ts";
import { freePorts } from "../e2e/harness/free-ports.ts";
import { maskClientFields } from "./cluster-explained.ts";
import { missingRedis, startRedis } from "./redis-server.ts";
import { SocketTarget } from "./socket-target.ts";

const TRANSCRIPT = new URL(
  "../../packages/node/test/engine/commands/transcripts/redis-8.txt",
  import.meta.url,
);

let cluster: TestCluster;
/** The indexes of the two followers: `plain` has the default settings, and `announcing` announces version 7.2. */
let plain: number;
let announcing: number;

beforeAll(async () => {
  cluster = await TestCluster.start();
  await cluster.newestLevel();
  const leader = await cluster.leader();
  [plain, announcing] = [(leader + 1) % 3, (leader + 2) % 3];
  await cluster.call(announcing, "CONFIG", "SET", "announce-redis-version", "7.2");
});
afterAll(() => cluster.close());

const call = (index: number, line: string) => cluster.call(index, ...line.split(" "));

async function connect(port: number): Promise<RawClient> {
  const client = await RawClient.connect(port);
  onTestFinished(() => client.destroy());
  return client;
}

test("a follower with the default settings gives the recorded replies of Redis 8", async () => {
  const { host, port } = cluster.nodes[plain];
  const session = await new SocketTarget("follower", { host, port }).open(2);
  onTestFinished(() => session.close());
  for (const { exchanges } of parseTranscript(readFileSync(TRANSCRIPT, "latin1")).cases) {
    await session.clear();
    const replies = await session.exchange(exchanges.map(({ request }) => request));
    expect(exchanges.map((each, index) => comparableReply(each, replies[index]))).toEqual(
      exchanges.map(({ resp2 }) => resp2),
    );
  }
});

test("`announce-redis-version` changes the version in INFO and HELLO, but not the version that scripts see", async () => {
  expect(await call(plain, "INFO server")).toContain("redis_version:8.12.0\r\n");
  expect(await call(announcing, "INFO server")).toContain("redis_version:7.2.0\r\n");
  expect(await call(announcing, "HELLO")).toContain("7.2.0");
  const script =
    "while os.clock() < 0.001 do end return server.call('RPUSH', 'seen', redis.REDIS_VERSION, 0.1, os.clock())";
  for (const node of [plain, announcing]) await cluster.call(node, "EVAL", script, "0");
  const once = ["8.12.0", "0.1", expect.stringMatching(/^0\.001/)];
  expect(await call(plain, "LRANGE seen 0 -1")).toEqual([...once, ...once]);
});

/**
 * In each step, a client with tracking enabled sends the first request. If the step has a second request, the first one blocks, and
 * another client sends the second to wake it.
 */
const CONVERSATION: readonly (readonly [string, string?])[] = [
  ["FLUSHALL"],
  ["CLIENT TRACKING ON"],
  ["GET k"],
  ["SET k 1"],
  ["MGET k j"],
  ["MULTI"],
  ["INCR k"],
  ["INCR j"],
  ["EXEC"],
  ["EVAL return(redis.call('GET','j')) 1 k"],
  ["INCR k"],
  ["EVAL return(redis.call('INCR','j')) 0"],
  ["LLEN to"],
  ["BLMOVE from to LEFT LEFT 0", "RPUSH from a"],
  ["XREAD BLOCK 0 STREAMS s $", "XADD s 1 a 1"],
  ["XADD s 2 a 2"],
  ["XGROUP CREATE s g $"],
  ["XREADGROUP GROUP g c BLOCK 0 CLAIM 900000 STREAMS s >", "XADD s 3 a 3"],
  ...["XGROUP DESTROY s g", "DEL s", "SET s text"].flatMap(
    (change) =>
      [
        ["XGROUP CREATE s g $ MKSTREAM"],
        ["XREADGROUP GROUP g c BLOCK 0 STREAMS s >", change],
      ] as const,
  ),
  ["EVAL return(redis.call('XREAD','BLOCK',0,'STREAMS','none','$')) 0"],
  ["EVAL_RO return(type(os.clock())) 0"],
  ["ZINCRBY z 0.1 m"],
  ["WATCH a b"],
];

async function converse(port: number): Promise<string[]> {
  const [client, other] = [await connect(port), await connect(port)];
  await client.ask("HELLO", "3");
  const received: string[] = [];
  for (const [request, change] of CONVERSATION) {
    let reply = client.ask(...request.split(" "));
    if (change !== undefined) {
      await until("the client blocks", async () =>
        (await other.ask("INFO", "clients")).includes("blocked_clients:1"),
      );
      await other.ask(...change.split(" "));
    }
    for (; (await reply).startsWith(">"); reply = client.reply()) received.push(await reply);
    received.push(`${request}: ${await reply}`);
  }
  return [
    ...received,
    ...maskClientFields(await client.ask("CLIENT", "INFO")).match(/ (watch=\d|[a-z-]+=)/g)!,
  ];
}

test.skipIf(missingRedis() !== null)(
  "blocked clients, invalidations, scripts and CLIENT INFO behave as in Redis",
  async () => {
    const [port] = await freePorts(1);
    const redis = await startRedis(port);
    onTestFinished(() => redis.stop());
    expect(await converse(cluster.nodes[announcing].port)).toEqual(await converse(port));
  },
);

test("a consumer that blocks in XREADGROUP with CLAIM gets a pending entry once it has been idle long enough, and adds few Raft log entries while it waits", async () => {
  await call(plain, "XGROUP CREATE jobs g 0 MKSTREAM");
  const applied = async () => Number((await cluster.status(plain)).get("applied_index"));
  const before = await applied();
  expect(await call(plain, "XREADGROUP GROUP g c BLOCK 500 CLAIM 0 STREAMS jobs >")).toBeNull();
  expect((await applied()) - before).toBeLessThan(20);
  await call(announcing, "XADD jobs 1 a 1");
  await call(announcing, "XREADGROUP GROUP g crashed STREAMS jobs >");
  expect(await call(plain, "XREADGROUP GROUP g c BLOCK 0 CLAIM 400 STREAMS jobs >")).toEqual([
    ["jobs", [["1-0", ["a", "1"], expect.toSatisfy((idleMs: number) => idleMs >= 400), 1]]],
  ]);
});

test("an XADD with IDMP that is retried after the leader was killed adds no duplicate entry", async () => {
  const leader = await cluster.leader();
  const id = await call(leader, "XADD orders IDMP shop 17 * item book");
  await cluster.end(leader, "SIGKILL");
  const next = await cluster.leader();
  expect(await call(next, "XADD orders IDMP shop 17 * item book")).toBe(id);
  expect(await call(next, "XLEN orders")).toBe(1);
});
