/** Nodes that are asked to stop, under load: nobody is let down, and the process ends by itself (O10). */
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, pause, report, until } from "./harness/cluster.ts";
import { ConnectionLost, type RespClient } from "./harness/resp-client.ts";
import { Load } from "./load/load.ts";

/** Acknowledged writes that every connection must see before a node stops, while it is away, and when it is back. */
const WARM_WRITES = 32;
/** So long that somebody can come meanwhile, on any machine. */
const SHUTDOWN_DELAY_MS = 6000;
/** Timers count in whole milliseconds, by a coarse clock. */
const TIMER_SLACK_MS = 10;
/** A client with something else to do between two requests. */
const THINKING_MS = 5;
/** In the first its last bytes are read, then its end, which is told in the next. */
const TURNS_TO_SEE_AN_END = 3;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start();
});
afterAll(async () => {
  await cluster.close();
});

it("all nodes are restarted one after the other, and clients of the others see no error (O10)", async () => {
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
 * Counts up until the node closes the connection. What it was answered last; rejects when a request has no answer. It looks
 * before each request whether the connection is good, as clients do: the node also sends those away who were silent for too
 * long, and this process may have stood still.
 */
async function countUntilClosed(client: RespClient, key: string) {
  for (let count = 0; ; count++) {
    for (let turn = 0; turn < TURNS_TO_SEE_AN_END; turn++) await nextTurn();
    if (!client.isOpen) return { count, closedAtMs: performance.now() };
    expect(await client.call("INCR", key)).toBe(count + 1);
    await pause(THINKING_MS);
  }
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

it("a node that stops says so first, serves on for a while, and lets its own clients go between two replies (O10)", async () => {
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
  // Who comes now is served all the same.
  expect(await cluster.call(leader, "SET", "late", "served")).toBe("OK");
  expect(await end).toBe(0);
  expect(performance.now() - stoppedAtMs).toBeGreaterThan(SHUTDOWN_DELAY_MS);
  const counts = await Promise.all(counting);
  const other = cluster.nodes.find(({ index }) => index !== leader)!;
  for (const [at, { count, closedAtMs }] of counts.entries()) {
    expect(count).toBeGreaterThan(0);
    expect(closedAtMs - stoppedAtMs).toBeGreaterThan(SHUTDOWN_DELAY_MS - TIMER_SLACK_MS);
    // A write can not be behind, as a read could.
    expect(await cluster.call(other.index, "INCRBY", `own:${at}`, "0")).toBe(count);
  }
  cluster.spawn(leader);
  await cluster.ready(leader);
});

it("SHUTDOWN hands the lead over, and ends the process with status 0 (O10)", async () => {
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

it("all nodes stopped at once end by themselves too, and keep what they have answered (O10)", async () => {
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
