/**
 * The three-node cluster for the library tests, in which each program uses its own node. LIBRARY_PORT selects a
 * redis-server instead, to validate the tests themselves, and then no leader is killed.
 */
import { afterAll, beforeAll } from "vitest";
import { TestCluster } from "../../e2e/harness/cluster.ts";

export interface Servers {
  /** The port of a node. The index wraps around. */
  port(node: number): number;
  /** The port of a node for cluster clients. */
  clusterPort(node: number): number;
  /** Kills the leader and restarts it after a while. */
  loseLeader(): Promise<void>;
}

const redisPort = Number(process.env["LIBRARY_PORT"] ?? 0);
const NODES = 3;
/** How long the killed leader stays down. */
const DOWN_MS = 1500;

/** Starts the servers once for the test file. */
export function useServers(): Servers {
  let cluster: TestCluster | null = null;
  beforeAll(async () => {
    if (redisPort === 0) cluster = await TestCluster.start({ hasClusterPorts: true });
    await cluster?.newestLevel();
  });
  afterAll(async () => {
    await cluster?.close();
  });
  return {
    port: (node) => cluster?.nodes[node % NODES].port ?? redisPort,
    clusterPort: (node) => cluster?.clusterPorts[node % NODES] ?? redisPort,
    loseLeader: async () => {
      if (cluster === null) return;
      const leader = await cluster.leader();
      await cluster.end(leader, "SIGKILL");
      await new Promise((resolve) => setTimeout(resolve, DOWN_MS));
      cluster.spawn(leader);
      await cluster.ready(leader);
    },
  };
}
