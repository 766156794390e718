/** Graceful shutdown under load: no client gets an error, and the process exits by itself (O10). */
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, pause, report, until } from "./harness/cluster.ts";
import { ConnectionLost, type RespClient } from "./harness/resp-client.ts";
import { Load } from "./load/load.ts";

/** The number of acknowledged writes that each connection must see before, during and after a node's downtime. */
const WARM_WRITES = 32;
/** Long enough for a new client to connect during the delay, even on a slow machine. */
const SHUTDOWN_DELAY_MS = 6000;
/** The tolerance for timing checks, because timers have a resolution of whole milliseconds. */
const TIMER_SLACK_MS = 10;
/** A client's think time between two requests. */
const THINK_TIME_MS = 5;
/**
 * The number of event loop ticks until a client sees that its connection has closed: one reads the last bytes, one reads the end of
 * the stream, and one emits the event.
 */
const TICKS_TO_SEE_A_CLOSE = 3;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start();
});
afterAll(async () => {
  await cluster.close();
});

it("a rolling restart causes no error for clients of the other nodes (O10)", async () => {
  const gapsMs: number[] = [];
  for (const { index } of cluster.nodes) {
    const others = cluster.nodes.map((node) => node.index).filter((other) => other !== index);
    const load = new Load(cluster, { name: `rolling:${index}`, nodes: others });
    await load.start();
    await load.acknowledged(WARM_WRITES);
    load.mark();
    expect(await cluster.end(index, "SIGTERM")).toBe(0);
    await load.acknowledged(WARM_WRITES);
    gapsMs.push(Math.round(load.longestGapMs()));
    cluster.spawn(index);
    await cluster.ready(index);
    load.mark();
    await load.acknowledged(WARM_WRITES);
    await load.stop();
    expect(load.count("refused") + load.count("unknown")).toBe(0);
    for (const node of cluster.nodes) expect(await load.violations(node.index)).toEqual([]);
  }
  report(`rolling restart: longest pause of a client on another node ${gapsMs.join(", ")} ms`);
});

/**
 * Increments a key until the node closes the connection, and returns the last count. Rejects if a request gets no reply. Like a
 * real client, it checks the connection before each request, because the node may have closed it while this process was idle or
 * stalled.
 */
async function countUntilClosed(client: RespClient, key: string) {
  for (let count = 0; ; count++) {
    for (let turn = 0; turn < TICKS_TO_SEE_A_CLOSE; turn++) await nextTurn();
    if (!client.isOpen) return { count, closedAtMs: performance.now() };
    expect(await client.call("INCR", key)).toBe(count + 1);
    await pause(THINK_TIME_MS);
  }
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

it("a stopping node first fails /readyz, keeps serving for shutdown-delay-ms, and then closes connections only between requests (O10)", async () => {
  const leader = await cluster.leader();
  await cluster.end(leader, "SIGTERM");
  cluster.spawn(leader, { "shutdown-delay-ms": String(SHUTDOWN_DELAY_MS) });
  await cluster.ready(leader);
  const { httpPort } = cluster.nodes[leader];
  const clients = await Promise.all([1, 2, 3, 4].map(() => cluster.client(leader)));
  const counting = clients.map((client, at) => countUntilClosed(client, `own:${at}`));
  const stoppedAtMs = performance.now();
  const end = cluster.end(leader, "SIGTERM");
  await until("the node is not ready", async () => {
    return (await fetch(`http://127.0.0.1:${httpPort}/readyz`)).status === 503;
  });
  // A new client is still served during the shutdown delay.
  expect(await cluster.call(leader, "SET", "late", "served")).toBe("OK");
  expect(await end).toBe(0);
  expect(performance.now() - stoppedAtMs).toBeGreaterThan(SHUTDOWN_DELAY_MS);
  const counts = await Promise.all(counting);
  const other = cluster.nodes.find(({ index }) => index !== leader)!;
  for (const [at, { count, closedAtMs }] of counts.entries()) {
    expect(count).toBeGreaterThan(0);
    expect(closedAtMs - stoppedAtMs).toBeGreaterThan(SHUTDOWN_DELAY_MS - TIMER_SLACK_MS);
    // INCRBY 0 reads the counter through the Raft log, so the result cannot be stale.
    expect(await cluster.call(other.index, "INCRBY", `own:${at}`, "0")).toBe(count);
  }
  cluster.spawn(leader);
  await cluster.ready(leader);
});

it("a leader that receives SHUTDOWN exits with status 0, and clients of another node see no error (O10)", async () => {
  const index = ((await cluster.leader()) + 1) % cluster.nodes.length;
  const other = (index + 1) % cluster.nodes.length;
  await cluster.end(index, "SIGTERM");
  const child = cluster.spawn(index);
  const exited = new Promise((resolve) => child.once("exit", resolve));
  await cluster.ready(index);
  await until("it leads", async () => {
    await cluster.call(other, "FERRITE.LEADER", "TRANSFER", cluster.nodes[index].name);
    return (await cluster.leader()) === index;
  });
  const load = new Load(cluster, { name: "shutdown", nodes: [other] });
  await load.start();
  await load.acknowledged(WARM_WRITES);
  await expect(cluster.call(index, "SHUTDOWN")).rejects.toThrow(ConnectionLost);
  expect(await exited).toBe(0);
  await load.acknowledged(WARM_WRITES);
  await load.stop();
  expect(load.count("refused") + load.count("unknown")).toBe(0);
  cluster.spawn(index);
  await cluster.ready(index);
});

it("nodes that are all stopped at once exit with status 0, and keep their acknowledged writes (O10)", async () => {
  const nodes = cluster.nodes.map(({ index }) => index);
  const load = new Load(cluster, { name: "all", nodes });
  await load.start();
  await load.acknowledged(WARM_WRITES);
  const stoppedAtMs = performance.now();
  expect(await Promise.all(nodes.map((node) => cluster.end(node, "SIGTERM")))).toEqual([0, 0, 0]);
  report(`all nodes stopped at once: ${Math.round(performance.now() - stoppedAtMs)} ms`);
  await load.stop();
  for (const node of nodes) cluster.spawn(node);
  await Promise.all(nodes.map((node) => cluster.ready(node)));
  for (const node of nodes) expect(await load.violations(node)).toEqual([]);
});
