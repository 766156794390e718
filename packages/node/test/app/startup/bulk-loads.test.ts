import { expect, it } from "vitest";
import { request } from "../../server/redis/support/raw-client.ts";
import { clientsOfLoneNode } from "./lone-node.ts";

const WRITES = 200;

it("a node refuses no write when several pipelines together exceed proposal-queue-bytes", async () => {
  const clients = await clientsOfLoneNode(6, { "proposal-queue-bytes": "1mb" });
  expect(await clients[0].ask("SET", "ready", "1")).toBe("+OK\r\n");
  const pipeline = request("SET", "k", "x".repeat(10_000)).repeat(WRITES);
  const answers = "+OK\r\n".repeat(WRITES);
  for (const client of clients) client.write(pipeline);
  for (const client of clients) expect(await client.expectBytes(answers)).toBe(answers);
});
