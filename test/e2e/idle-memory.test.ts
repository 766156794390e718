/** Checks that an idle node releases memory, and that `used_memory_process` reports the memory that the process still holds. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster } from "./harness/cluster.ts";

const MEBIBYTE = 1024 * 1024;
const VALUE_BYTES = 8000;
/** These keys take 76 MiB, so the node's allocator must reserve a third memory region. */
const KEYS = 10_000;
/**
 * The permitted memory beyond the keys. It covers the allocator's unused chunks, the Raft log cache, newly compiled code and V8's
 * young generation.
 */
const OVERHEAD_BYTES_MAX = 24 * MEBIBYTE;
/**
 * Postpones the garbage collection that V8 runs a few seconds after startup, so that the test sees only the collections that the
 * node triggers itself.
 */
const NO_REDUCER =
  "import{setFlagsFromString}from'node:v8';setFlagsFromString('--gc-memory-reducer-start-delay-ms=3600000');";

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({
    nodes: 1,
    settings: { "log-cache-bytes": "1mb" },
    environment: { NODE_OPTIONS: `--import=data:text/javascript,${NO_REDUCER}` },
  });
});
afterAll(() => cluster?.close());

async function figure(name: string): Promise<number> {
  const info = (await cluster.call(0, "INFO", "memory")) as string;
  return Number(new RegExp(`^${name}:(\\d+)`, "m").exec(info)![1]);
}

it("an idle node holds little memory besides its keys, and releases the keys' memory after FLUSHALL", async () => {
  const bytesMax = (await figure("used_memory_process")) + OVERHEAD_BYTES_MAX;
  const client = await cluster.client(0);
  const value = "v".repeat(VALUE_BYTES);
  for (let first = 0; first < KEYS; first += 100) {
    const writes = Array.from({ length: 100 }, (_, at) => ["SET", `key:${first + at}`, value]);
    expect(new Set(await Promise.all(client.pipeline(writes)))).toEqual(new Set(["OK"]));
  }
  const slowPolling = { interval: 500 };
  const overhead = async (): Promise<number> =>
    (await figure("used_memory_process")) - (await figure("used_memory"));
  await expect.poll(overhead, slowPolling).toBeLessThan(bytesMax);
  expect(await figure("used_memory_process")).toBeGreaterThan(KEYS * VALUE_BYTES);
  const residentBytes = await figure("used_memory_rss");

  expect(await client.call("FLUSHALL")).toBe("OK");
  client.close();
  await expect.poll(() => figure("used_memory_process"), slowPolling).toBeLessThan(bytesMax);
  await expect
    .poll(() => figure("used_memory_rss"), slowPolling)
    .toBeLessThan(residentBytes - (KEYS * VALUE_BYTES) / 2);
  expect(cluster.log(0)).not.toContain("ExperimentalWarning");
});
