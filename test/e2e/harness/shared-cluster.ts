/**
 * One three-node cluster with the default settings for all test files of a process that inject no fault. A file acquires
 * it in `beforeAll` and releases it in `afterAll`.
 */
import { rmSync } from "node:fs";
import { constants } from "node:os";
import { TestCluster } from "./cluster.ts";

const RESET = [
  "CLIENT KILL TYPE normal",
  "CLIENT KILL TYPE pubsub",
  "FLUSHALL",
  "SCRIPT FLUSH",
  "FUNCTION FLUSH",
];

let shared: { readonly cluster: TestCluster; readonly configuration: string } | null = null;

// Vitest ends a test process with SIGTERM, which would skip the handlers that remove the nodes and their files.
process.once("SIGTERM", () => process.exit(128 + constants.signals.SIGTERM));
process.once("exit", () => {
  if (shared !== null) rmSync(shared.cluster.directory, { recursive: true, force: true });
});

/** Returns a cluster without data, scripts or clients. */
export async function acquireSharedCluster(): Promise<TestCluster> {
  if (shared === null) {
    const cluster = await TestCluster.start();
    await cluster.newestLevel();
    shared = { cluster, configuration: await configurationOf(cluster) };
  }
  return shared.cluster;
}

/** Empties the cluster for the next file. A cluster whose settings or users have changed is closed instead. */
export async function releaseSharedCluster(): Promise<void> {
  if (shared === null) return;
  const { cluster, configuration } = shared;
  const reusable = shared;
  shared = null;
  const isUnchanged = await configurationOf(cluster).then(
    (current) => current === configuration,
    () => false,
  );
  if (!isUnchanged || cluster.defect() !== undefined) return await cluster.close();
  for (const line of RESET) await cluster.call(0, ...line.split(" "));
  for (const { index } of cluster.nodes) await cluster.call(index, "CONFIG", "RESETSTAT");
  await cluster.caughtUp();
  shared = reusable;
}

async function configurationOf(cluster: TestCluster): Promise<string> {
  const settings = cluster.nodes.map(({ index }) => cluster.call(index, "CONFIG", "GET", "*"));
  return JSON.stringify(await Promise.all([cluster.call(0, "ACL", "LIST"), ...settings]));
}
