/**
 * INFO replication. While Redis replicas follow the cluster, the offsets are those of their stream. Otherwise they are log positions,
 * which tools only subtract.
 */
import { presentedMembers, presentedRole, type Parties } from "../../presentation.ts";
import type { MemberView, ReplicaView } from "../../../../cluster/replica/replica-view.ts";
import { splitAddress } from "../../../../engine/commands/arguments/host-and-port.ts";
import { toolNodeId } from "../../cluster/topology.ts";
import type { InfoLine } from "./printed-section.ts";

export function replicationLines(parties: Parties): readonly InfoLine[] {
  const { replica } = parties.server;
  const role = presentedRole(parties);
  const members = role === "standalone" ? [] : presentedMembers(parties);
  const { stream, backlogBytes, backlogBytesMax, replicas, skipped } = replica.source.facts();
  const last = stream?.offset ?? replica.lastIndex();
  const first = stream === null ? replica.firstIndex() : last - backlogBytes + 1;
  const offsetOf = (index: number): number => Math.max(0, last - replica.lastIndex() + index);
  const others = members.filter(
    (member) => role !== "replica" && !member.isSelf && member.connected,
  );
  const followers = others.map(({ clientAddress, matchIndex }) => ({
    ...splitAddress(clientAddress),
    state: "online",
    offset: offsetOf(matchIndex ?? 0),
    silentMs: 0,
  }));
  return [
    ...(role === "replica"
      ? replicaLines(replica, members, offsetOf)
      : [["role", "master"] as const]),
    ["connected_slaves", followers.length + replicas.length],
    ...[...followers, ...replicas].map(
      ({ host, port, state, offset, silentMs }, number): InfoLine => [
        `slave${number}`,
        `ip=${host},port=${port},state=${state},offset=${offset},lag=${Math.floor(silentMs / 1000)}`,
      ],
    ),
    [
      "master_failover_state",
      replica.leadership.isHandingOver() ? "failover-in-progress" : "no-failover",
    ],
    ["master_replid", stream?.id ?? toolNodeId(replica.clusterId)],
    ["master_replid2", "0".repeat(40)],
    ["master_repl_offset", last],
    ["second_repl_offset", -1],
    ["repl_backlog_active", 1],
    ["repl_backlog_size", stream === null ? replica.logBytes() : backlogBytesMax],
    ["repl_backlog_first_byte_offset", first],
    ["repl_backlog_histlen", Math.max(0, last - first + 1)],
    ...(stream === null ? [] : [["repl_skipped_values", skipped] as const]),
  ];
}

function replicaLines(
  replica: ReplicaView,
  members: readonly MemberView[],
  offsetOf: (index: number) => number,
): readonly InfoLine[] {
  const leader = members.find((member) => member.isLeader);
  const { host, port } = splitAddress(leader?.clientAddress ?? "");
  const silenceMs = replica.leaderSilenceMs();
  const silenceSeconds = Number.isFinite(silenceMs) ? Math.floor(silenceMs / 1000) : -1;
  const isUp = leader !== undefined && replica.leaderId() !== null;
  return [
    ["role", "slave"],
    ["master_host", host],
    ["master_port", port],
    ["master_link_status", isUp ? "up" : "down"],
    ["master_last_io_seconds_ago", isUp ? silenceSeconds : -1],
    ["master_sync_in_progress", 0],
    ["slave_read_repl_offset", offsetOf(replica.lastIndex())],
    ["slave_repl_offset", offsetOf(replica.appliedIndex())],
    ...(isUp ? [] : [["master_link_down_since_seconds", silenceSeconds] as const]),
    ["slave_priority", 100],
    // Every node accepts writes.
    ["slave_read_only", 0],
    ["replica_announced", 1],
  ];
}
