/** A node with a low open file limit (`ulimit -n`), and connections that exhaust it. */
import { readdirSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, until } from "./harness/cluster.ts";

const OPEN_FILES_MAX = 256;
const VALUE = "x".repeat(50_000);
/** The number of writes. They fill several Raft log segments, so the node must create new files. */
const WRITES = 100;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({
    nodes: 1,
    settings: { "log-segment-bytes": "1mb" },
    launcherOf: () => ["sh", "-c", `ulimit -n ${OPEN_FILES_MAX}; exec "$0" "$@"`],
  });
});
afterAll(() => cluster.close());

it("a node caps maxclients according to the open file limit, as Redis does", async () => {
  const [, text] = (await cluster.call(0, "CONFIG", "GET", "maxclients")) as [string, string];
  const maxClients = Number(text);
  expect(maxClients).toBeGreaterThan(50);
  expect(maxClients).toBeLessThan(OPEN_FILES_MAX / 2);
  await cluster.says(0, `maxclients is reduced to ${maxClients} because of the open file limit`);
  expect(
    await cluster.call(0, "CONFIG", "SET", "maxclients", String(maxClients + 1)),
  ).toMatchObject({
    text: expect.stringContaining(
      `The operating system is not able to handle the specified number of clients, try with ${maxClients}`,
    ) as string,
  });
  expect(await cluster.call(0, "CONFIG", "SET", "maxclients", String(maxClients))).toBe("OK");
});

it("a node still creates Raft log segments after HTTP connections have used up all file descriptors", async () => {
  const client = await cluster.client(0);
  const { httpPort } = cluster.nodes[0];
  const idle: Socket[] = [];
  try {
    for (let at = 0; at < OPEN_FILES_MAX; at++) {
      // Ignore socket errors, because the node closes connections at once when it has no file descriptor left.
      idle.push(connect(httpPort, "127.0.0.1").on("error", () => undefined));
    }
    const descriptors = `/proc/${cluster.pid(0)}/fd`;
    await until(
      "no file descriptor is left",
      () => readdirSync(descriptors).length >= OPEN_FILES_MAX,
    );
    for (let at = 0; at < WRITES; at++) {
      expect(await client.call("SET", `key:${at}`, VALUE)).toBe("OK");
    }
  } finally {
    for (const socket of idle) socket.destroy();
    client.close();
  }
  await cluster.ready(0);
});
