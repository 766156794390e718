/** What the consensus does: who leads, how far the log is, who is connected. */
import type { Registry } from "prom-client";
import { underWay } from "../../engine/membership/member-record.ts";
import type { ReplicaView } from "../../engine/commands/views/replica-view.ts";
import { followCounter, followGauge, followLabelledGauge } from "./running-counter.ts";

/** What these metrics read of the replica. */
export type RaftMetricsSource = Pick<
  ReplicaView,
  | "role"
  | "term"
  | "leaderId"
  | "commitIndex"
  | "appliedIndex"
  | "lastIndex"
  | "firstIndex"
  | "snapshotIndex"
  | "logBytes"
  | "members"
  | "snapshotInProgress"
  | "snapshotBytesSent"
  | "logBytesRead"
  | "leaderSilenceMs"
  | "writeRefusal"
  | "disk"
  | "checks"
  | "clockOffsetMs"
  | "leases"
> & { readonly membership: Pick<ReplicaView["membership"], "change" | "featureLevel"> };

const ROLES = ["follower", "preCandidate", "candidate", "leader", "learner"] as const;

const MEMBER_STATES = ["equal", "different", "unknown"] as const;

export function registerRaftMetrics(registry: Registry, replica: RaftMetricsSource): void {
  registerLeadership(registry, replica);
  registerLog(registry, replica);
  registerMembers(registry, replica);
  registerDisk(registry, replica);
  registerChecks(registry, replica);
  registerLeases(registry, replica);
  followGauge(
    registry,
    {
      name: "ferrite_clock_offset_seconds",
      help: "Cluster time, which determines key expiry, minus this node's clock.",
    },
    () => replica.clockOffsetMs() / 1000,
  );
}

function registerLeadership(registry: Registry, replica: RaftMetricsSource): void {
  followGauge(registry, { name: "ferrite_raft_term", help: "Current Raft term." }, () =>
    replica.term(),
  );
  followLabelledGauge(registry, {
    name: "ferrite_raft_role",
    help: "1 for this node's current Raft role, 0 for the other roles.",
    label: "role",
    read: () => {
      const current = replica.role();
      return ROLES.map((role) => [role, Number(role === current)] as const);
    },
  });
  followGauge(
    registry,
    { name: "ferrite_raft_has_leader", help: "1 if this node has a leader." },
    () => replica.leaderId() !== null,
  );
  followGauge(
    registry,
    {
      name: "ferrite_raft_accepts_writes",
      help: "1 if this node currently accepts writes.",
    },
    () => replica.writeRefusal() === null,
  );
  followGauge(
    registry,
    {
      name: "ferrite_raft_leader_silence_seconds",
      help:
        "Time since the last contact with the leader; 0 on the leader, +Inf if there has been " +
        "none.",
    },
    () => replica.leaderSilenceMs() / 1000,
  );
}

function registerLeases(registry: Registry, replica: RaftMetricsSource): void {
  followGauge(
    registry,
    {
      name: "ferrite_raft_lease_holders",
      help: "On the leader, followers that hold a read lease.",
    },
    () => replica.leases().holders.length,
  );
  followLabelledGauge(registry, {
    name: "ferrite_raft_lease_suspended",
    help: "On the leader, 1 for a member whose read lease is suspended because it kept delaying commits.",
    label: "member",
    read: () => {
      const { suspended } = replica.leases();
      return replica.members().map(({ name }) => [name, Number(suspended.includes(name))] as const);
    },
  });
  followCounter(
    registry,
    {
      name: "ferrite_raft_lease_suspensions_total",
      help: "Read leases that this node has suspended as the leader.",
    },
    () => replica.leases().suspensionCount,
  );
}

function registerLog(registry: Registry, replica: RaftMetricsSource): void {
  const indexes: readonly (readonly [string, string, () => number])[] = [
    ["commit", "Highest log index known to be committed.", () => replica.commitIndex()],
    ["applied", "Highest log index applied on this node.", () => replica.appliedIndex()],
    ["last", "Last log index on this node.", () => replica.lastIndex()],
    [
      "first",
      "First log index that has not been compacted into a snapshot.",
      () => replica.firstIndex(),
    ],
    ["snapshot", "Log index of the newest snapshot.", () => replica.snapshotIndex()],
  ];
  for (const [name, help, read] of indexes) {
    followGauge(registry, { name: `ferrite_raft_${name}_index`, help }, read);
  }
  followGauge(
    registry,
    {
      name: "ferrite_raft_apply_lag_entries",
      help: "Entries committed but not yet applied on this node.",
    },
    () => Math.max(0, replica.commitIndex() - replica.appliedIndex()),
  );
  followGauge(
    registry,
    { name: "ferrite_raft_log_bytes", help: "Size of the Raft log on disk." },
    () => replica.logBytes(),
  );
  followGauge(
    registry,
    { name: "ferrite_raft_snapshot_in_progress", help: "1 while a snapshot is being written." },
    () => replica.snapshotInProgress(),
  );
  followCounter(
    registry,
    {
      name: "ferrite_raft_snapshot_sent_bytes_total",
      help: "Bytes of snapshots sent to other nodes.",
    },
    () => replica.snapshotBytesSent(),
  );
  followCounter(
    registry,
    {
      name: "ferrite_raft_log_read_bytes_total",
      help: "Bytes of log entries read from disk for lagging followers.",
    },
    () => replica.logBytesRead(),
  );
}

/** R42, R50, R58 */
function registerDisk(registry: Registry, replica: RaftMetricsSource): void {
  followGauge(
    registry,
    {
      name: "ferrite_disk_stalled_seconds",
      help: "Duration of the current stall of the log's disk; 0 if it is not stalled.",
    },
    () => (replica.disk().stalledMs ?? 0) / 1000,
  );
  followCounter(
    registry,
    { name: "ferrite_disk_stalls_total", help: "Times the log's disk stalled." },
    () => replica.disk().stalls,
  );
  followGauge(
    registry,
    {
      name: "ferrite_damage_places",
      help:
        "Corrupt regions of the log and snapshots that were found at the last start or are not " +
        "yet repaired.",
    },
    () => replica.disk().damages,
  );
  followGauge(
    registry,
    {
      name: "ferrite_damage_open",
      help:
        "1 while log entries lost to corruption are still missing. The node cannot be the " +
        "leader during that time.",
    },
    () => replica.disk().missingUpTo !== null,
  );
}

/** R32 */
function registerChecks(registry: Registry, replica: RaftMetricsSource): void {
  followLabelledGauge(registry, {
    name: "ferrite_state_check_members",
    help:
      "Members by result of the latest data comparison; unknown means no response or no " +
      "majority.",
    label: "state",
    read: () => {
      const members = replica.checks.verdict?.members ?? [];
      return MEMBER_STATES.map(
        (state) => [state, members.filter((member) => member.state === state).length] as const,
      );
    },
  });
  followGauge(
    registry,
    {
      name: "ferrite_state_check_index",
      help: "Log index of the latest data comparison between members; 0 before the first.",
    },
    () => replica.checks.verdict?.index ?? 0,
  );
}

function registerMembers(registry: Registry, replica: RaftMetricsSource): void {
  followGauge(
    registry,
    { name: "ferrite_raft_members", help: "Members of the cluster, learners included." },
    () => replica.members().length,
  );
  followGauge(
    registry,
    {
      name: "ferrite_raft_feature_level",
      help:
        "The cluster's feature level, which all members support and which determines what may " +
        "be written to the log.",
    },
    () => replica.membership.featureLevel(),
  );
  followGauge(
    registry,
    {
      name: "ferrite_raft_member_change_in_progress",
      help: "1 while a membership change is in progress.",
    },
    () => underWay(replica.membership.change()) !== null,
  );
  followLabelledGauge(registry, {
    name: "ferrite_raft_member_connected",
    help: "1 if the connection to the member is up.",
    label: "member",
    read: () => replica.members().map((member) => [member.name, Number(member.connected)] as const),
  });
  followLabelledGauge(registry, {
    name: "ferrite_raft_member_match_index",
    help: "Highest log index known to be replicated to the member. Reported only by the leader.",
    label: "member",
    read: () =>
      replica
        .members()
        .filter((member) => member.matchIndex !== null)
        .map((member) => [member.name, member.matchIndex ?? 0] as const),
  });
}
