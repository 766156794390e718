/** ioredis and node-redis in Sentinel mode, with their default options. */
import { Redis } from "ioredis";
import { createSentinel } from "redis";
import { expect, it } from "vitest";
import { pause } from "../../e2e/harness/cluster.ts";
import { FAULTS, lostJobs, type Progress, type Workload } from "./failover.ts";

const JOB_INTERVAL_MS = 20;

function addresses(ports: readonly number[]): { host: string; port: number }[] {
  return ports.map((port) => ({ host: "127.0.0.1", port }));
}

async function submit(
  push: (job: string) => Promise<unknown>,
  progress: Progress,
  signal: AbortSignal,
): Promise<void> {
  for (let job = 0; !signal.aborted; job++) {
    try {
      await push(String(job));
      progress.acknowledged(String(job));
      progress.completed();
    } catch (error) {
      progress.failed(String(error));
    }
    await pause(JOB_INTERVAL_MS);
  }
}

const ioredis: Workload = (ports, progress) => {
  const client = new Redis({ name: "mymaster", sentinels: addresses(ports) });
  client.on("error", (error) => progress.failed(String(error)));
  const running = new AbortController();
  void submit((job) => client.rpush("ioredis", job), progress, running.signal);
  return () => {
    running.abort();
    client.disconnect();
  };
};

const nodeRedis: Workload = (ports, progress) => {
  const client = createSentinel({ name: "mymaster", sentinelRootNodes: addresses(ports) });
  client.on("error", (error) => progress.failed(String(error)));
  const running = new AbortController();
  const connected = client.connect();
  void submit(
    (job) => connected.then(() => client.rPush("node-redis", job)),
    progress,
    running.signal,
  );
  return async () => {
    running.abort();
    await client.destroy();
  };
};

it.each(FAULTS)(
  "ioredis and node-redis in Sentinel mode continue after a %s of the leader, and lose no acknowledged job",
  async (fault) => {
    expect(await lostJobs(fault, { ioredis, "node-redis": nodeRedis })).toEqual([]);
  },
);
