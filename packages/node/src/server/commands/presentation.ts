/**
 * How a node presents itself to a client. Every node of an unsharded cluster serves all reads and writes, so it is a
 * standalone master. Only shards and Sentinel ports, which make clients expect replicas, turn followers into replicas.
 * CLUSTER also describes an unsharded cluster, so that a client in cluster mode can fail over.
 *
 * The exceptions for libraries are here and in `isCountedLocally`. They are recognized by the names that they send when they connect.
 */
import type { EdgeContext } from "./edge-command.ts";

/**
 * These have no option for cluster mode. They send CLUSTER to every server, and after any reply but an error they
 * reject databases and requests with keys of several slots. valkey-go, a fork of rueidis, calls itself `valkey`.
 */
const PROBES_FOR_CLUSTER = /^(?:rueidis|valkey$|SE\.Redis|NRedisStack)/;
/** These send no writes to a replica, even if it is the only server that they know. */
const NEEDS_MASTER = /^(?:Glide|SE\.Redis|NRedisStack)/;

type Parties = Pick<EdgeContext, "server" | "client">;

/** `standalone` is a master without replicas. */
export type PresentedRole = "standalone" | "master" | "replica";

/** The role for ROLE, INFO replication, HELLO and REPLICAOF. */
export function presentedRole({ server, client }: Parties): PresentedRole {
  const expectsReplicas =
    server.shards.isSharded || (server.hasSentinelPort && !NEEDS_MASTER.test(client.libraryName));
  if (!expectsReplicas) return "standalone";
  return server.replica.role() === "leader" ? "master" : "replica";
}

/** Wraps a CLUSTER subcommand that describes the topology, so that a probe gets the error of a standalone Redis. */
export function unlessProbing(run: (context: EdgeContext) => void): (context: EdgeContext) => void {
  return (context) => {
    const { server, client, reply } = context;
    if (server.shards.isSharded || !PROBES_FOR_CLUSTER.test(client.libraryName)) run(context);
    else reply.error("ERR This instance has cluster support disabled");
  };
}
