/** A node that may have few open files (`ulimit -n`), and connections that take all of them. */
import { readdirSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, until } from "./harness/cluster.ts";

const OPEN_FILES_MAX = 256;
const VALUE = "x".repeat(50_000);
/** Fill several segments. */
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

it("holds maxclients against its open files, as Redis does", async () => {
  const [, text] = (await cluster.call(0, "CONFIG", "GET", "maxclients")) as [string, string];
  const places = Number(text);
  expect(places).toBeGreaterThan(50);
  expect(places).toBeLessThan(OPEN_FILES_MAX / 2);
  await cluster.says(0, `maxclients is reduced to ${places} because of the open file limit`);
  expect(await cluster.call(0, "CONFIG", "SET", "maxclients", String(places + 1))).toMatchObject({
    text: expect.stringContaining(
      `The operating system is not able to handle the specified number of clients, try with ${places}`,
    ) as string,
  });
  expect(await cluster.call(0, "CONFIG", "SET", "maxclients", String(places))).toBe("OK");
});

it("writes on, in new segments of its log, when connections to another port have taken all open files", async () => {
  const client = await cluster.client(0);
  const { httpPort } = cluster.nodes[0];
  const idle: Socket[] = [];
  try {
    for (let at = 0; at < OPEN_FILES_MAX; at++) {
      // Beyond the limit they are closed as soon as they come.
      idle.push(connect(httpPort, "127.0.0.1").on("error", () => undefined));
    }
    const descriptors = `/proc/${cluster.pid(0)}/fd`;
    await until("no open file is left", () => readdirSync(descriptors).length >= OPEN_FILES_MAX);
    for (let at = 0; at < WRITES; at++) {
      expect(await client.call("SET", `key:${at}`, VALUE)).toBe("OK");
    }
  } finally {
    for (const socket of idle) socket.destroy();
    client.close();
  }
  await cluster.ready(0);
});
