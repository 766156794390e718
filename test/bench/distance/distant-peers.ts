/** Three Ferrite nodes and three Redis servers with added latency between them. Clients connect without added latency. */
import { TestCluster } from "../../e2e/harness/cluster.ts";
import type { Peer } from "../peers/peer.ts";
import { startReplicatedRedis } from "../peers/redis.ts";
import { DelayProxy, type Delay } from "./delay-proxy.ts";

export type DistantPeer = Pick<Peer, "ports" | "stop">;

export async function startDistantFerrite(delay: Delay): Promise<DistantPeer> {
  const proxies: DelayProxy[] = [];
  const cluster = await TestCluster.start({
    peerAddress: async ({ peerPort }) => {
      const proxy = await DelayProxy.before(peerPort, delay);
      proxies.push(proxy);
      return `127.0.0.1:${proxy.port}`;
    },
  });
  const leader = await cluster.leader();
  const ports = cluster.nodes.map(({ port }) => port);
  return {
    ports: [...ports.slice(leader), ...ports.slice(0, leader)],
    stop: async () => {
      await cluster.close();
      await Promise.all(proxies.map((proxy) => proxy.close()));
    },
  };
}

export async function startDistantRedis(folder: string, delay: Delay): Promise<DistantPeer> {
  const proxies: DelayProxy[] = [];
  const redis = await startReplicatedRedis(folder, async (masterPort) => {
    proxies.push(await DelayProxy.before(masterPort, delay));
    return proxies[0].port;
  });
  return {
    ports: redis.ports,
    stop: async () => {
      await redis.stop();
      await Promise.all(proxies.map((proxy) => proxy.close()));
    },
  };
}
