/**
 * How a node presents itself to a client, which depends only on the client's port. Every node of an unsharded cluster serves all reads
 * and writes, so it is a standalone master, and a Redis Cluster of one shard on its cluster ports. With shards, every data port
 * is a cluster port. Only those ports and Sentinel ports, which make clients expect replicas, turn followers into replicas.
 */
import type { MemberView } from "../../cluster/replica/replica-view.ts";
import { splitAddress } from "../../engine/commands/arguments/host-and-port.ts";
import { announcedMembers } from "../../engine/membership/regions.ts";
import type { EdgeContext } from "./edge-command.ts";

export type Parties = Pick<EdgeContext, "server" | "client">;

/** `standalone` is a master without replicas. */
export type PresentedRole = "standalone" | "master" | "replica";

/** Returns the port if the client has connected to `cluster-client-port` or `cluster-client-tls-port`, and null otherwise. */
export function clusterPortOf({ server, client }: Parties): number | null {
  const { plain, tls } = server.clusterPortsOf();
  const { port } = splitAddress(client.localAddress);
  return port === plain || port === tls ? port : null;
}

export function presentsCluster(parties: Parties): boolean {
  const { shards, announcesClusterMode } = parties.server;
  return shards.isSharded || announcesClusterMode || clusterPortOf(parties) !== null;
}

/** The mode for INFO and HELLO. */
export function presentedMode(parties: Parties): "sentinel" | "cluster" | "standalone" {
  if (parties.client.sentinel !== null) return "sentinel";
  return presentsCluster(parties) ? "cluster" : "standalone";
}

/** Whether the client is sent to other cluster ports. Shards know only each other's data ports, which serve cluster clients too. */
export function announcesClusterPorts(parties: Parties): boolean {
  return !parties.server.shards.isSharded && clusterPortOf(parties) !== null;
}

/** The members of this node's shard, each with the `clientAddress` that the client is given. `isLeader` marks the master. */
export function presentedMembers(parties: Parties): readonly MemberView[] {
  const { server, client } = parties;
  const members = announcedMembers(server.replica.members());
  if (!announcesClusterPorts(parties)) return members;
  const listed = members.flatMap((member) => {
    const clientAddress = clusterAddress(parties, member, client.tls === null ? "plain" : "tls");
    return clientAddress === null ? [] : [{ ...member, clientAddress }];
  });
  const isLeaderListed = listed.some(({ isLeader }) => isLeader);
  if (isLeaderListed || !members.some(({ isLeader }) => isLeader)) return listed;
  // The leader has no such port. Every member accepts writes, so another one stands in as the master.
  const master = listed.find(({ connected }) => connected);
  return listed.map((member) => ({ ...member, isLeader: member === master }));
}

/** Null if the member has not announced such a port. */
export function clusterAddress(
  { server }: Parties,
  member: MemberView,
  kind: "plain" | "tls",
): string | null {
  const port = server.clusterPortsOf(member)[kind];
  return port === null ? null : member.clientAddress.replace(/:\d{1,5}$/, `:${port}`);
}

/** The role for ROLE, INFO replication, HELLO and REPLICAOF. */
export function presentedRole(parties: Parties): PresentedRole {
  const { hasSentinelPort, replica } = parties.server;
  if (!hasSentinelPort && !presentsCluster(parties)) return "standalone";
  const isMaster = announcesClusterPorts(parties)
    ? presentedMembers(parties).some(({ isSelf, isLeader }) => isSelf && isLeader)
    : replica.role() === "leader";
  return isMaster ? "master" : "replica";
}
