/**
 * Tests search indexes on three real nodes: whether a search sees the client's own writes, respects its permissions, and survives a
 * snapshot and a crash.
 */
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, until } from "./harness/cluster.ts";
import { RespError } from "./harness/resp-client.ts";

const NODES = [0, 1, 2];
/** With this many documents and dimensions, the vector index is built on a worker thread instead of the main thread. */
const DOCUMENTS = 1500;
const DIMENSIONS = 768;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({
    settings: {
      "log-segment-bytes": "1mb",
      "snapshot-log-bytes": "64kb",
      "log-cache-bytes": "1mb",
    },
  });
  await cluster.newestLevel();
  const schema = "FT.CREATE notes PREFIX 1 note: SCHEMA topic TAG".split(" ");
  expect(await cluster.call(0, ...schema)).toBe("OK");
});
afterAll(() => cluster?.close());

const search = (query: string): string[] => ["FT.SEARCH", "notes", query, "NOCONTENT"];

async function follower(): Promise<number> {
  return ((await cluster.leader()) + 1) % NODES.length;
}

it("A search sees earlier writes and no later ones, in a pipeline and in a transaction", async () => {
  const client = await cluster.client(await follower());
  const commands = [
    ["HSET", "note:1", "topic", "a"],
    search("@topic:{a}"),
    ["DEL", "note:1"],
    search("@topic:{a}"),
  ];
  const expected = [1, [1, "note:1"], 1, [0]];
  await client.call("SET", "after-the-index", "1");
  expect(await Promise.all(client.pipeline(commands))).toEqual(expected);
  const replies = await Promise.all(client.pipeline([["MULTI"], ...commands, ["EXEC"]]));
  expect(replies.at(-1)).toEqual(expected);
  client.close();
});

it("JSON commands run in a transaction, and a change to a watched document aborts the transaction", async () => {
  const client = await cluster.client(await follower());
  const increment = [
    ["MULTI"],
    ["JSON.NUMINCRBY", "counter", "$.n", "1"],
    ["JSON.GET", "counter"],
    ["EXEC"],
  ];
  await client.call("JSON.SET", "counter", "$", '{"n":1}');
  expect((await Promise.all(client.pipeline(increment))).at(-1)).toEqual(["[2]", '{"n":2}']);
  await client.call("WATCH", "counter");
  await cluster.call(await cluster.leader(), "JSON.SET", "counter", "$.n", "7");
  expect((await Promise.all(client.pipeline(increment))).at(-1)).toBeNull();
  client.close();
});

it("A search returns and counts only the keys that the user may read", async () => {
  const node = await follower();
  const client = await cluster.client(node);
  for (const owner of ["ann", "bob", "eve"])
    await client.call("HSET", `note:${owner}`, "topic", "b");
  const setUser = (...rules: string[]) => cluster.call(node, "ACL", "SETUSER", "ann", ...rules);
  // The selector in parentheses allows note:eve only for GET, so FT.SEARCH must not return that key.
  await setUser(
    "on",
    ">a-long-password",
    "+@search",
    "+@transaction",
    "%R~note:ann",
    "%W~note:bob",
    "(+get ~note:eve)",
  );
  expect(await client.call("AUTH", "ann", "a-long-password")).toBe("OK");
  expect(await client.call(...search("@topic:{b}"))).toEqual([1, "note:ann"]);
  const replies = await Promise.all(client.pipeline([["MULTI"], search("@topic:{b}"), ["EXEC"]]));
  expect(replies.at(-1)).toEqual([[1, "note:ann"]]);
  await setUser("%R~*");
  expect(await client.call(...search("@topic:{b}"))).toEqual([
    3,
    "note:ann",
    "note:bob",
    "note:eve",
  ]);
  client.close();
});

it("Search scores and index information do not depend on documents that the user may not read", async () => {
  const admin = await cluster.client(await follower());
  const tenant = await cluster.client(await follower());
  const run = (client: typeof admin, line: string) => client.call(...line.split(" "));
  const schema = "SCHEMA text TEXT n NUMERIC";
  await run(admin, `FT.CREATE shared PREFIX 1 doc: ${schema}`);
  await run(admin, `FT.CREATE own PREFIX 2 doc:one: doc:x:public ${schema}`);
  await run(admin, "FT.CREATE payroll PREFIX 1 pay: SCHEMA salary NUMERIC");
  await run(
    admin,
    "ACL SETUSER one on >a-long-password +@search +@transaction ~doc:one:* ~doc:one:a* %R~doc:*:public",
  );
  await run(tenant, "AUTH one a-long-password");
  await admin.call("HSET", "doc:one:a", "text", "merger planned for next year");
  await admin.call("HSET", "doc:x:public", "text", "mergers and merger");
  await run(admin, "HSET doc:one:bad n seven");
  const queries = (index: string): string[] => [
    ...["BM25STD", "BM25", "TFIDF"].map(
      (scorer) => `FT.SEARCH ${index} merger|plan* WITHSCORES SCORER ${scorer}`,
    ),
    `FT.AGGREGATE ${index} merger ADDSCORES`,
  ];
  const ask = (client: typeof admin, lines: readonly string[]) =>
    Promise.all(lines.map((line) => run(client, line)));
  const lines = [...queries("shared"), "FT.INFO shared", "FT._LIST"];
  const before = await ask(tenant, lines);
  expect(before.at(-2)).toEqual(expect.arrayContaining([expect.arrayContaining(["doc:one:bad"])]));
  expect(before.at(-1)).toEqual(["shared", "own"]);

  await admin.call("HSET", "doc:two:a", "text", "merger planned");
  await admin.call("HSET", "doc:two:b", "text", "a very different and much longer text");
  await run(admin, "HSET doc:two:bad n secret");
  expect(await ask(tenant, lines)).toEqual(before);
  expect(await ask(admin, queries("own"))).toEqual(before.slice(0, -2));
  for (const line of ["FT.INFO payroll", "FT.SEARCH payroll @salary:[0", "FT.AGGREGATE payroll *"])
    expect(await run(tenant, line)).toMatchObject({ text: expect.stringMatching(/^NOPERM /) });
  const inTransaction = await ask(tenant, ["MULTI", "FT._LIST", "FT.INFO payroll", "EXEC"]);
  expect(inTransaction.at(-1)).toEqual([["shared", "own"], expect.any(RespError)]);
  for (const name of ["shared", "own", "payroll"]) await run(admin, `FT.DROPINDEX ${name}`);
  for (const client of [admin, tenant]) client.close();
});

it("A node rebuilds its search indexes after it receives a snapshot, and all nodes do so after a crash", async () => {
  const vectorOf = (n: number): number[] =>
    Array.from({ length: DIMENSIONS }, (_, at) =>
      Math.round(99 * Math.sin((at + 1) * (n + 1) ** 1.5)),
    );
  const nearest = [
    "FT.SEARCH",
    "items",
    "(@n:[0 +inf])=>[KNN 1 @v $v]",
    "RETURN",
    "1",
    "n",
    "PARAMS",
    "2",
    "v",
    Buffer.from(Float32Array.from(vectorOf(1234)).buffer),
  ];
  const expectEverywhere = async (): Promise<void> => {
    for (const node of NODES) {
      const client = await cluster.client(node);
      await client.call("FERRITE.CONSISTENCY", "linearizable");
      expect(await client.call(...nearest)).toEqual([1, "item:1234", ["n", "1234"]]);
      expect(await client.call("FT.SEARCH", "items", "*", "LIMIT", "0", "0")).toEqual([DOCUMENTS]);
      client.close();
    }
  };

  const away = await follower();
  await cluster.end(away, "SIGKILL");
  const client = await cluster.client((away + 1) % NODES.length);
  const create = `FT.CREATE items ON JSON PREFIX 1 item: SCHEMA $.n AS n NUMERIC $.v AS v VECTOR HNSW 6 TYPE FLOAT32 DIM ${DIMENSIONS} DISTANCE_METRIC COSINE`;
  expect(await client.call(...create.split(" "))).toBe("OK");
  // The stopped follower must need a snapshot. The leader keeps up to a snapshot's size of Raft log for it, so the documents are
  // written three times to exceed that size.
  for (let written = 0; written < 3 * DOCUMENTS; written += 50) {
    const n = written % DOCUMENTS;
    const writes = Array.from({ length: 50 }, (_, at) => [
      "JSON.SET",
      `item:${n + at}`,
      "$",
      JSON.stringify({ n: n + at, v: vectorOf(n + at) }),
    ]);
    const replies = await Promise.all(client.pipeline(writes));
    expect(replies.filter((reply) => reply instanceof RespError)).toEqual([]);
  }
  client.close();
  expect(await cluster.call(await cluster.leader(), "SAVE")).toBe("OK");
  cluster.spawn(away);
  await cluster.ready(away);
  await until("a snapshot was sent", async () => {
    const infos = await Promise.all(NODES.map((node) => cluster.info(node, "raft")));
    return infos.some((info) => Number(info.get("raft_snapshot_bytes_sent")) > 0);
  });
  await expectEverywhere();

  await Promise.all(NODES.map((node) => cluster.end(node, "SIGKILL")));
  for (const node of NODES) cluster.spawn(node);
  await Promise.all(NODES.map((node) => cluster.ready(node)));
  await expectEverywhere();
}, 300_000);
