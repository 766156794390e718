/** The steps of the accident in undo-reader.ts, against the cluster at the default port: `fill`, `queue`, `damage` or `check`. */
import assert from "node:assert/strict";
import { Queue, Worker } from "bullmq";
import { Cluster, Redis } from "ioredis";

const KEYS = 1_000_000;
const DAMAGED = 3000;
const CHANGED_AGAIN = 10;
const BATCH = 10_000;
/** It deletes some keys and overwrites the others. */
const SCRIPT = `for _, key in ipairs(KEYS) do
  if key:sub(-1) < '5' then redis.call('DEL', key) else redis.call('SET', key, 'garbage') end
end`;

const first = new Redis({ maxRetriesPerRequest: null });
const isSharded = (await first.info("cluster")).includes("cluster_enabled:1");
const connect = (username?: string): Redis | Cluster => {
  const options = { maxRetriesPerRequest: null, ...(username && { username, password: "x" }) };
  return isSharded
    ? new Cluster([{ host: "127.0.0.1", port: 6379 }], {
        redisOptions: options,
        enableAutoPipelining: true,
      })
    : new Redis({ ...options, enableAutoPipelining: true });
};
const client = connect();
const numbers = (from: number, count: number): number[] =>
  Array.from({ length: count }, (_, at) => from + at);

const steps: Readonly<Record<string, () => Promise<unknown>>> = {
  async fill() {
    for (const user of ["batch", "shop"])
      await first.acl("SETUSER", user, "on", "nopass", "~*", "+@all");
    for (let from = 0; from < KEYS; from += BATCH)
      await Promise.all(
        numbers(from, BATCH).map((at) => client.set(`cust:${at}`, `customer ${at}`)),
      );
  },
  async queue() {
    const queue = new Queue("{mail}", { connection: client });
    const worker = new Worker("{mail}", async () => undefined, {
      connection: connect(),
      concurrency: 5,
    });
    const errors: unknown[] = [];
    worker.on("error", (error) => errors.push(error));
    worker.once("completed", () => process.stdout.write("the queue is busy\n"));
    const state = { isStopped: false };
    process.once("SIGINT", () => (state.isStopped = true));
    while (!state.isStopped) await queue.add("send", {}, { removeOnComplete: true });
    assert.deepEqual(errors, []);
  },
  async damage() {
    const keys = numbers(0, DAMAGED).map((at) => `cust:${at}`);
    const batch = connect("batch");
    // A script can use the keys of only one slot.
    await Promise.all(
      (isSharded ? keys.map((key) => [key]) : [keys]).map((some) =>
        batch.eval(SCRIPT, some.length, ...some),
      ),
    );
    const shop = connect("shop");
    for (const at of numbers(0, CHANGED_AGAIN)) await shop.set(`cust:${at}`, "later");
    await shop.set(`cust:${DAMAGED}`, "later");
  },
  async check() {
    const all = numbers(0, DAMAGED + 2);
    const wanted = all.map((at) =>
      at < CHANGED_AGAIN || at === DAMAGED ? "later" : `customer ${at}`,
    );
    assert.deepEqual(await Promise.all(all.map((at) => client.get(`cust:${at}`))), wanted);
  },
};

await steps[process.argv[2]]();
process.exit(0);
