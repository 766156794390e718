/** FT.SEARCH in a sharded cluster, compared with an unsharded node that has the same documents. */
import { connect } from "node:net";
import { afterAll, beforeAll, expect, it } from "vitest";
import { encodeRequest } from "../../../packages/node/src/engine/resp/multibulk.ts";
import { TestCluster, until } from "../harness/cluster.ts";
import { RespError, type RespValue } from "../harness/resp-client.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

type Words = readonly (string | Buffer)[];

const DOCUMENTS = 400;
const SCHEMA =
  "color TAG price NUMERIC title TEXT v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2";
const JSON_SCHEMA = "$.color AS color TAG $.price AS price NUMERIC $.none AS none TAG";
const VECTOR = ["PARAMS", "2", "q", blob(3.2, 4)];

const SEARCHES: readonly Words[] = [
  search("*"),
  search("*", "NOCONTENT LIMIT 0 1000"),
  search("*", "LIMIT 7 0"),
  search("@color:{red}", "LIMIT 25 30 RETURN 4 price AS cost title"),
  search("@price:[10 40] -@color:{blue}", "SORTBY price DESC LIMIT 3 50"),
  search("*", "SORTBY price LIMIT 350 50 RETURN 1 price"),
  search("*", "SORTBY price DESC LIMIT 350 50 RETURN 1 price"),
  search("word3*", "SORTBY title LIMIT 0 20"),
  search("@color:{none}"),
  search("word1* | word7 ~z", "WITHSCORES LIMIT 2 30"),
  search("%word12% @color:{red}", "WITHSCORES SCORER BM25STD.NORM SORTBY price WITHSORTKEYS"),
  search("word2 z", "WITHSCORES SCORER TFIDF NOCONTENT"),
  [...search("(word7 | z)=>[KNN 15 @v $q]", "WITHSCORES SCORER BM25STD.NORM LIMIT 0 4"), ...VECTOR],
  [...search("*=>[KNN 15 @v $q]", "LIMIT 2 9"), ...VECTOR],
  [...search("*=>[KNN 15 @v $q AS d]", "LIMIT 0 0"), ...VECTOR],
  [...search("*=>[KNN 15 @v $q AS d]", "SORTBY d LIMIT 10 10 RETURN 1 d"), ...VECTOR],
  [...search("*=>[KNN 15 @v $q AS d]", "SORTBY d DESC LIMIT 0 3"), ...VECTOR],
  [...search("@color:{red}=>[KNN 40 @v $q]", "SORTBY price LIMIT 1 4"), ...VECTOR],
  [...search("@title:word7=>[KNN 900 @v $q]", "NOCONTENT"), ...VECTOR],
  [...search("@v:[VECTOR_RANGE 9 $q]=>{$YIELD_DISTANCE_AS: d}", "SORTBY d LIMIT 0 99"), ...VECTOR],
  ["FT.SEARCH", "json", "@color:{red}", "SORTBY", "price", "DESC"],
  ["FT.SEARCH", "json", "*", "RETURN", "2", "none", "$.price"],
  ...[
    "FT.AGGREGATE hashes * GROUPBY 1 @color REDUCE AVG 1 @price REDUCE RANDOM_SAMPLE 2 @title 3",
    "FT.AGGREGATE hashes word3|z ADDSCORES LOAD * SORTBY 4 @__score DESC @price ASC LIMIT 2 9",
    "FT.AGGREGATE hashes * LOAD 1 @__key FILTER exists(@price) APPLY @price/7 AS part LIMIT 5 5",
    "FT.AGGREGATE json * GROUPBY 1 @none REDUCE STDDEV 1 @price REDUCE TOLIST 1 @color",
    "FT.HYBRID hashes SEARCH word3 VSIM @v $q COMBINE RRF 2 YIELD_SCORE_AS s LOAD 1 @title",
  ].map((line) => [...line.split(" "), ...VECTOR]),
  search("@unknown:{a}"),
  ["FT.SEARCH", "no-such-index", "*"],
];

let cluster: ShardedCluster;
let plain: TestCluster;

beforeAll(async () => {
  [cluster, plain] = await Promise.all([ShardedCluster.start(), TestCluster.start({ nodes: 1 })]);
  await plain.newestLevel();
  const writes: Words[] = [];
  for (let at = 0; at < DOCUMENTS; at++) {
    const color = ["red", "green", "blue"][at % 3];
    const price = at % 11 === 0 ? [] : ["price", String((at * 7) % 60)];
    const title = `Word${at % 40} ${at % 2 === 0 ? "é" : "z"}`;
    const vector = blob(at % 9, (at * 5) % 13);
    writes.push(["HSET", `doc:${at}`, "color", color, ...price, "title", title, "v", vector]);
    const document = JSON.stringify({ color, price: at % 17, none: null });
    if (at < 60) writes.push(["JSON.SET", `json:${at}`, "$", document]);
  }
  for (const words of [
    `FT.CREATE hashes PREFIX 1 doc: SCHEMA ${SCHEMA}`,
    `FT.CREATE json ON JSON PREFIX 1 json: SCHEMA ${JSON_SCHEMA}`,
    "ACL SETUSER few on >a-long-password +@search +hello ~doc:1*",
  ]) {
    expect(await cluster.call(...words.split(" "))).toBe("OK");
    expect(await plain.call(0, ...words.split(" "))).toBe("OK");
  }
  // Send all writes to every shard. Each shard stores its own keys and replies MOVED to the rest.
  for (const group of [plain, ...cluster.shards]) await ask(group, writes);
});
afterAll(() => Promise.all([cluster?.close(), plain?.close()]));

function blob(...numbers: number[]): Buffer {
  return Buffer.from(Float32Array.from(numbers).buffer);
}

function search(query: string, options = ""): Words {
  return ["FT.SEARCH", "hashes", query, ...options.split(" ").filter((word) => word !== "")];
}

async function ask(group: TestCluster, commands: readonly Words[]): Promise<RespValue[]> {
  const client = await group.client(0);
  try {
    return await Promise.all(client.pipeline(commands));
  } finally {
    client.close();
  }
}

/** Returns the raw RESP3 replies to the searches. The reply to HELLO is left out, because it differs between nodes. */
async function resp3(group: TestCluster): Promise<string> {
  const socket = connect(group.nodes[0].port, "127.0.0.1");
  socket.write(Buffer.concat([["HELLO", "3"], ["PING"], ...SEARCHES, ["QUIT"]].map(encodeRequest)));
  const text = Buffer.concat(await socket.toArray()).toString("latin1");
  return text.slice(text.indexOf("+PONG")).replaceAll(/execution_time\r\n,[\d.]+/g, "");
}

async function searchAll(group: TestCluster): Promise<RespValue[]> {
  return (await ask(group, SEARCHES)).map((reply) => {
    if (!Array.isArray(reply) || reply.at(-2) !== "execution_time") return reply;
    expect(Number(reply.at(-1))).toBeGreaterThan(0);
    return reply.slice(0, -1);
  });
}

it("Every shard gives the same search replies as an unsharded cluster, in RESP2 and RESP3", async () => {
  const expected = await searchAll(plain);
  expect(expected.filter((reply) => reply instanceof RespError)).toHaveLength(2);
  const bytes = await resp3(plain);
  expect(bytes).toContain(`total_results\r\n:${DOCUMENTS}`);
  for (const shard of cluster.shards) {
    expect(await shard.call(0, "DBSIZE")).toBeLessThan(DOCUMENTS);
    expect(await searchAll(shard)).toEqual(expected);
    expect(await resp3(shard)).toBe(bytes);
    const info = (await shard.call(0, "FT.INFO", "hashes")) as RespValue[];
    expect(info[info.indexOf("num_docs") + 1]).toBe(DOCUMENTS);
  }
});

it("A search applies the user's key permissions on every shard", async () => {
  const commands = [["AUTH", "few", "a-long-password"], search("*", "NOCONTENT LIMIT 0 1000")];
  const expected = await ask(plain, commands);
  expect(expected[1]).toHaveLength(1 + 111);
  for (const shard of cluster.shards) expect(await ask(shard, commands)).toEqual(expected);
});

it("A search finds what was just written to another shard, and is refused in a transaction", async () => {
  const other = cluster.shards[1 - (await cluster.ownerOf("doc:new"))];
  const found = search("@color:{pink}", "NOCONTENT");
  await cluster.call("HSET", "doc:new", "color", "pink");
  expect(await ask(other, [found, ["PING"]])).toEqual([[1, "doc:new"], "PONG"]);
  await cluster.call("DEL", "doc:new");
  expect(await ask(other, [found, ["MULTI"], found, ["EXEC"]])).toMatchObject([
    [0],
    "OK",
    { text: expect.stringMatching(/^ERR FT.SEARCH covers all shards/) },
    { text: expect.stringMatching(/^EXECABORT/) },
  ]);
});

it("Searches neither miss nor repeat a document while slots move", async () => {
  const expected = await searchAll(plain);
  await cluster.addShard();
  const state = { isMoving: true, rounds: 0 };
  const moved = cluster.rebalance().finally(() => (state.isMoving = false));
  const searched = cluster.shards.map(async (shard) => {
    for (; state.isMoving; state.rounds++) expect(await searchAll(shard)).toEqual(expected);
  });
  await Promise.all([moved, ...searched]);
  expect(state.rounds).toBeGreaterThan(0);
  expect(await cluster.shards[2].call(0, "DBSIZE")).toBeGreaterThan(0);
  expect(await searchAll(cluster.shards[2])).toEqual(expected);
});

it("A search fails with an error that names a shard that is down, and works again when the shard is back", async () => {
  const count = search("*", "LIMIT 0 0");
  await cluster.shards[1].end(0, "SIGKILL");
  expect(await ask(cluster.shards[0], [count])).toMatchObject([
    { text: expect.stringMatching(/^CLUSTERDOWN shard 1 is unavailable/) },
  ]);
  await cluster.startShard(1);
  await until("the search works", async () =>
    Array.isArray((await ask(cluster.shards[0], [count]))[0]),
  );
  expect(await ask(cluster.shards[0], [count])).toEqual([[DOCUMENTS]]);
});
