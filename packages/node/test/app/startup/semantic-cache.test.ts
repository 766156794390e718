/** Tests the semantic cache's vector index and HTTP connections on a running node. */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { Agent, request, type IncomingMessage } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";
import { parseConfig } from "../../../src/config/index.ts";
import { startNode, type NodeHandle } from "../../../src/app/startup/start-node.ts";
import { replyBytes } from "../../search/semantic-cache/indexed-cache.ts";
import { RawClient } from "../../server/redis/support/raw-client.ts";

let directory: string;
let node: NodeHandle;

async function start(): Promise<void> {
  const given = {
    dir: join(directory, "data"),
    port: "auto",
    "http-port": "auto",
    bind: "127.0.0.1",
  };
  const flags = Object.entries(given).map(([name, value]) => ({ name, value, flag: `--${name}` }));
  const host = { hostname: "alone", workingDirectory: directory, isTerminal: false };
  node = await startNode({ config: parseConfig({ flags }, host).config });
}

async function indexed(): Promise<number> {
  const text = await (await fetch(`http://${node.addresses.http}/metrics`)).text();
  return Number(/^ferrite_answers_indexed (.*)$/m.exec(text)?.[1]);
}

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-answers-"));
  await start();
});
afterEach(async () => {
  await node.stop();
  rmSync(directory, { recursive: true, force: true });
});

it("a restarted node builds the semantic cache's index without waiting for a first query", async () => {
  const client = await RawClient.connect(Number(node.addresses.resp[0].split(":").at(-1)));
  const value = replyBytes([1, 0]).toString("latin1");
  const words = ["SET", "answer:gpt-4:::1", value];
  const parts = words.map((word) => `$${word.length}\r\n${word}\r\n`);
  client.write(Buffer.from(`*${words.length}\r\n${parts.join("")}`, "latin1"));
  expect(await client.reply()).toBe("+OK\r\n");
  client.destroy();
  expect(await indexed()).toBe(0);
  await node.stop();
  await start();
  while ((await indexed()) !== 1) await new Promise((resolve) => setImmediate(resolve));
});

it("a node applies a new http-connections-max at once, and closes a keep-alive connection after a query once the node is draining", async () => {
  const agent = new Agent({ keepAlive: true });
  onTestFinished(() => agent.destroy());
  const post = async (path: string, via: Agent | false): Promise<IncomingMessage> => {
    const asked = request(`http://${node.addresses.http}${path}`, { method: "POST", agent: via });
    const [answer] = (await once(asked.end(), "response")) as [IncomingMessage];
    await once(answer.resume(), "end");
    return answer;
  };
  const client = await RawClient.connect(Number(node.addresses.resp[0].split(":").at(-1)));
  client.write("CONFIG SET http-connections-max 1\r\n");
  expect(await client.reply()).toBe("+OK\r\n");
  client.destroy();
  expect((await post("/admin/drain", agent)).headers.connection).toBe("keep-alive");
  expect((await post("/query", false)).statusCode).toBe(503);
  expect((await post("/query", agent)).headers.connection).toBe("close");
  const metrics = await (await fetch(`http://${node.addresses.http}/metrics`)).text();
  expect(metrics).toContain('ferrite_http_refused_requests_total{reason="connections"} 1\n');
});
