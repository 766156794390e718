/**
 * Tests a running node whose keyspace is small enough to fill. The node must refuse writes with OOM before applying a committed
 * write can run out of space.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { parseConfig } from "../../../src/config/index.ts";
import { startNode, type NodeHandle } from "../../../src/app/startup/start-node.ts";
import { RawClient, request } from "../../server/redis/support/raw-client.ts";

const KEYSPACE_CHUNKS_MAX = 16;
/** The number of COPY commands that the test sends first. They all fit into the keyspace. */
const FIRST_COPIES = 100;
const FULL = /^-OOM the keyspace is full/;

let directory: string;
let node: NodeHandle;
let client: RawClient;

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-full-"));
  const given = {
    dir: join(directory, "data"),
    port: "auto",
    "http-port": "no",
    bind: "127.0.0.1",
    "proposal-timeout-ms": "60000",
  };
  const flags = Object.entries(given).map(([name, value]) => ({ name, value, flag: `--${name}` }));
  const host = { hostname: "alone", workingDirectory: directory, isTerminal: false };
  const { config } = parseConfig({ flags }, host);
  node = await startNode({ config: { ...config, keyspaceChunksMax: KEYSPACE_CHUNKS_MAX } });
  client = await RawClient.connect(Number(node.addresses.resp[0].split(":").at(-1)));
});

afterEach(async () => {
  client.destroy();
  await node.stop();
  rmSync(directory, { recursive: true, force: true });
});

/** Writes keys until the node refuses a write, and returns the number of keys written. */
async function fill(): Promise<number> {
  const value = "v".repeat(16_000);
  for (let made = 0; ;) {
    const portion = Array.from({ length: 10 }, (_, at) =>
      request("SET", `key:${made + at}`, value),
    );
    client.write(portion.join(""));
    const replies = [];
    for (const _ of portion) replies.push(await client.reply());
    const refused = replies.filter((reply) => reply !== "+OK\r\n");
    made += portion.length - refused.length;
    if (refused.length === 0) continue;
    for (const reply of refused) expect(reply).toMatch(FULL);
    return made;
  }
}

it("a node with a full keyspace refuses writes that need memory, and still accepts deletes", async () => {
  const count = await fill();
  expect(count).toBeGreaterThan(400);
  expect(await client.ask("APPEND", "key:0", "x")).toMatch(FULL);
  expect(await client.ask("EXPIRE", "key:0", "1000")).toBe(":1\r\n");
  expect(await client.ask("STRLEN", "key:0")).toBe(":16000\r\n");
  for (let number = 0; number < 20; number++) {
    expect(await client.ask("DEL", `key:${number}`)).toBe(":1\r\n");
  }
  expect(await client.ask("SET", "key:0", "v")).toBe("+OK\r\n");
});

it("a node runs only the pipelined writes that fit into the keyspace, and refuses the rest with OOM", async () => {
  expect(await client.ask("SETRANGE", "source", "15999", "v")).toBe(":16000\r\n");
  const copies = Array.from({ length: 5000 }, (_, at) => request("COPY", "source", `copy:${at}`));
  let made = 0;
  const answers = new Set<string>();
  const count = async (replies: number): Promise<void> => {
    for (let at = 0; at < replies; at++) {
      const reply = await client.reply();
      if (reply === ":1\r\n") made++;
      else answers.add(reply.split(" ")[0]);
    }
  };
  client.write(copies.slice(0, FIRST_COPIES).join(""));
  await count(FIRST_COPIES);
  expect(made).toBe(FIRST_COPIES);
  // These writes need far more memory than the keyspace has, and may all end up in one log entry, so one memory check per entry
  // would not be enough.
  client.write(copies.slice(FIRST_COPIES).join(""));
  await count(copies.length - FIRST_COPIES);
  expect([...answers]).toEqual(["-OOM"]);
  const keys = Number((await client.ask("DBSIZE")).slice(1)) - 1;
  expect(keys).toBe(made);
  expect(made).toBeGreaterThan(400);
  expect(await client.ask("FLUSHALL")).toBe("+OK\r\n");
  expect(await client.ask("SET", "a", "b")).toBe("+OK\r\n");
});
