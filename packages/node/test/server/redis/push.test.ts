import { expect, it } from "vitest";
import type { Connection } from "../../../src/server/redis/connection/connection.ts";
import { startTestServer, type TestServer } from "./support/test-server.ts";

const MESSAGE = Buffer.from("+news\r\n");

it("a push message is sent after the reply that is being written, and before the next reply", async () => {
  const { client, connection } = await connected(await startTestServer());
  const first = connection.nextReply();
  first.array(2);
  connection.push(MESSAGE);
  first.integer(1);
  first.integer(2);
  connection.nextReply().integer(3);
  connection.push(MESSAGE);
  const all = "*2\r\n:1\r\n:2\r\n+news\r\n:3\r\n+news\r\n";
  expect(await client.expectBytes(all)).toBe(all);
});

it("a push message reaches a client that is idle or has set CLIENT REPLY OFF", async () => {
  const { client, connection } = await connected(await startTestServer());
  connection.push(MESSAGE);
  expect(await client.reply()).toBe("+news\r\n");
  client.send("CLIENT REPLY OFF", "PING");
  connection.push(MESSAGE);
  expect(await client.reply()).toBe("+news\r\n");
});

it("a client that does not read its push messages is closed at client-output-buffer-limit", async () => {
  const test = await startTestServer({ config: { clientOutputBufferBytesMax: 10_000 } });
  const { client, connection } = await connected(test);
  const line = Buffer.from(`+${"x".repeat(97)}\r\n`);
  for (let count = 0; count < 100; count++) connection.push(line);
  expect(connection.outputBufferBytes()).toBe(10_000);
  connection.push(line);
  await client.closed;
  expect(test.warnings).toEqual(["closing client that does not read its replies"]);
});

async function connected(test: TestServer) {
  const client = await test.connect();
  await client.ask("PING");
  const [connection] = test.server.clients();
  return { client, connection: connection as Connection };
}
