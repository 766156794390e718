/** Tests eviction from a client's point of view, on a running node with a small maxmemory. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { parseConfig } from "../../../src/config/index.ts";
import { startNode, type NodeHandle } from "../../../src/app/startup/start-node.ts";
import { RawClient, request } from "../../server/redis/support/raw-client.ts";
import { until } from "../../server/redis/support/until.ts";

const MEBIBYTE = 1024 * 1024;
const VALUE = "v".repeat(1000);
const OOM = "-OOM command not allowed when used memory > 'maxmemory'.\r\n";

let directory: string;
let node: NodeHandle;
let client: RawClient;

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-eviction-"));
  const given = {
    dir: join(directory, "data"),
    port: "auto",
    "http-port": "no",
    bind: "127.0.0.1",
    maxmemory: "4mb",
    "maxmemory-policy": "allkeys-lfu",
    // Without this setting, an LFU counter would decay if a minute ended between a write and the check.
    "lfu-decay-time": "0",
  };
  const flags = Object.entries(given).map(([name, value]) => ({ name, value, flag: `--${name}` }));
  const host = { hostname: "alone", workingDirectory: directory, isTerminal: false };
  node = await startNode({ config: parseConfig({ flags }, host).config });
  client = await RawClient.connect(Number(node.addresses.resp[0].split(":").at(-1)));
});

afterEach(async () => {
  client.destroy();
  await node.stop();
  rmSync(directory, { recursive: true, force: true });
});

/** Sends `count` SET commands in one pipeline, and returns the replies that are not OK. */
async function write(from: number, count: number): Promise<readonly string[]> {
  const writes = Array.from({ length: count }, (_, at) =>
    request("SET", `key:${from + at}`, VALUE),
  );
  client.write(writes.join(""));
  const replies: string[] = [];
  for (const _ of writes) replies.push(await client.reply());
  return replies.filter((reply) => reply !== "+OK\r\n");
}

async function evictedKeys(): Promise<number> {
  const text = await client.ask("INFO", "stats");
  return Number(/evicted_keys:(\d+)/.exec(text)?.[1]);
}

it("a node with an allkeys policy accepts all writes, and evicts keys until its data is below maxmemory", async () => {
  expect(await write(0, 8_000)).toEqual([]);
  // Wait for the data to shrink, because eviction continues after the last writes are acknowledged.
  const { keyspace } = node.replica;
  await until(() => keyspace.dataBytes <= (4 - 1 / 8) * MEBIBYTE);
  expect(keyspace.size).toBeGreaterThan(2500);
  await expect.poll(async () => (await evictedKeys()) + keyspace.size).toBe(8_000);
  expect(await client.ask("SET", "new", "1")).toBe("+OK\r\n");
  expect(await client.ask("OBJECT", "FREQ", "new")).toBe(":5\r\n");
  expect(await client.ask("OBJECT", "IDLETIME", "new")).toMatch(
    /^-ERR An LFU maxmemory policy is selected, idle time not tracked\. Please note/,
  );
});

it("after CLIENT NO-TOUCH ON, TOUCH raises a key's LFU counter but GET does not", async () => {
  const frequency = (): Promise<string> => client.ask("OBJECT", "FREQ", "key");
  await client.ask("SET", "key", "1");
  expect(await client.ask("CLIENT", "NO-TOUCH", "ON")).toBe("+OK\r\n");
  await client.ask("GET", "key");
  expect(await frequency()).toBe(":5\r\n");
  await client.ask("TOUCH", "key");
  expect(await frequency()).toBe(":6\r\n");
  // Reads count again after NO-TOUCH OFF. An LFU counter of 5 or less rises with every access, so the result is deterministic.
  await client.ask("CLIENT", "NO-TOUCH", "OFF");
  await client.ask("SET", "other", "1");
  await client.ask("GET", "other");
  expect(await client.ask("OBJECT", "FREQ", "other")).toBe(":6\r\n");
});

it("a full node replies OOM while its policy allows no key to be evicted, and accepts writes again after a change to an allkeys policy", async () => {
  expect(await client.ask("CONFIG", "SET", "maxmemory-policy", "volatile-lru")).toBe("+OK\r\n");
  const refused = new Set(await write(0, 8_000));
  // Writes that are in flight when the limit is reached still succeed, so a few more writes may be needed to get an OOM reply.
  for (let at = 0; refused.size === 0 && at < 3; at++) {
    for (const reply of await write(20_000 + at, 1)) refused.add(reply);
  }
  expect([...refused]).toEqual([OOM]);
  expect(await client.ask("GET", "key:0")).toContain(VALUE);
  expect(await client.ask("DEL", "key:0")).toBe(":1\r\n");
  expect(await evictedKeys()).toBe(0);
  expect(await client.ask("EXPIRE", "key:1", "1000")).toBe(":1\r\n");
  expect(await client.ask("CONFIG", "SET", "maxmemory-policy", "allkeys-random")).toBe("+OK\r\n");
  expect(await write(30_000, 100)).toEqual([]);
  await expect.poll(evictedKeys).toBeGreaterThan(100);
});
