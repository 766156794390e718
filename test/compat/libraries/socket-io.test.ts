/** Tests @socket.io/redis-adapter with Socket.IO rooms that span three web servers, each connected to a different node. */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createAdapter } from "@socket.io/redis-adapter";
import { Cluster, Redis } from "ioredis";
import { Server } from "socket.io";
import { io, type Socket } from "socket.io-client";
import { afterAll, expect, test } from "vitest";
import { eventually } from "./eventually.ts";
import { useServers } from "./servers.ts";

const servers = useServers();
const cleanups: (() => unknown)[] = [];
afterAll(async () => {
  for (const cleanup of cleanups.toReversed()) await cleanup();
});

const address = (node: number) => ({ port: servers.port(node), host: "127.0.0.1" });

async function chat(
  connect: () => Redis | Cluster,
  key: string,
): Promise<{ server: Server; url: string }> {
  const [publisher, subscriber] = [connect(), connect()];
  // Ignore the error events that both Redis clients emit when the leader is killed.
  for (const client of [publisher, subscriber]) client.on("error", () => undefined);
  // Close with QUIT, which waits for earlier replies, because the adapter does not wait for its own unsubscribe requests.
  cleanups.push(
    () => publisher.quit(),
    () => subscriber.quit(),
  );
  const http = createServer();
  // Use HTTP polling, because the WebSocket transport needs a package that the test runner resolves incorrectly.
  const server = new Server(http, {
    adapter: createAdapter(publisher, subscriber, { key, requestsTimeout: 100_000 }),
    transports: ["polling"],
  });
  await new Promise<void>((resolve) => http.listen(0, "127.0.0.1", resolve));
  cleanups.push(async () => await server.close());
  server.on("connection", (socket) => {
    socket.on("join", async (room: string, done: () => void) => {
      await socket.join(room);
      done();
    });
  });
  return { server, url: `http://127.0.0.1:${(http.address() as AddressInfo).port}` };
}

async function guest(url: string, room: string, received: string[]): Promise<Socket> {
  const socket = io(url, { transports: ["polling"] });
  cleanups.push(() => socket.disconnect());
  socket.on("said", (text: string) => received.push(text));
  await socket.emitWithAck("join", room);
  return socket;
}

test("messages to a Socket.IO room reach its members on all web servers, in order", async () => {
  const chats = await Promise.all(
    [0, 1, 2].map((node) => chat(() => new Redis(address(node)), "standalone")),
  );
  // Wait, because the adapters subscribe in the background.
  await eventually("all servers see each other", async () => {
    const counts = await Promise.all(
      chats.map(({ server }) => server.of("/").adapter.serverCount()),
    );
    return servers.port(0) === servers.port(1) || counts.every((count) => count === 3);
  });
  const received: string[][] = [[], [], []];
  for (const [at, { url }] of chats.entries()) await guest(url, "kitchen", received[at]);
  const elsewhere: string[] = [];
  await guest(chats[1].url, "garden", elsewhere);
  const messages = Array.from({ length: 50 }, (_, at) => `word ${at}`);
  for (const text of messages) chats[0].server.to("kitchen").emit("said", text);
  await eventually("all messages are received", () =>
    received.every((texts) => texts.length === messages.length),
  );
  expect(received).toEqual([messages, messages, messages]);
  expect(elsewhere).toEqual([]);
  const sockets = await chats[2].server.in("kitchen").fetchSockets();
  expect(sockets).toHaveLength(3);
  chats[1].server.in("garden").disconnectSockets(true);
  await eventually("the garden is empty", async () => {
    return (await chats[0].server.in("garden").fetchSockets()).length === 0;
  });
});

test("the Socket.IO adapter with ioredis in cluster mode counts each web server once, before and after the leader is killed", async () => {
  const nodes = [0, 1, 2].map((node) => ({ ...address(node), port: servers.clusterPort(node) }));
  const chats = await Promise.all(nodes.map(() => chat(() => new Cluster(nodes), "cluster")));
  const received: string[][] = [[], [], []];
  for (const [at, { url }] of chats.entries()) await guest(url, "hall", received[at]);
  for (const phase of ["before", "after"]) {
    if (phase === "after") await servers.loseLeader();
    const counts = () =>
      Promise.all(chats.map(({ server }) => server.of("/").adapter.serverCount())).catch(String);
    await expect.poll(counts, { timeout: 30_000 }).toEqual([3, 3, 3]);
    for (const { server } of chats) expect(await server.in("hall").fetchSockets()).toHaveLength(3);
    chats[0].server.to("hall").emit("said", phase);
    await eventually("all messages are received", () =>
      received.every((texts) => texts.at(-1) === phase),
    );
  }
});
