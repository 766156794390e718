/** Tests the effects of a rolled-back script or transaction, as the clients of a cluster see them. */
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from "vitest";
import { TestCluster, until } from "./harness/cluster.ts";
import type { RespClient, RespValue } from "./harness/resp-client.ts";
import { expectEqualStates } from "./tiering/tiered-data.ts";

const ABORT = "EVAL redis.abort('no') 0";
const UNDONE = { text: expect.stringMatching(/redis\.abort: no.* undone/) as string };

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await TestCluster.start({ settings: { "notify-keyspace-events": "E$" } });
  await cluster.newestLevel();
});
afterEach(async () => {
  await expectEqualStates(cluster);
  await cluster.call(0, "FLUSHALL");
  await cluster.caughtUp();
});
afterAll(() => cluster?.close());

async function connect(node: number): Promise<RespClient> {
  const client = await cluster.client(node);
  onTestFinished(() => client.close());
  return client;
}

const ask = (client: RespClient, line: string) => client.call(...line.split(" "));

async function transact(client: RespClient, ...lines: string[]): Promise<RespValue | undefined> {
  const commands = ["MULTI", ...lines, "EXEC"].map((line) => line.split(" "));
  return (await Promise.all(client.pipeline(commands))).at(-1);
}

/** Builds an EVAL command whose script runs `lines` and then `end`. The script has no spaces, so the command can be split on them. */
function script(lines: readonly string[], end = ""): string {
  const calls = lines.map((line) => `redis.call('${line.replaceAll(" ", "','")}')`);
  return `EVAL ${calls.join("")}${end} 0`;
}

/** Waits for the subscriber's next `count` messages, and returns their payloads. */
async function messages(subscriber: RespClient, count: number): Promise<RespValue[]> {
  const received = await Promise.all(Array.from({ length: count }, () => subscriber.next()));
  return received.map((message) => (message as RespValue[])[2]);
}

const KINDS = {
  script: (client: RespClient, lines: string[], aborts = false) =>
    ask(client, script(lines, aborts ? "redis.abort('no')" : "")),
  transaction: (client: RespClient, lines: string[], aborts = false) =>
    transact(client, ...lines, ...(aborts ? [ABORT] : [])),
  // SELECT triggers another code path: the client's node first does a dry run of the transaction.
  "transaction with SELECT": (client: RespClient, lines: string[], aborts = false) =>
    transact(client, "SELECT 0", ...lines, ...(aborts ? [ABORT] : [])),
};
const eachKind = it.each(Object.entries(KINDS));

eachKind(
  "a %s sends its keyspace events and messages in order, and sends none if it aborts",
  async (_, run) => {
    const [client, near, far] = await Promise.all([0, 0, 1].map(connect));
    await ask(near, "SUBSCRIBE __keyevent@0__:set");
    for (const subscriber of [near, far]) await ask(subscriber, "SUBSCRIBE news");
    await ask(far, "SUBSCRIBE __keyevent@0__:set");
    const [nearby, distant] = [messages(near, 5), messages(far, 4)];
    expect(await run(client, ["SET x 1", "PUBLISH news y"], true)).toMatchObject(UNDONE);
    await run(client, ["SET a 1", "PUBLISH news b", "SET c 1", "PUBLISH news d"]);
    expect(new Set(await distant)).toEqual(new Set(["a", "b", "c", "d"]));
    await ask(client, "SET e 1");
    expect(await nearby).toEqual(["a", "b", "c", "d", "e"]);
  },
);

/** Returns a client with tracking, and the connection that receives its invalidations. */
async function tracked(node: number, options = ""): Promise<[RespClient, RespClient]> {
  const [reader, receiver] = await Promise.all([node, node].map(connect));
  const id = (await ask(receiver, "CLIENT ID")) as number;
  await ask(receiver, "SUBSCRIBE __redis__:invalidate");
  expect(await ask(reader, `CLIENT TRACKING ON REDIRECT ${id}${options}`)).toBe("OK");
  return [reader, receiver];
}

eachKind("an aborted %s sends no invalidation to tracking clients", async (_, run) => {
  const [reader, receiver] = await tracked(0);
  const client = await connect(0);
  await ask(reader, "MGET a b");
  const invalidated = messages(receiver, 2);
  expect(await run(client, ["SET a 1", "FLUSHALL"], true)).toMatchObject(UNDONE);
  await run(client, ["SET b 1"]);
  await run(client, ["SET a 1"]);
  expect(await invalidated).toEqual([["b"], ["a"]]);
});

it.each([
  ["script", (reader: RespClient, line: string) => ask(reader, line)],
  ["script in a transaction", transact],
])("client tracking with NOLOOP tracks a key that a %s writes and then reads", async (_, run) => {
  const [reader, receiver] = await tracked(0, " NOLOOP");
  const invalidated = messages(receiver, 1);
  await run(reader, "EVAL redis.call('SET','a',1)redis.call('MGET','a','b') 2 a b");
  for (const key of ["a", "b"]) await cluster.call(0, "SET", key, "2");
  expect(await invalidated).toEqual([["a"]]);
});

eachKind("an aborted %s leaves another client's WATCH valid", async (_, run) => {
  const [client, ...watchers] = await Promise.all([0, 0, 1].map(connect));
  for (const watcher of watchers) await ask(watcher, "WATCH k");
  expect(await run(client, ["SET k 1", "FLUSHALL"], true)).toMatchObject(UNDONE);
  for (const watcher of watchers) expect(await transact(watcher, "SET other 1")).toEqual(["OK"]);
});

eachKind("an aborted %s wakes no blocked client", async (_, run) => {
  const [client, popper, reader] = await Promise.all([0, 1, 0].map(connect));
  const served = Promise.all([ask(popper, "BLPOP l 0"), ask(reader, "XREAD BLOCK 0 STREAMS s 0")]);
  for (const node of [0, 1]) {
    await until(
      "the client is blocked",
      async () => (await cluster.info(node, "clients")).get("blocked_clients") === "1",
    );
  }
  expect(await run(client, ["RPUSH l x", "XADD s 1-1 f x"], true)).toMatchObject(UNDONE);
  await run(client, ["RPUSH l a", "XADD s 1-1 f a"]);
  expect(await served).toEqual([["l", "a"], [["s", [["1-1", ["f", "a"]]]]]]);
});

it("SELECT and CLIENT SETNAME in a transaction take effect only if the transaction commits", async () => {
  const client = await connect(1);
  const lines = ["SELECT 3", "CLIENT SETNAME changed", "INCR n"];
  expect(await transact(client, ...lines, ABORT)).toMatchObject(UNDONE);
  expect(await ask(client, "CLIENT INFO")).toMatch(/ name= .* db=0 /);
  expect(await transact(client, ...lines)).toEqual(["OK", "OK", 1]);
  expect(await ask(client, "CLIENT INFO")).toMatch(/ name=changed .* db=3 /);
});

it("a transaction is rolled back on all nodes if a read-only script in it calls redis.abort", async () => {
  const client = await connect(1);
  expect(await transact(client, "INCR n", "EVAL_RO redis.abort('no') 0")).toMatchObject(UNDONE);
  for (const node of [0, 1, 2]) expect(await cluster.call(node, "GET", "n")).toBeNull();
});

it.each([
  {
    search: "FT.SEARCH i @t:{x} NOCONTENT",
    before: ["FT.CREATE i SCHEMA t TAG", "HSET old t x"],
    changes: ["DEL old", "HSET new t x"],
    found: (name: string) => [1, name],
  },
  {
    search: "VSIM v VALUES 2 1 0",
    before: ["VADD v VALUES 2 1 0 old"],
    changes: ["VADD v VALUES 2 1 1 new", "VREM v old"],
    found: (name: string) => [name],
  },
])("$search sees a transaction's changes only if the transaction commits", async (given) => {
  const { search, before, changes, found } = given;
  const clients = await Promise.all([0, 1, 2].map(connect));
  const everywhere = () => Promise.all(clients.map((client) => ask(client, search)));
  for (const line of before) await ask(clients[0], line);
  expect(await everywhere()).toEqual(clients.map(() => found("old")));
  for (const lines of [changes, [...changes, search], ["FLUSHALL"]]) {
    expect(await transact(clients[0], ...lines, ABORT)).toMatchObject(UNDONE);
    expect(await everywhere()).toEqual(clients.map(() => found("old")));
  }
  const replies = (await transact(clients[0], ...changes, search)) as RespValue[];
  expect(replies.at(-1)).toEqual(found("new"));
  expect(await everywhere()).toEqual(clients.map(() => found("new")));
});
