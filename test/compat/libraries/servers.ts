/**
 * Where the libraries connect: to a cluster of three, each program to a node of its own. LIBRARY_PORT names a redis-server
 * instead, which shows that a test is right in itself; nothing dies there.
 */
import { afterAll, beforeAll } from "vitest";
import { TestCluster } from "../../e2e/harness/cluster.ts";

export interface Servers {
  /** Of one of the three nodes, counted on. */
  port(node: number): number;
  /** Ends the leader without warning, and starts it again after a while. */
  loseLeader(): Promise<void>;
}

const redisPort = Number(process.env["LIBRARY_PORT"] ?? 0);
const NODES = 3;
/** So long the others are two. */
const AWAY_MS = 1500;

/** For all tests of the file. */
export function useServers(): Servers {
  let cluster: TestCluster | null = null;
  beforeAll(async () => {
    if (redisPort === 0) cluster = await TestCluster.start();
    await cluster?.newestLevel();
  });
  afterAll(async () => {
    await cluster?.close();
  });
  return {
    port: (node) => cluster?.nodes[node % NODES].port ?? redisPort,
    loseLeader: async () => {
      if (cluster === null) return;
      const leader = await cluster.leader();
      await cluster.end(leader, "SIGKILL");
      await new Promise((resolve) => setTimeout(resolve, AWAY_MS));
      cluster.spawn(leader);
      await cluster.ready(leader);
    },
  };
}
