/** Imports streams from Redis 8, which stores them in a different format than Redis 7.0 does. */
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { NodeSession } from "../../packages/cli/src/connection/node-session.ts";
import { OneNode } from "../../packages/cli/test/user/one-node.ts";
import { freePorts } from "../e2e/harness/free-ports.ts";
import { CommandGenerator } from "./command-generator.ts";
import { openSession, readKeys } from "./key-contents.ts";
import { Prng } from "./prng.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";

const REQUESTS = 1000;
const missing = missingRedis();

describe.skipIf(missing !== null)("ferrite import copies the streams of Redis 8", () => {
  let redis: RedisServer;
  let node: OneNode;
  let port: number;
  let theirs: NodeSession;
  let ours: NodeSession;

  beforeAll(async () => {
    [port] = await freePorts(1);
    [redis, node] = await Promise.all([startRedis(port), OneNode.start()]);
    theirs = openSession(port);
    ours = openSession(Number(node.port));
    const generator = new CommandGenerator(new Prng(20_261_226), "streams");
    const requests = Array.from({ length: REQUESTS }, () => generator.next());
    const session = await redis.target.open(2);
    await session.exchange(
      requests.filter(([name = ""]) => !/^flush/iu.test(name)).map(encodeWords),
    );
    await session.close();
    await theirs.ask([
      // XADD with IDMP is idempotent: the server recognizes a duplicate by its producer name and idempotency ID.
      ["XADD", "produced", "IDMP", "producer", "first", "1-1", "k", "v"],
      ["XADD", "produced", "IDMP", "producer", "second", "2-1", "k", "v"],
      ["XGROUP", "CREATE", "produced", "group", "0"],
      ["XREADGROUP", "GROUP", "group", "reader", "COUNT", "1", "STREAMS", "produced", ">"],
      ["XADD", "long", "1-1", "k", "abc".repeat(1000)],
    ]);
  });
  afterAll(async () => {
    theirs.close();
    ours.close();
    await Promise.all([node.stop(), redis.stop()]);
  });

  async function savedFile(): Promise<string> {
    expect(await theirs.askOne("SAVE")).toBe("OK");
    const [, directory] = (await theirs.askOne("CONFIG", "GET", "dir")) as readonly string[];
    return join(directory ?? "", "dump.rdb");
  }

  test.each([
    ["from its file", async () => [await savedFile()]],
    ["from the running server", async () => ["--from", `redis://127.0.0.1:${port}`]],
    ["key by key", async () => ["--from", `redis://127.0.0.1:${port}`, "--scan"]],
  ])("%s", async (_, source) => {
    await ours.askOne("FLUSHALL");
    const words = ["import", ...(await source()), "--port", node.port];
    const { code, errors, printed } = await node.run(words);
    expect({ code, errors }, printed.join("\n")).toEqual({ code: 0, errors: "" });
    const nowMs = Date.now();
    const wanted = await readKeys(theirs, nowMs);
    expect(
      [...wanted.values()].filter((value) => value.includes('"stream"')).length,
    ).toBeGreaterThan(2);
    expect(await readKeys(ours, nowMs)).toEqual(wanted);
  });
});
