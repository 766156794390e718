/**
 * Tests the TCP proxy through which chaos runs inject network faults. It must apply each fault, and only in the requested
 * direction.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import { afterEach, beforeEach, expect, it } from "vitest";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import { until, type TestCluster, type TestNode } from "../../e2e/harness/cluster.ts";
import { ProxyNetwork } from "./proxy-network.ts";

/** A process that connects to a port, reports socket events to its parent and writes the parent's messages to the socket. */
const DIALER = `
  const socket = require("node:net").connect(Number(process.argv[1]), "127.0.0.1");
  socket.on("connect", () => process.send("connected"));
  socket.on("data", (bytes) => process.send("heard " + bytes));
  socket.on("error", (error) => process.send(error.code));
  socket.on("close", () => process.send("closed"));
  process.on("message", (text) => socket.write(text));
`;

const nodes = [0, 1, 2].map((index) => ({ index })) as unknown as TestNode[];
let network: ProxyNetwork;
let listener: Server;
let accepted: Socket[];
let received: string;
let port: number;
const children = new Map<number, ChildProcess>();
const reported = new Map<number, string[]>();

beforeEach(async () => {
  network = new ProxyNetwork(() => 0);
  accepted = [];
  received = "";
  listener = createServer((socket) => {
    accepted.push(socket);
    socket.on("error", () => undefined);
    socket.on("data", (bytes) => (received += bytes.toString()));
  });
  const [target] = await freePorts(1);
  await new Promise<void>((resolve) => listener.listen(target, "127.0.0.1", resolve));
  const address = await network.clusterOptions.peerAddress!({
    index: 0,
    peerPort: target,
  } as TestNode);
  port = Number(address.split(":")[1]);
  await network.attach({
    nodes,
    isRunning: (index: number) => children.has(index),
    pid: (index: number) => children.get(index)!.pid!,
  } as unknown as TestCluster);
  await network.nodeStarts(0);
});

afterEach(async () => {
  for (const child of children.values()) child.kill("SIGKILL");
  children.clear();
  reported.clear();
  await network.close();
  for (const socket of accepted) socket.destroy();
  listener.close();
});

/** Starts a process that acts as the given node and dials node 0. */
function dial(node: number): ChildProcess {
  const child = spawn(process.execPath, ["-e", DIALER, String(port)], {
    stdio: ["ignore", "inherit", "inherit", "ipc"],
  });
  children.set(node, child);
  const words: string[] = [];
  reported.set(node, words);
  child.on("message", (text: string) => words.push(text));
  return child;
}

function reports(node: number, text: string): Promise<void> {
  return until(`node ${node} reports "${text}"`, () => reported.get(node)!.includes(text));
}

/** Dials node 0 and waits until the connection has passed through the proxy. */
async function connected(node: number): Promise<ChildProcess> {
  const before = accepted.length;
  const child = dial(node);
  await until("the connection is accepted", () => accepted.length > before);
  return child;
}

it("the proxy passes bytes in both directions", async () => {
  const child = await connected(1);
  child.send("hello");
  await until("the bytes arrive", () => received === "hello");
  accepted[0].write("well");
  await reports(1, "heard well");
});

it("the proxy buffers the bytes sent in a blocked direction, and delivers them when the partition heals", async () => {
  const child = await connected(1);
  const heal = await network.impair([{ from: 1, to: 0, isCut: true }]);
  child.send("lost?");
  accepted[0].write("the other way");
  await reports(1, "heard the other way");
  expect(received).toBe("");
  await heal();
  await until("it is delivered late", () => received === "lost?");
});

it("the proxy identifies the dialing node, so partitioning one node does not affect another node's link", async () => {
  const first = await connected(1);
  const second = await connected(2);
  await network.impair([{ from: 1, to: 0, isCut: true }]);
  first.send("one");
  second.send("two");
  await until("the second node's bytes arrive", () => received === "two");
});

it("if a node dies during a partition, the proxy leaves its connection half-open until the partition heals", async () => {
  const child = await connected(1);
  const heal = await network.impair([
    { from: 1, to: 0, isCut: true },
    { from: 0, to: 1, isCut: true },
  ]);
  child.kill("SIGKILL");
  await once(child, "exit");
  accepted[0].write("anybody?");
  expect(accepted[0].destroyed).toBe(false);
  const closed = once(accepted[0], "close");
  await heal();
  await closed;
});

it("the proxy combines overlapping faults, and healing one fault leaves the other in effect", async () => {
  const child = await connected(1);
  const healFirst = await network.impair([{ from: 1, to: 0, isCut: true }]);
  const healSecond = await network.impair([{ from: 1, to: 0, isCut: true, delayMs: 10 }]);
  child.send("x");
  await healFirst();
  accepted[0].write("still?");
  await reports(1, "heard still?");
  expect(received).toBe("");
  await healSecond();
  await until("the bytes arrive", () => received === "x");
});

it("the proxy delays bytes without reordering them", async () => {
  const child = await connected(1);
  await network.impair([{ from: 1, to: 0, delayMs: 300 }]);
  const sentMs = performance.now();
  for (const text of ["a", "b", "c"]) child.send(text);
  await until("all bytes arrive", () => received === "abc");
  expect(performance.now() - sentMs).toBeGreaterThanOrEqual(300);
});

it("the proxy resets only the connections between the two given nodes", async () => {
  await connected(1);
  const second = await connected(2);
  network.reset(0, 1);
  await reports(1, "closed");
  expect(reported.get(1)).toContain("ECONNRESET");
  second.send("there");
  await until("the second node's bytes arrive", () => received === "there");
});

it("the proxy refuses connections to a stopped node, but leaves them hanging while a partition blocks the link to that node", async () => {
  listener.close();
  await network.nodeEnded(0);
  dial(1);
  await reports(1, "ECONNREFUSED");
  const heal = await network.impair([{ from: 2, to: 0, isCut: true }]);
  dial(2);
  await reports(2, "connected");
  expect(accepted).toHaveLength(0);
  await heal();
  await reports(2, "closed");
});

it("the proxy closes a connection from a process that is not a node", async () => {
  const child = dial(1);
  children.delete(1);
  await reports(1, "closed");
  expect(accepted).toHaveLength(0);
  child.kill("SIGKILL");
});
