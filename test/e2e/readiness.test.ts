/**
 * PING and /readyz always agree. Applications use PING as their readiness check and orchestrators use /readyz, and neither may succeed
 * before the node serves requests.
 */
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, pause, report, until } from "./harness/cluster.ts";
import { RespError, type RespClient } from "./harness/resp-client.ts";

const NODES = [0, 1, 2];
const LOADING = "LOADING Redis is loading the dataset in memory";
const SAMPLE_INTERVAL_MS = 10;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start();
});
afterAll(async () => {
  await cluster.close();
});

async function textOf(client: RespClient, ...words: string[]): Promise<string> {
  const reply = await client.call(...words);
  if (reply instanceof RespError) return reply.text;
  return typeof reply === "string" ? reply : JSON.stringify(reply);
}

async function isReady(node: number): Promise<boolean> {
  return (await fetch(`http://127.0.0.1:${cluster.nodes[node].httpPort}/readyz`)).status === 200;
}

/**
 * Sends PING until a reply matches `last`, and returns all replies. Whenever /readyz gives the same result just before and after a
 * PING, the reply must agree with that result.
 */
async function pings(node: number, last: RegExp): Promise<string[]> {
  const client = await cluster.client(node);
  const seen: string[] = [];
  await until(`${cluster.nodes[node].name} answers PING with ${last}`, async () => {
    const before = await isReady(node);
    const text = await textOf(client, "PING");
    if (before === (await isReady(node))) expect(text === "PONG", text).toBe(before);
    seen.push(text);
    return last.test(text);
  });
  client.close();
  return seen;
}

it("a starting node replies LOADING to PING until it is ready to serve requests", async () => {
  expect(await cluster.call(0, "SET", "k", "v")).toBe("OK");
  await Promise.all(NODES.map((node) => cluster.end(node, "SIGKILL")));
  cluster.spawn(0);
  await cluster.answers(0);
  const client = await cluster.client(0);
  for (const words of [["PING"], ["GET", "k"], ["SET", "k", "w"], ["CLUSTER", "INFO"]]) {
    expect(await textOf(client, ...words)).toBe(LOADING);
  }
  expect(await textOf(client, "ECHO", "heard")).toBe("heard");
  expect(await isReady(0)).toBe(false);
  for (const node of [1, 2]) cluster.spawn(node);
  const seen = await pings(0, /^PONG$/);
  expect(await textOf(client, "GET", "k")).toBe("v");
  // Every reply before PONG must be LOADING. There may be none, if this process stalled until the other nodes had started.
  expect(seen.slice(0, -1).filter((text) => text !== LOADING)).toEqual([]);
  report(`${seen.length - 1} times LOADING, then PONG, and the next read was answered`);
  client.close();
  await Promise.all(NODES.map((node) => cluster.ready(node)));
});

it("a node stays ready during an election, but not after losing the quorum", async () => {
  const leader = await cluster.leader();
  const [asked, other] = NODES.filter((node) => node !== leader);
  const client = await cluster.client(asked);
  const write = cluster.client(asked).then(async (writer) => {
    await cluster.end(leader, "SIGKILL");
    const text = await textOf(writer, "SET", "k", "after");
    writer.close();
    return text;
  });
  let written: string | null = null;
  while (written === null) {
    expect(await textOf(client, "PING")).toBe("PONG");
    expect(await isReady(asked)).toBe(true);
    written = await Promise.race([write, pause(SAMPLE_INTERVAL_MS).then(() => null)]);
  }
  expect(written).toBe("OK");
  await cluster.end(other, "SIGKILL");
  const seen = await pings(asked, /^CLUSTERDOWN /);
  expect(seen[0]).toBe("PONG");
  expect(await isReady(asked)).toBe(false);
  client.close();
});
