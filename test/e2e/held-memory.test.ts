/** Data that a node loads at startup is freed when it is no longer needed, just like data that arrives later. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster } from "./harness/cluster.ts";
import { eventually } from "./harness/eventually.ts";

const PRELOAD = new URL("./harness/held-memory-preload.ts", import.meta.url).href;
const MEBIBYTE = 1024 * 1024;
const VALUE = "v".repeat(MEBIBYTE / 4);
/** The values total 32 MiB. */
const WRITES = 128;
/**
 * The permitted growth in memory. It covers the Raft log cache, and the buffers for peer connections and snapshots that are
 * allocated after startup.
 */
const GROWTH_BYTES_MAX = 16 * MEBIBYTE;

const folder = mkdtempSync(join(tmpdir(), "ferrite-held-"));
const file = join(folder, "held");
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({
    settings: { "log-cache-bytes": "1mb", "snapshot-log-bytes": "1gb" },
    environment: { NODE_OPTIONS: `--expose-gc --import=${PRELOAD}`, TEST_HELD_MEMORY: file },
  });
});
afterAll(async () => {
  await cluster?.close();
  rmSync(folder, { recursive: true });
});

async function heldBytes(node: number): Promise<number> {
  rmSync(file, { force: true });
  process.kill(cluster.pid(node), "SIGUSR2");
  let bytes = 0;
  await eventually(async () => {
    bytes = Number(readFileSync(file, "latin1"));
  });
  return bytes;
}

async function write(node: number, keyOf: (write: number) => string): Promise<void> {
  for (let count = 0; count < WRITES; count++) {
    await eventually(async () => {
      expect(await cluster.call(node, "SET", keyOf(count), VALUE)).toBe("OK");
    });
  }
}

async function start(node: number): Promise<void> {
  cluster.spawn(node);
  await cluster.ready(node);
  await cluster.caughtUp();
}

it("a restarted node frees the memory of its replayed Raft log, and of the keys that a snapshot from the leader has replaced", async () => {
  const leader = await cluster.leader();
  const node = (leader + 1) % 3;
  const bytesMax = (await heldBytes(node)) + GROWTH_BYTES_MAX;
  await write(node, () => "one");
  await cluster.end(node, "SIGKILL");
  await start(node);
  await expect.poll(() => heldBytes(node)).toBeLessThan(bytesMax);

  await write(node, (count) => `key:${count}`);
  expect(await cluster.call(node, "SAVE")).toBe("OK");
  expect(await heldBytes(node)).toBeGreaterThan(bytesMax);
  await cluster.end(node, "SIGKILL");
  await write(leader, () => "one");
  expect(await cluster.call(leader, "FLUSHALL")).toBe("OK");
  // After restarting from snapshots, the other nodes have no log entries to send, so they must send a snapshot.
  const others = [leader, (leader + 2) % 3];
  for (const other of others) expect(await cluster.call(other, "SAVE")).toBe("OK");
  for (const other of others) await cluster.end(other, "SIGKILL");
  for (const other of others) cluster.spawn(other);
  await start(node);
  await cluster.says(node, "installed a snapshot");
  await expect.poll(() => heldBytes(node)).toBeLessThan(bytesMax);
});
