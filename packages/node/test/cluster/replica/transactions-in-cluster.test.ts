/**
 * Tests that transactions with WATCH lose no update, however they interleave with other writes. The tests run complete replicas on
 * virtual time.
 */
import { afterEach, expect, it } from "vitest";
import { FEATURE_LEVEL_MAX } from "../../../src/engine/feature-level.ts";
import type { ReplicaLimits } from "../../../src/cluster/replica/options.ts";
import { TestCluster, type Pending, type TestNode } from "./cluster.ts";
import { WatchingClient } from "./watching-client.ts";

const NIL = "*-1\r\n";
let cluster: TestCluster;

afterEach(() => {
  expect(cluster.failures).toEqual([]);
  cluster.heal();
  cluster.settle();
  const machines = cluster.nodes.filter(({ isUp }) => isUp).map(({ replica }) => replica.machine);
  expect(new Set(machines.map((machine) => machine.stateHash())).size).toBe(1);
  for (const node of cluster.nodes) if (node.isUp) node.replica.stop();
});

function started(limits: Partial<ReplicaLimits> = {}): { leader: TestNode; others: TestNode[] } {
  cluster = new TestCluster(3, limits);
  cluster.settle();
  cluster.runUntil("a level", () =>
    cluster.nodes.every(({ replica }) => replica.machine.members.level === FEATURE_LEVEL_MAX),
  );
  return { leader: cluster.leader(), others: cluster.followers() };
}

function replyOf(pending: Pending<string>): string {
  cluster.runUntil("an answer", () => pending.outcome !== null);
  return pending.outcome!;
}

/** Waits until all nodes have applied all writes so far. */
function spread(): void {
  cluster.settle();
}

it("a write to a watched key on another node aborts EXEC, whether or not the watching client's node has applied that write yet", () => {
  const { others } = started();
  const [here, there] = others;
  replyOf(there.write(0, "SET", "stock", "5"));
  spread();
  const first = new WatchingClient(here);
  first.watch("stock");
  // The write and the transaction are both in flight, and the write is first in the log.
  const write = there.write(0, "SET", "stock", "5");
  cluster.runUntil("it is in the log", () => here.replica.core.lastIndex() > here.appliedIndex);
  expect(first.hasWatchedKeyChanged).toBe(false);
  expect(replyOf(first.execute("DECR stock"))).toBe(NIL);
  expect(write.outcome).toBe("+OK\r\n");

  const second = new WatchingClient(here);
  second.watch("stock");
  replyOf(there.write(0, "DECR", "stock"));
  spread();
  expect(second.hasWatchedKeyChanged).toBe(true);
  expect(replyOf(second.execute("DECR stock"))).toBe(NIL);
  second.watch("stock");
  replyOf(there.write(0, "SET", "something else", "1"));
  expect(replyOf(second.execute("DECR stock"))).toBe("*1\r\n:3\r\n");
});

it("only one of the transactions that watch the same key on different nodes succeeds", () => {
  const { leader, others } = started();
  replyOf(leader.write(0, "SET", "stock", "10"));
  spread();
  for (let round = 0; round < 10; round++) {
    const clients = [leader, ...others].map((node) => new WatchingClient(node));
    for (const client of clients) client.watch("stock");
    const replies = clients.map((client) => client.execute("DECR stock")).map(replyOf);
    expect(replies.filter((reply) => reply !== NIL)).toEqual([`*1\r\n:${9 - round}\r\n`]);
    spread();
  }
});

it("the expiry of a watched key aborts EXEC", () => {
  const { others } = started();
  const [here, there] = others;
  replyOf(there.write(0, "SET", "lease", "1", "PX", "100"));
  spread();
  const client = new WatchingClient(here);
  client.watch("lease");
  expect(replyOf(client.execute("SET mine 1"))).toBe("*1\r\n+OK\r\n");
  client.watch("lease");
  cluster.run(200);
  expect(replyOf(client.execute("SET mine 2"))).toBe(NIL);
  // The key has already expired when it is watched again, so its later removal must not abort EXEC.
  client.watch("lease");
  cluster.run(5000);
  expect(client.hasWatchedKeyChanged).toBe(false);
  expect(replyOf(client.execute("SET mine 3"))).toBe("*1\r\n+OK\r\n");
});

it("the eviction of a watched key aborts EXEC", () => {
  const { leader, others } = started({ maxMemoryBytes: 256 * 1024 });
  const agreed: { errorText: string | null | undefined } = { errorText: undefined };
  leader.replica.settings.propose([["maxMemoryPolicy", "allkeys-random"]], 0, (errorText) => {
    agreed.errorText = errorText;
  });
  cluster.runUntil("a policy", () => agreed.errorText !== undefined);
  const keys = Array.from({ length: 50 }, (_, at) => `watched:${at}`);
  for (const key of keys) replyOf(others[0].write(0, "SET", key, "v".repeat(400)));
  spread();
  const clients = keys.map((key) => {
    const client = new WatchingClient(others[0]);
    client.watch(key);
    return client;
  });
  for (let at = 0; at < 1000; at++) {
    replyOf(others[1].write(0, "SET", `filling:${at}`, "v".repeat(400)));
  }
  spread();
  const { keyspace } = others[0].replica;
  const isThere = (key: string): boolean =>
    keyspace.find(Buffer.from(key), 0, key.length, others[0].replica.logicalNowMs()) !== 0;
  const gone = keys.map((key) => !isThere(key));
  expect(gone).toContain(true);
  const replies = clients.map((client) => client.execute("PERSIST nothing"));
  expect(replies.map((reply) => replyOf(reply) === NIL)).toEqual(gone);
});

it("a transaction that is resent to a new leader is aborted only if its watched key has changed in the meantime", () => {
  for (const hasWatchedKeyChanged of [false, true]) {
    const { leader, others } = started();
    const [here, there] = others;
    replyOf(there.write(0, "SET", "stock", "5"));
    spread();
    const client = new WatchingClient(here);
    client.watch("stock");
    // No follower gets the transaction from this leader, so it is lost with the leader.
    cluster.isolate(leader);
    const taken = client.execute("DECR stock");
    leader.kill();
    if (hasWatchedKeyChanged) {
      cluster.drops = (from, _to, payload) => from === here.id && payload.kind === "forward";
      cluster.runUntil("another leader", () => there.replica.role() === "leader", 30_000);
      replyOf(there.write(0, "INCR", "stock"));
      cluster.drops = () => false;
    }
    expect(replyOf(taken)).toBe(hasWatchedKeyChanged ? NIL : "*1\r\n:4\r\n");
    cluster.heal();
    leader.start();
  }
});

it("installing a snapshot marks the node's watched keys as changed, and WATCH works normally on that node afterwards", () => {
  const { leader, others } = started({ snapshotLogBytes: 20_000, logCacheBytesMax: 10_000 });
  const [late, there] = others;
  for (let at = 0; at < 20; at++) replyOf(there.write(0, "SET", `k${at}`, "1"));
  spread();
  const client = new WatchingClient(late);
  client.watch("k1");
  cluster.isolate(late);
  for (let at = 0; at < 200; at++) replyOf(there.write(0, "SET", "filling", "x".repeat(500)));
  const before = late.replica.machine;
  cluster.heal();
  cluster.runUntil("it has caught up", () => late.appliedIndex === leader.appliedIndex);
  expect(late.replica.machine).not.toBe(before);
  expect(client.hasWatchedKeyChanged).toBe(true);
  const again = new WatchingClient(late);
  again.watch("k1");
  const other = new WatchingClient(there);
  other.watch("k2", "k1");
  expect(replyOf(again.execute("INCR k1", "INCR k2"))).toBe("*2\r\n:2\r\n:2\r\n");
  expect(replyOf(other.execute("INCR k1"))).toBe(NIL);
});
