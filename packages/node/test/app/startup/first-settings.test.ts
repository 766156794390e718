/** A node that really runs, alone: which settings of the cluster it begins with, keeps and shows. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { readConfigFile } from "../../../src/config/file/read-config-file.ts";
import { parseConfig } from "../../../src/config/index.ts";
import type { NodeHandle } from "../../../src/app/startup/node-handle.ts";
import { startNode } from "../../../src/app/startup/start-node.ts";
import { RawClient } from "../../server/redis/support/raw-client.ts";
import { collectingLogger } from "../../server/redis/support/test-logger.ts";

let directory: string;
let node: NodeHandle | null = null;
let client: RawClient;
let warnings: string[] = [];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-first-settings-"));
});

afterEach(async () => {
  client.destroy();
  await node?.stop();
  rmSync(directory, { recursive: true, force: true });
});

async function start(...lines: readonly string[]): Promise<void> {
  await node?.stop();
  const path = join(directory, "redis.conf");
  // That the machine's disk stood still is no word about settings.
  const quiet = "disk-stall-timeout-ms 0";
  const ports = [
    "port auto",
    "http-port no",
    "bind 127.0.0.1",
    `dir ${join(directory, "data")}`,
    quiet,
  ];
  writeFileSync(path, [...ports, ...lines, ""].join("\n"));
  const host = { hostname: "alone", workingDirectory: directory, isTerminal: false };
  warnings = [];
  const { config } = parseConfig({ file: readConfigFile(path, host) }, host);
  node = await startNode({ config, logger: collectingLogger(warnings) as never });
  client = await RawClient.connect(Number(node.addresses.resp[0].split(":").at(-1)));
}

/** That a busy machine has let the node stand still is none of them either. */
function aboutSettings(): readonly string[] {
  return warnings.filter((text) => !text.startsWith("the event loop stalled"));
}

async function setting(name: string): Promise<string> {
  const reply = await client.ask("CONFIG", "GET", name);
  return reply.split("\r\n")[4];
}

it("are those of the configuration in a new cluster, and then what was agreed, with a word about the difference", async () => {
  await start("hash-max-ziplist-entries 7", "maxmemory-policy allkeys-lru");
  expect(await setting("hash-max-listpack-entries")).toBe("7");
  expect(await setting("maxmemory-policy")).toBe("allkeys-lru");
  expect(aboutSettings()).toEqual([]);
  expect(
    await client.ask(
      "CONFIG",
      "SET",
      "stream-node-max-bytes",
      "1kb",
      "maxmemory-policy",
      "VOLATILE-TTL",
    ),
  ).toBe("+OK\r\n");
  expect(await client.ask("CONFIG", "SET", "maxmemory-policy", "none")).toMatch(
    /^-ERR CONFIG SET failed .*must be one of the following: volatile-lru, /,
  );
  await start("hash-max-listpack-entries 8");
  expect(await setting("hash-max-listpack-entries")).toBe("7");
  expect(await setting("hash-max-ziplist-entries")).toBe("7");
  expect(await setting("stream-node-max-bytes")).toBe("1024");
  expect(await setting("maxmemory-policy")).toBe("volatile-ttl");
  expect(await client.ask("INFO", "memory")).toContain("maxmemory_policy:volatile-ttl");
  expect(warnings.join()).toContain("a cluster-wide setting differs");
  // The file gets what holds, not what it said.
  expect(await client.ask("CONFIG", "REWRITE")).toBe("+OK\r\n");
  await start();
  expect(aboutSettings()).toEqual([]);
});
