/**
 * Checks that commands use little heap per element. A write that exhausted V8's heap would crash every node, and would crash it
 * again each time the Raft log is replayed.
 */
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster } from "./harness/cluster.ts";

/** The heap limit. If the commands allocated one Buffer per element, they would need twice this much. */
const HEAP_MEBIBYTES = 100;
const ELEMENTS = 1_000_000;
const AT_ONCE = 10_000;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({
    nodes: 1,
    environment: { NODE_OPTIONS: `--max-old-space-size=${HEAP_MEBIBYTES}` },
  });
});
afterAll(async () => {
  await cluster?.close();
});

it("SORT with STORE handles a million elements in a 100 MiB heap", async () => {
  for (let first = 0; first < ELEMENTS; first += AT_ONCE) {
    const elements = Array.from({ length: AT_ONCE }, (_, at) => `${first + at}`);
    await cluster.call(0, "RPUSH", "list", ...elements);
  }
  expect(await cluster.call(0, "SORT", "list", "DESC", "STORE", "sorted")).toBe(ELEMENTS);
  expect(await cluster.call(0, "LRANGE", "sorted", "0", "1")).toEqual(["999999", "999998"]);
  expect(await cluster.call(0, "LINDEX", "sorted", "-1")).toBe("0");
});

it("ZUNIONSTORE handles a million members in a 100 MiB heap", async () => {
  for (let first = 0; first < ELEMENTS; first += AT_ONCE) {
    const members = Array.from({ length: AT_ONCE }, (_, at) => `${first + at}`);
    await cluster.call(0, "SADD", "set", ...members);
  }
  expect(await cluster.call(0, "ZUNIONSTORE", "united", "2", "set", "set")).toBe(ELEMENTS);
  expect(await cluster.call(0, "ZRANGE", "united", "-1", "-1", "WITHSCORES")).toEqual([
    "999999",
    "2",
  ]);
});
