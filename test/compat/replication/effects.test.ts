/** Sends random commands to a Ferrite node, and compares the node's data with that of a real Redis or Valkey replica. */
import { setTimeout as delay } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import type { NodeSession } from "../../../packages/cli/src/connection/node-session.ts";
import { OneNode } from "../../../packages/cli/test/user/one-node.ts";
import { scaled } from "../../depth.ts";
import { openSession } from "../key-contents.ts";
import { missingRedisOrValkey, REDIS_SERVER, VALKEY_SERVER } from "../redis-server.ts";
import { randomWrites, rescuedWrites, SHORT_LIFE_MS } from "./random-writes.ts";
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
    // The random commands include types that these servers cannot store.
    const settings = { "enable-debug-command": "yes", "repl-allow-incomplete": "yes" };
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
      if (batch < BATCHES - 1) await send(Number(node.port), requests);
      else {
        // By the replica's clock, the short expiry times have passed when it applies these writes.
        await replica.whilePaused(async () => {
          await send(Number(node.port), [...requests, ["SELECT", "0"], ...rescuedWrites(seed, 20)]);
          await delay(SHORT_LIFE_MS);
        });
      }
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

  test.skipIf(name !== "Redis")(
    "gets an entry whose idempotent ID it still remembers, and recognizes the others after a promotion",
    async () => {
      const add = (key: string) => ["XADD", key, "IDMP", "shop", "order-17", "*", "item", "book"];
      await source.ask([
        ["FLUSHALL"],
        ["XADD", "brief", "1-1", "a", "b"],
        ["XCFGSET", "brief", "IDMP-DURATION", "1"],
      ]);
      const first = await source.askOne(...add("orders"));
      await expectEqualData(source, replica.session);
      await replica.whilePaused(async () => {
        await source.askOne(...add("brief"));
        await vi.waitUntil(
          async () => (await source.ask([add("brief"), ["XLEN", "brief"]]))[1] === 3,
          { timeout: 30_000, interval: 200 },
        );
      });
      await expectEqualData(source, replica.session);
      const promoted = await replica.session.ask([
        ["REPLICAOF", "NO", "ONE"],
        add("orders"),
        ["REPLICAOF", "127.0.0.1", node.port],
      ]);
      expect(promoted[1]).toBe(first);
    },
  );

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
