/** Runs a cluster for a while with a delay in each read of a tiering segment file (slow-reads.c). */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { TestCluster } from "../../e2e/harness/cluster.ts";
import { versionOf } from "../peers/programs.ts";

export class SlowDisk {
  /** The additional environment for nodes that start from now on. */
  environment: Readonly<Record<string, string>> = {};

  /** Restarts all nodes before and after `work`, so that the preloaded delay library affects no other measurement. */
  async during(cluster: TestCluster, delayMs: number, work: () => Promise<void>): Promise<void> {
    if (versionOf("gcc") === null) return console.log("skipped: the slow disk, which needs gcc.");
    const library = join(cluster.directory, "slow-reads.so");
    const source = join(import.meta.dirname, "slow-reads.c");
    const delay = `-DDELAY_MICROSECONDS=${Math.round(delayMs * 1000)}`;
    execFileSync("gcc", ["-O2", "-shared", "-fPIC", delay, "-o", library, source]);
    await this.#restart(cluster, { LD_PRELOAD: library });
    await work();
    await this.#restart(cluster, {});
  }

  async #restart(cluster: TestCluster, environment: SlowDisk["environment"]): Promise<void> {
    this.environment = environment;
    await cluster.endAll();
    for (const { index } of cluster.nodes) cluster.spawn(index);
    await Promise.all(cluster.nodes.map(({ index }) => cluster.ready(index)));
    await cluster.caughtUp();
  }
}
