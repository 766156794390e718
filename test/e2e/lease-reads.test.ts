/** Checks that, with default settings, every kind of read sees each write that another node has acknowledged. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { toolNodeId } from "../../packages/node/src/server/commands/cluster/topology.ts";
import { slotOf } from "../../packages/node/src/engine/shards/slots.ts";
import { TestCluster, until, type TestNode } from "./harness/cluster.ts";
import { eventually } from "./harness/eventually.ts";
import { RespError, type RespValue } from "./harness/resp-client.ts";
import { ShardedCluster } from "./harness/sharded-cluster.ts";
import { Load } from "./load/load.ts";
import { countStaleReads, type Probe, type Round } from "./load/stale-reads.ts";

const GET = "return redis.call('GET', KEYS[1])";
const LIBRARY = `#!lua name=reads
redis.register_function{function_name='get', callback=function(KEYS) ${GET} end, flags={'no-writes'}}`;

type Commands = (round: Round) => string[][];

const set: Commands = ({ key, value }) => [["SET", key, value]];

/**
 * Builds a probe, a function that writes through one node, reads through another, and returns whether the read was fresh. Here, the
 * written value must appear in the last reply.
 */
function probeOf(write: Commands, read: Commands): Probe {
  return async (round) => {
    await round.writer.send(...write(round));
    return JSON.stringify(await round.reader.send(...read(round))).includes(round.value);
  };
}

/** Builds a probe for a command that lists keys. The value becomes the name of the only key in a database that no other client uses. */
function listing(...words: string[]): Probe {
  return probeOf(
    ({ client, value }) => [["SELECT", String(client + 1)], ["FLUSHDB"], ["SET", value, ""]],
    ({ client }) => [["SELECT", String(client + 1)], words],
  );
}

async function post(node: TestNode, path: string, body: object, cookie = ""): Promise<Response> {
  const origin = `http://${node.host}:${node.httpPort}`;
  const headers = { "content-type": "application/json", origin, cookie };
  const reply = await fetch(origin + path, { method: "POST", headers, body: JSON.stringify(body) });
  if (!reply.ok) throw new Error(`${path}: ${reply.status} ${await reply.text()}`);
  return reply;
}

/** Builds a probe for the semantic cache. From the second round on, a stale reader would return an older entry that also matches. */
function cached(question: (round: Round) => object): Probe {
  return async (round) => {
    const entry = { model_id: round.key, query_text: "?", ...question(round) };
    await post(round.writer.node, "/insert", { ...entry, response: round.value });
    const reply = await post(round.reader.node, "/query", { ...entry, threshold: 0.5 });
    return (await reply.text()).includes(round.value);
  };
}

const consoleCookies: string[] = [];

const PROBES: Readonly<Record<string, Probe>> = {
  EVAL_RO: probeOf(set, ({ key }) => [["EVAL_RO", GET, "1", key]]),
  "EVAL that only reads": probeOf(set, ({ key }) => [["EVAL", GET, "1", key]]),
  "EVAL with no-writes": probeOf(set, ({ key }) => [
    ["EVAL", `#!lua flags=no-writes\n${GET}`, "1", key],
  ]),
  "EVALSHA_RO of a new script": async ({ writer, reader, value }) => {
    const sha = (await writer.send(["SCRIPT", "LOAD", `return '${value}'`])) as string;
    return (await reader.send(["EVALSHA_RO", sha, "0"])) === value;
  },
  FCALL_RO: probeOf(set, ({ key }) => [["FCALL_RO", "get", "1", key]]),
  "a read-only transaction": probeOf(set, ({ key }) => [["MULTI"], ["GET", key], ["EXEC"]]),
  "WATCH after the write": probeOf(set, ({ key }) => [
    ["WATCH", key],
    ["MULTI"],
    ["GET", key],
    ["EXEC"],
  ]),
  "WATCH before the write": async ({ writer, reader, key, value }) => {
    await reader.send(["WATCH", key]);
    await writer.send(["SET", key, value]);
    return (await reader.send(["MULTI"], ["EXEC"])) === null;
  },
  SCAN: listing("SCAN", "0", "COUNT", "10000"),
  KEYS: listing("KEYS", "*"),
  RANDOMKEY: listing("RANDOMKEY"),
  DBSIZE: async ({ writer, reader, client, count, value }) => {
    const select = ["SELECT", String(client + 7)];
    await writer.send(select, ["SET", value, ""]);
    return (await reader.send(select, ["DBSIZE"])) === count;
  },
  // The stream keeps only its newest entry, so a stale node would return the previous entry instead of the new one.
  "XREAD BLOCK": probeOf(
    ({ key, value }) => [["XADD", key, "MAXLEN", "1", "*", "field", value]],
    ({ key }) => [["XREAD", "BLOCK", "0", "STREAMS", key, "0"]],
  ),
  "FT.SEARCH": probeOf(
    ({ key, value }) => [["HSET", key, "tag", value]],
    ({ value }) => [["FT.SEARCH", "tags", `@tag:{${value}}`]],
  ),
  VSIM: probeOf(
    ({ key, count, value }) => [["VADD", key, "VALUES", "2", "10", String(count), value]],
    ({ key, count }) => [["VSIM", key, "VALUES", "2", "10", String(count), "COUNT", "100"]],
  ),
  "a pipeline of writes and reads": async ({ writer, reader, key, value }) => {
    await writer.send(["SET", key, value]);
    const own = ["SET", `${key}:own`, value];
    const first = reader.send(["GET", key]);
    const second = reader.send(own, ["GET", key], own, ["MGET", key, own[1]]);
    return (await Promise.all([first, second])).flat().every((read) => read === value);
  },
  "the semantic cache, by text": cached(() => ({ embedding: [1, 0] })),
  "the semantic cache, by similarity": cached(({ count }) => ({
    embedding: [Math.cos(count / 10), Math.sin(count / 10)],
    query_text: "",
  })),
  "the console": async ({ writer, reader, client, key, value }) => {
    const login = async (): Promise<string> =>
      (await post(reader.node, "/console/login", {})).headers.getSetCookie()[0].split(";")[0];
    const cookie = (consoleCookies[client] ??= await login());
    await writer.send(["SET", key, value]);
    const reply = await post(reader.node, "/console/command", { line: `GET ${key}` }, cookie);
    return (await reply.text()).includes(value);
  },
};

/** Waits until a new connection to each running node has this read consistency level. */
async function expectLevel(cluster: TestCluster, level: string): Promise<void> {
  for (const { index } of cluster.nodes.filter((node) => cluster.isRunning(node.index))) {
    await eventually(async () => {
      expect(await cluster.call(index, "FERRITE.CONSISTENCY")).toBe(level);
    });
  }
}

async function switchTo(cluster: TestCluster, index: number, level: string): Promise<void> {
  expect(await cluster.call(index, "CONFIG", "SET", "default-read-consistency", level)).toBe("OK");
}

describe("a new cluster", () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start({ nodes: 4, founders: 3 });
    await cluster.newestLevel();
    expect(await cluster.call(0, "FUNCTION", "LOAD", LIBRARY)).toBe("reads");
    const index = ["tags", "PREFIX", "1", "FTSEARCH:", "SCHEMA", "tag", "TAG"];
    expect(await cluster.call(0, "FT.CREATE", ...index)).toBe("OK");
  });
  afterAll(() => cluster?.close());

  it("serves no stale GET", async () => {
    expect(await countStaleReads(cluster, 20_000)).toBe(0);
  });

  it.each(Object.keys(PROBES))("serves no stale read through %s", async (name) => {
    const options = { probe: PROBES[name], clients: 6, prefix: name.replaceAll(/\W/g, "") };
    expect(await countStaleReads(cluster, 180, options)).toBe(0);
  });

  it("switches from lease to session consistency and back under load, and a joining node adopts the current level", async () => {
    const load = new Load(cluster, { name: "switch", nodes: [0, 1, 2] });
    await load.start();
    await switchTo(cluster, 1, "session");
    expect(await cluster.call(0, "FERRITE.MEMBER", "ADD", "node4")).not.toBeInstanceOf(RespError);
    cluster.spawn(3);
    await cluster.ready(3);
    await expectLevel(cluster, "session");
    await switchTo(cluster, 3, "lease");
    await expectLevel(cluster, "lease");
    expect(await countStaleReads(cluster, 2000)).toBe(0);
    await load.stop();
    expect(load.count("refused") + load.count("unknown")).toBe(0);
    expect(await load.violations(3)).toEqual([]);
  });

  it("lets a node's setting and a connection's choice override the default consistency level", async () => {
    await cluster.end(3, "SIGTERM");
    cluster.spawn(3, { "read-consistency": "local" });
    await cluster.ready(3);
    const client = await cluster.client(0);
    expect(await client.call("FERRITE.CONSISTENCY", "linearizable")).toBe("OK");
    for (const level of ["session", "lease"]) {
      await switchTo(cluster, 0, level);
      await cluster.caughtUp();
      expect(await cluster.call(0, "FERRITE.CONSISTENCY")).toBe(level);
      expect(await cluster.call(3, "FERRITE.CONSISTENCY")).toBe("local");
      expect(await client.call("FERRITE.CONSISTENCY")).toBe("linearizable");
    }
    client.close();
  });
});

describe("a new sharded cluster", () => {
  let cluster: ShardedCluster;
  beforeAll(async () => {
    cluster = await ShardedCluster.start({ nodes: 3 });
  });
  afterAll(() => cluster?.close());

  it("serves no stale read at followers that were paused while the key's slot moved to another shard", async () => {
    const owner = await cluster.ownerOf("moved");
    const [source, target] = [cluster.shards[owner], cluster.shards[1 - owner]];
    const targetId = toolNodeId((await cluster.list())!.shards[1 - owner].members[0].id);
    const slot = String(slotOf(Buffer.from("moved")));
    expect(await cluster.call("SET", "moved", "old")).toBe("OK");
    const [from, to] = await Promise.all(
      [source, target].map(async (shard) => {
        const leader = await shard.leader();
        const follower = (leader + 1) % 3;
        const client = await shard.client(follower);
        await client.call("DBSIZE");
        return { leader, client, pid: shard.pid(follower) };
      }),
    );
    let reads: Promise<RespValue>[];
    for (const { pid } of [from, to]) process.kill(pid, "SIGSTOP");
    try {
      const range = ["SLOTSRANGE", slot, slot, "NODE", targetId];
      expect(await source.call(from.leader, "CLUSTER", "MIGRATESLOTS", ...range)).toBe("OK");
      await until("the target accepts a write", async () => {
        return (await target.call(to.leader, "SET", "moved", "new")) === "OK";
      });
      reads = [from, to].map(({ client }) => client.call("GET", "moved"));
    } finally {
      for (const { pid } of [from, to]) process.kill(pid, "SIGCONT");
    }
    const [atSource, atTarget] = await Promise.all(reads);
    const redirection = { text: expect.stringMatching(/^MOVED /) };
    expect(atSource).toEqual(redirection);
    // A follower of the target shard may not know of the move yet. It then redirects to the source shard, which is acceptable.
    expect(atTarget).toEqual(atTarget instanceof RespError ? redirection : "new");
    await cluster.settled();
    expect(await to.client.call("GET", "moved")).toBe("new");
    for (const { client } of [from, to]) client.close();
  });

  it("switches every shard from lease to session consistency and back through any node", async () => {
    for (const [id, level] of [[1, "session"] as const, [0, "lease"] as const]) {
      await switchTo(cluster.shards[id], 2, level);
      for (const shard of cluster.shards) await expectLevel(shard, level);
    }
    for (const prefix of ["{a}", "{b}"]) {
      const shard = cluster.shards[await cluster.ownerOf(prefix)];
      expect(await countStaleReads(shard, 1000, { prefix })).toBe(0);
    }
  });
});
