import { expect, it } from "vitest";
import { TestCluster, type Pending } from "./cluster.ts";

const DEFAULT_USER_ID = 0;

it("writes on any node get OOM when the keyspace is full, and no node stops or diverges (limit: blockBytesMax)", () => {
  const cluster = new TestCluster(3, { timeoutMs: 500 }, 16);
  cluster.settle();
  cluster.runUntil("a level", () =>
    cluster.nodes.every(({ replica }) => replica.machine.refusesWhenFull),
  );
  const first = cluster.nodes[0].write(DEFAULT_USER_ID, "SETRANGE", "source", "15999", "v");
  cluster.runUntil("the source", () => first.outcome !== null);
  expect(first.outcome).toBe(":16000\r\n");

  // Each 40-byte COPY request stores 16 KiB. Together they need five times the available memory. These writes bypass the server's
  // own memory check.
  const copies: Pending<string>[] = [];
  for (let round = 0; round < 60; round++) {
    for (const [at, node] of cluster.nodes.entries()) {
      for (let each = 0; each < 20; each++) {
        copies.push(node.write(DEFAULT_USER_ID, "COPY", "source", `copy:${at}:${round}:${each}`));
      }
    }
    cluster.run(2);
  }
  cluster.runUntil("all outcomes", () => copies.every(({ outcome }) => outcome !== null));
  cluster.settle();
  const made = copies.filter(({ outcome }) => outcome === ":1\r\n").length;
  const codes = new Set(copies.map(({ outcome }) => outcome!.split(" ")[0]));
  expect(made).toBeGreaterThan(200);
  expect(codes).toEqual(new Set([":1\r\n", "-OOM"]));
  const { keyspace } = cluster.nodes[0].replica.machine;
  expect(keyspace.size).toBe(made + 1);
  expect(keyspace.blockBytes).toBeLessThanOrEqual(keyspace.blockBytesMax);
  expect(new Set(cluster.nodes.map((node) => node.replica.machine.stateHash())).size).toBe(1);

  const deleted = cluster.nodes[1].write(DEFAULT_USER_ID, "FLUSHALL");
  cluster.runUntil("room", () => deleted.outcome !== null);
  const again = cluster.nodes[2].write(DEFAULT_USER_ID, "SET", "a", "b");
  cluster.runUntil("a write", () => again.outcome !== null);
  expect([deleted.outcome, again.outcome]).toEqual(["+OK\r\n", "+OK\r\n"]);
  for (const node of cluster.nodes) node.replica.stop();
});
