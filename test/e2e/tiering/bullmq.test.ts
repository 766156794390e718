/** Runs BullMQ on jobs that tiering has moved to disk. Its scripts do not declare the keys of the jobs that they access. */
import { Queue, Worker } from "bullmq";
import { expect, it, onTestFinished } from "vitest";
import { until } from "../harness/cluster.ts";
import {
  blockingReads,
  expectEqualStates,
  onDisk,
  range,
  startTiered,
  tieringInfo,
  valueOf,
} from "./tiered-data.ts";

const JOBS = 60;

it("BullMQ processes all jobs that are on disk, no disk read blocks the event loop, and commandstats counts each HINCRBY of its scripts once", async () => {
  const cluster = await startTiered({ maxmemory: "256mb", "debug-spill-bytes": "256" });
  const node = ((await cluster.leader()) + 1) % 3;
  const connection = {
    host: "127.0.0.1",
    port: cluster.nodes[node].port,
    maxRetriesPerRequest: null,
  };
  const queue = new Queue("mail", { connection });
  const done = new Map<number, string>();
  const worker = new Worker<{ id: number; body: string }>(
    "mail",
    ({ data }) => Promise.resolve(void done.set(data.id, data.body)),
    { connection, concurrency: 8, autorun: false },
  );
  onTestFinished(async () => {
    await Promise.all([worker.close(), queue.close()]);
    await cluster.close();
  });
  await queue.addBulk(
    range(0, JOBS).map((id) => ({ name: "send", data: { id, body: valueOf(id) } })),
  );
  await onDisk(cluster);
  expect(await tieringInfo(cluster, node, "cold_bytes")).toBeGreaterThan(JOBS * 4096);
  void worker.run();
  await until("all jobs are completed", async () => (await queue.getCompletedCount()) === JOBS);
  expect(range(0, JOBS).filter((id) => done.get(id) !== valueOf(id))).toEqual([]);
  expect(await blockingReads(cluster)).toBe(0);
  expect(await tieringInfo(cluster, node, "cache_misses")).toBeGreaterThanOrEqual(JOBS);
  expect(await tieringInfo(cluster, node, "hit_rate")).toBeLessThan(1);
  // BullMQ calls HINCRBY twice per job: once when it activates the job, and once when it completes the job.
  expect((await cluster.info(node, "commandstats")).get("cmdstat_hincrby")).toMatch(
    `calls=${2 * JOBS},`,
  );
  await expectEqualStates(cluster);
});
