/**
 * Tests FETCH_OR_COMPUTE in a cluster: only one client is asked to compute a missing value, even if the clients use different
 * nodes.
 */
import { expect, test } from "vitest";
import { COMPUTE_MS } from "../../../src/engine/commands/computations.ts";
import { FEATURE_LEVEL_MAX } from "../../../src/engine/feature-level.ts";
import { TestCluster } from "./cluster.ts";
import { waitAt, type WaitingClient } from "./waiting-client.ts";

const DEFAULT_USER_ID = 0;
const COMPUTE = "*2\r\n$7\r\ncompute\r\n$4\r\nhint\r\n";

/** Starts one client on each node. The first client is the one that has been chosen to compute the value. */
function fetching(): { cluster: TestCluster; clients: WaitingClient[] } {
  const cluster = new TestCluster(3, { timeoutMs: 2000 });
  cluster.settleAtLevel(FEATURE_LEVEL_MAX);
  const clients = cluster.nodes.map((node, at) => {
    const client = waitAt(cluster, node, ["FETCH_OR_COMPUTE", "k", "1000", "hint"], COMPUTE_MS);
    cluster.runUntil("its turn", () =>
      cluster.nodes.every(({ replica }) => replica.machine.waiting.clients.count === at),
    );
    return client;
  });
  cluster.runUntil("a client to compute", () => clients[0].answer !== null);
  expect(clients.map(({ answer }) => answer)).toEqual([COMPUTE, null, null]);
  return { cluster, clients };
}

function write(cluster: TestCluster, ...words: readonly string[]): void {
  const written = cluster.nodes[0].write(DEFAULT_USER_ID, ...words);
  cluster.runUntil("an answer", () => written.outcome !== null);
  expect(written.outcome).toBe("+OK\r\n");
}

function end(cluster: TestCluster): void {
  cluster.settle();
  const hashes = cluster.nodes.map(({ replica }) => replica.machine.stateHash());
  expect(new Set(hashes).size).toBe(1);
  expect(cluster.failures).toEqual([]);
  for (const node of cluster.nodes) node.replica.stop();
}

test("clients that wait in FETCH_OR_COMPUTE get the value that another client has computed", () => {
  const { cluster, clients } = fetching();
  write(cluster, "FETCH_OR_COMPUTE_RESULT", "k", "value", "5000");
  cluster.runUntil("all answers", () => clients.every(({ answer }) => answer !== null));
  const hit = "*2\r\n$3\r\nhit\r\n$5\r\nvalue\r\n";
  expect(clients.map(({ answer }) => answer)).toEqual([COMPUTE, hit, hit]);
  end(cluster);
});

test("clients that wait in FETCH_OR_COMPUTE get the computing client's error, and the next client is asked to compute again", () => {
  const { cluster, clients } = fetching();
  write(cluster, "FETCH_OR_COMPUTE_ERROR", "k", "no\r\nluck");
  cluster.runUntil("all answers", () => clients.every(({ answer }) => answer !== null));
  const failed = "-ERR compute failed: no luck\r\n";
  expect(clients.map(({ answer }) => answer)).toEqual([COMPUTE, failed, failed]);
  const next = waitAt(cluster, cluster.nodes[1], ["FETCH_OR_COMPUTE", "k", "1000", "hint"]);
  cluster.runUntil("an answer", () => next.answer !== null);
  expect(next.answer).toBe(COMPUTE);
  end(cluster);
});

test("when the computation times out, the first waiting client gets a null reply and the next client is chosen to compute", () => {
  const { cluster, clients } = fetching();
  cluster.runUntil("all answers", () => clients.every(({ answer }) => answer !== null), 40_000);
  expect(clients.slice(1).map(({ answer }) => answer)).toEqual(["*-1\r\n", COMPUTE]);
  end(cluster);
});
