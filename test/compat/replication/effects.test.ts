/** Sends random commands to a Ferrite node, and compares the node's data with that of a real Redis or Valkey replica. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { NodeSession } from "../../../packages/cli/src/connection/node-session.ts";
import { OneNode } from "../../../packages/cli/test/user/one-node.ts";
import { scaled } from "../../depth.ts";
import { openSession } from "../key-contents.ts";
import { missingRedisOrValkey, REDIS_SERVER, VALKEY_SERVER } from "../redis-server.ts";
import { randomWrites } from "./random-writes.ts";
import { expectEqualData, infoOf, send, startReplica, type Replica } from "./replica.ts";

const FIRST_SEED = Number(process.env["COMPAT_FIRST_SEED"] ?? 1);
const SEEDS = Number(process.env["COMPAT_SEEDS"] ?? scaled(60));
const BATCHES = 4;
const REQUESTS = 80;

describe.skipIf(missingRedisOrValkey() !== null).each([
  ["Redis", REDIS_SERVER],
  ["Valkey", VALKEY_SERVER],
])("a %s replica of a Ferrite node", (name, binary) => {
  let node: OneNode;
  let source: NodeSession;
  let replica: Replica;

  beforeAll(async () => {
    const settings = { "enable-debug-command": "yes" };
    node = await OneNode.start(() => Promise.resolve(settings));
    source = openSession(Number(node.port));
    expect(await source.askOne("CONFIG", "SET", "request-work-limit", "20")).toBe("OK");
    replica = await startReplica(node.port, [], binary);
    await expectEqualData(source, replica.session);
  });
  afterAll(async () => {
    source.close();
    await replica.stop();
    await node.stop();
  });

  async function write(seed: number, check: (label: string) => Promise<void>): Promise<void> {
    // Some seeds turn active expiry off, so that writes meet keys and fields that have expired but have not been removed yet.
    const prepared = await source.ask([
      ["FLUSHALL"],
      ["DEBUG", "SET-ACTIVE-EXPIRE", seed % 5 < 3 ? "0" : "1"],
    ]);
    expect(prepared).toEqual(["OK", "OK"]);
    for (let batch = 0; batch < BATCHES; batch++) {
      const requests = randomWrites(seed + batch * 1200, REQUESTS, name === "Redis");
      await send(Number(node.port), requests);
      await check(`seed ${seed}, batch ${batch}`);
    }
  }

  test("has the same data as the node after random commands of every kind", async () => {
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++)
      await write(seed, (label) => expectEqualData(source, replica.session, { label }));
    // Some rare commands, such as COPY of a vector set, force a full resynchronization. Limit the number of resynchronizations,
    // because each one hides errors in the replicated commands.
    expect(Number((await infoOf(source))["sync_full"])).toBeLessThan(2 + SEEDS / 10);
  });

  test("has the same data as the node if its full synchronization overlaps with random commands", async () => {
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS / 5; seed++) {
      await write(seed, async (label) => {
        if (label.endsWith("batch 1")) {
          await replica.session.ask([
            ["REPLICAOF", "NO", "ONE"],
            ["SET", "only here", "1"],
            ["REPLICAOF", "127.0.0.1", node.port],
          ]);
        }
      });
      await expectEqualData(source, replica.session, { label: `seed ${seed}` });
    }
  });
});
