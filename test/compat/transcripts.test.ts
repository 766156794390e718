/**
 * Are the recorded transcripts true? `REWRITE=1` records them anew from redis-server. Each says on its first line which version
 * answers; those of later ones are compared when REDIS_7_4_SERVER and REDIS_8_SERVER name such binaries.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { afterAll, describe, expect, test } from "vitest";
import type { Exchange } from "../../packages/node/test/engine/commands/transcript.ts";
import {
  comparableReply,
  parseTranscript,
  printTranscript,
} from "../../packages/node/test/engine/commands/transcript.ts";
import type { RedisServer } from "./redis-server.ts";
import { binaryOf, missingRedis, startRedis } from "./redis-server.ts";

const missing = missingRedis();
const mayRewrite = process.env["REWRITE"] === "1";
const folder = fileURLToPath(
  new URL("../../packages/node/test/engine/commands/transcripts/", import.meta.url),
);
const files = readdirSync(folder).filter((name) => name.endsWith(".txt"));
/** Which version answers; undefined: it does not say. */
const versions = new Map(
  files.map((name) => {
    const head = readFileSync(`${folder}${name}`, "latin1").split("\n", 1)[0];
    return [name, /^# What redis-server (\d+\.\d+\.\d+) answers/u.exec(head)?.[1]];
  }),
);
const answered = files.flatMap((name) => {
  const binary = binaryOf(versions.get(name) ?? "none");
  return binary === null ? [] : [{ name, binary }];
});

test("redis-server is there, as CI requires", () => {
  if (missing !== null) process.stderr.write(`${missing}\n`);
  expect(process.env["CI"] === "true" ? missing : null).toBeNull();
});

test("each transcript says which redis-server answers, or nobody would compare it", () => {
  expect(files.filter((name) => versions.get(name) === undefined)).toEqual([]);
});

describe("redis-server answers as recorded", () => {
  const servers = new Map<string, RedisServer>();
  afterAll(async () => {
    for (const server of servers.values()) await server.stop();
  });

  async function serverOf(binary: string): Promise<RedisServer> {
    const server = servers.get(binary) ?? (await startRedis(0, null, 16, [], binary));
    servers.set(binary, server);
    return server;
  }

  test.each(answered)("in $name", async ({ name: file, binary }) => {
    const redis = await serverOf(binary);
    const recorded = readFileSync(`${folder}${file}`, "latin1");
    const transcript = parseTranscript(recorded);
    for (const protocol of [2, 3] as const) {
      const session = await redis.target.open(protocol);
      for (const { exchanges } of transcript.cases) {
        await session.clear();
        const replies = await session.exchange(exchanges.map(({ request }) => request));
        replies.forEach((reply, index) => record(exchanges[index], protocol, reply));
      }
      await session.close();
    }
    const printed = printTranscript(transcript);
    if (mayRewrite) writeFileSync(`${folder}${file}`, printed, "latin1");
    expect(printed).toBe(mayRewrite ? printed : recorded);
  });
});

function record(exchange: Exchange, protocol: 2 | 3, reply: Buffer): void {
  const comparable = comparableReply(exchange, reply);
  if (protocol === 2) exchange.resp2 = comparable;
  else exchange.resp3 = comparable;
}
