/** Measures the CPU usage and wake-ups of three idle nodes. */
import { pause, TestCluster } from "../../e2e/harness/cluster.ts";
import { costOf } from "./processor-time.ts";

export interface IdleOptions {
  /** Excludes the first minute's JIT compilation, which is not a cost of being idle. */
  readonly settleSeconds: number;
  readonly seconds: number;
  readonly settings: Readonly<Record<string, string>>;
}

export interface IdleNode {
  readonly name: string;
  readonly leads: boolean;
  readonly corePercent: number;
  readonly wakesPerSecond: number;
}

export async function measureIdleNodes(options: IdleOptions): Promise<readonly IdleNode[]> {
  const cluster = await TestCluster.start({ settings: options.settings });
  try {
    const leader = await cluster.leader();
    await pause(options.settleSeconds * 1000);
    const startedMs = performance.now();
    const before = cluster.nodes.map(({ index }) => costOf(cluster.pid(index)));
    await pause(options.seconds * 1000);
    const after = cluster.nodes.map(({ index }) => costOf(cluster.pid(index)));
    const elapsedMs = performance.now() - startedMs;
    return cluster.nodes.map(({ name, index }) => ({
      name,
      leads: index === leader,
      corePercent: (100 * (after[index].processorMs - before[index].processorMs)) / elapsedMs,
      wakesPerSecond: (1000 * (after[index].wakes - before[index].wakes)) / elapsedMs,
    }));
  } finally {
    await cluster.close();
  }
}
