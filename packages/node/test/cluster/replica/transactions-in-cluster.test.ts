/** Transactions and watched keys over whole replicas on virtual time: whatever comes between, no update is lost. */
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

function answerOf(pending: Pending<string>): string {
  cluster.runUntil("an answer", () => pending.outcome !== null);
  return pending.outcome!;
}

/** All nodes have applied what was written so far. */
function spread(): void {
  cluster.settle();
}

it("a write through another node is noticed, whether it has come here or not", () => {
  const { others } = started();
  const [here, there] = others;
  answerOf(there.write(0, "SET", "stock", "5"));
  spread();
  const first = new WatchingClient(here);
  first.watch("stock");
  // Both are on their way at once, and the other write was first.
  const write = there.write(0, "SET", "stock", "5");
  cluster.runUntil("it is in the log", () => here.replica.core.lastIndex() > here.appliedIndex);
  expect(first.hasWatchedKeyChanged).toBe(false);
  expect(answerOf(first.execute("DECR stock"))).toBe(NIL);
  expect(write.outcome).toBe("+OK\r\n");

  const second = new WatchingClient(here);
  second.watch("stock");
  answerOf(there.write(0, "DECR", "stock"));
  spread();
  expect(second.hasWatchedKeyChanged).toBe(true);
  expect(answerOf(second.execute("DECR stock"))).toBe(NIL);
  second.watch("stock");
  answerOf(there.write(0, "SET", "something else", "1"));
  expect(answerOf(second.execute("DECR stock"))).toBe("*1\r\n:3\r\n");
});

it("only one of those that watch the same key on different nodes goes on", () => {
  const { leader, others } = started();
  answerOf(leader.write(0, "SET", "stock", "10"));
  spread();
  for (let round = 0; round < 10; round++) {
    const clients = [leader, ...others].map((node) => new WatchingClient(node));
    for (const client of clients) client.watch("stock");
    const answers = clients.map((client) => client.execute("DECR stock")).map(answerOf);
    expect(answers.filter((answer) => answer !== NIL)).toEqual([`*1\r\n:${9 - round}\r\n`]);
    spread();
  }
});

it("a key whose time is up on the way is noticed", () => {
  const { others } = started();
  const [here, there] = others;
  answerOf(there.write(0, "SET", "lease", "1", "PX", "100"));
  spread();
  const client = new WatchingClient(here);
  client.watch("lease");
  expect(answerOf(client.execute("SET mine 1"))).toBe("*1\r\n+OK\r\n");
  client.watch("lease");
  cluster.run(200);
  expect(answerOf(client.execute("SET mine 2"))).toBe(NIL);
  // That it is removed after its time does not concern who found it gone.
  client.watch("lease");
  cluster.run(5000);
  expect(client.hasWatchedKeyChanged).toBe(false);
  expect(answerOf(client.execute("SET mine 3"))).toBe("*1\r\n+OK\r\n");
});

it("a key that had to make room is noticed", () => {
  const { leader, others } = started({ maxMemoryBytes: 256 * 1024 });
  const agreed: { errorText: string | null | undefined } = { errorText: undefined };
  leader.replica.settings.propose([["maxMemoryPolicy", "allkeys-random"]], 0, (errorText) => {
    agreed.errorText = errorText;
  });
  cluster.runUntil("a policy", () => agreed.errorText !== undefined);
  const keys = Array.from({ length: 50 }, (_, at) => `watched:${at}`);
  for (const key of keys) answerOf(others[0].write(0, "SET", key, "v".repeat(400)));
  spread();
  const clients = keys.map((key) => {
    const client = new WatchingClient(others[0]);
    client.watch(key);
    return client;
  });
  for (let at = 0; at < 1000; at++) {
    answerOf(others[1].write(0, "SET", `filling:${at}`, "v".repeat(400)));
  }
  spread();
  const { keyspace } = others[0].replica;
  const isThere = (key: string): boolean =>
    keyspace.find(Buffer.from(key), 0, key.length, others[0].replica.logicalNowMs()) !== 0;
  const gone = keys.map((key) => !isThere(key));
  expect(gone).toContain(true);
  const answers = clients.map((client) => client.execute("PERSIST nothing"));
  expect(answers.map((answer) => answerOf(answer) === NIL)).toEqual(gone);
});

it("a transaction that has to go to the next leader is judged where it comes in", () => {
  for (const hasWatchedKeyChanged of [false, true]) {
    const { leader, others } = started();
    const [here, there] = others;
    answerOf(there.write(0, "SET", "stock", "5"));
    spread();
    const client = new WatchingClient(here);
    client.watch("stock");
    // The leader has it and nobody else does: it is lost with it.
    cluster.isolate(leader);
    const taken = client.execute("DECR stock");
    leader.kill();
    if (hasWatchedKeyChanged) {
      cluster.drops = (from, _to, payload) => from === here.id && payload.kind === "forward";
      cluster.runUntil("another leader", () => there.replica.role() === "leader", 30_000);
      answerOf(there.write(0, "INCR", "stock"));
      cluster.drops = () => false;
    }
    expect(answerOf(taken)).toBe(hasWatchedKeyChanged ? NIL : "*1\r\n:4\r\n");
    cluster.heal();
    leader.start();
  }
});

it("who gets the state by a snapshot judges as the others do, and has its clients try again", () => {
  const { leader, others } = started({ snapshotLogBytes: 20_000, logCacheBytesMax: 10_000 });
  const [late, there] = others;
  for (let at = 0; at < 20; at++) answerOf(there.write(0, "SET", `k${at}`, "1"));
  spread();
  const client = new WatchingClient(late);
  client.watch("k1");
  cluster.isolate(late);
  for (let at = 0; at < 200; at++) answerOf(there.write(0, "SET", "filling", "x".repeat(500)));
  const before = late.replica.machine;
  cluster.heal();
  cluster.runUntil("it has caught up", () => late.appliedIndex === leader.appliedIndex);
  expect(late.replica.machine).not.toBe(before);
  expect(client.hasWatchedKeyChanged).toBe(true);
  const again = new WatchingClient(late);
  again.watch("k1");
  const other = new WatchingClient(there);
  other.watch("k2", "k1");
  expect(answerOf(again.execute("INCR k1", "INCR k2"))).toBe("*2\r\n:2\r\n:2\r\n");
  expect(answerOf(other.execute("INCR k1"))).toBe(NIL);
});
