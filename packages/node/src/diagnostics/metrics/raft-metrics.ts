/** Metrics of Raft: leadership, the log and its disk, members, state checks and leases. */
import type { Metric } from "prom-client";
import { counter, gauge, gaugeBy, gauges, counters } from "./metric.ts";
import { underWay } from "../../engine/membership/member.ts";
import type { ReplicaView, StandbyLag } from "../../cluster/replica/replica-view.ts";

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

export function raftMetrics(replica: RaftMetricsSource): Metric[] {
  const lags = (valueOf: (lag: StandbyLag) => number): [string, number][] =>
    replica
      .members()
      .flatMap(({ name, standbyLag }): [string, number][] =>
        standbyLag ? [[name, valueOf(standbyLag)]] : [],
      );
  return [
    gauge("ferrite_raft_term", "Current Raft term.", () => replica.term()),
    gaugeBy(
      "role",
      "ferrite_raft_role",
      "1 for this node's current Raft role, 0 for the other roles.",
      () => ROLES.map((role) => [role, role === replica.role()]),
    ),
    gauge(
      "ferrite_raft_has_leader",
      "1 if this node has a leader.",
      () => replica.leaderId() !== null,
    ),
    gauge(
      "ferrite_raft_accepts_writes",
      "1 if this node currently accepts writes.",
      () => replica.writeRefusal() === null,
    ),
    gauge(
      "ferrite_raft_leader_silence_seconds",
      "Time since the last contact with the leader; 0 on the leader, +Inf if there has been " +
        "none.",
      () => replica.leaderSilenceMs() / 1000,
    ),
    ...gauges("ferrite_raft", () => replica, {
      commitIndex: "Highest log index known to be committed.",
      appliedIndex: "Highest log index applied on this node.",
      lastIndex: "Last log index on this node.",
      firstIndex: "First log index that has not been compacted into a snapshot.",
      snapshotIndex: "Log index of the newest snapshot.",
    }),
    gauge(
      "ferrite_raft_apply_lag_entries",
      "Entries committed but not yet applied on this node.",
      () => Math.max(0, replica.commitIndex() - replica.appliedIndex()),
    ),
    gauge("ferrite_raft_log_bytes", "Size of the Raft log on disk.", () => replica.logBytes()),
    gauge("ferrite_raft_snapshot_in_progress", "1 while a snapshot is being written.", () =>
      replica.snapshotInProgress(),
    ),
    ...counters("ferrite_raft", () => replica, {
      snapshotBytesSent: ["snapshot_sent_bytes", "Bytes of snapshots sent to other nodes."],
      logBytesRead: [
        "log_read_bytes",
        "Bytes of log entries read from disk for lagging followers.",
      ],
    }),
    gauge(
      "ferrite_raft_members",
      "Members of the cluster, learners included.",
      () => replica.members().length,
    ),
    gauge(
      "ferrite_raft_feature_level",
      "The cluster's feature level, which all members support and which determines what may " +
        "be written to the log.",
      () => replica.membership.featureLevel(),
    ),
    gauge(
      "ferrite_raft_member_change_in_progress",
      "1 while a membership change is in progress.",
      () => underWay(replica.membership.change()) !== null,
    ),
    gaugeBy(
      "member",
      "ferrite_raft_member_connected",
      "1 if the connection to the member is up.",
      () => replica.members().map((member) => [member.name, Number(member.connected)]),
    ),
    gaugeBy(
      "member",
      "ferrite_raft_member_match_index",
      "Highest log index known to be replicated to the member. Reported only by the leader.",
      () =>
        replica
          .members()
          .flatMap(({ name, matchIndex }) => (matchIndex === null ? [] : [[name, matchIndex]])),
    ),
    gaugeBy(
      "member",
      "ferrite_raft_standby_lag_entries",
      "Committed log entries that the standby node has not acknowledged. Reported only by the leader.",
      () => lags(({ entries }) => entries),
    ),
    gaugeBy(
      "member",
      "ferrite_raft_standby_lag_seconds",
      "Time since the standby node last had all committed entries. Reported only by the leader.",
      () => lags(({ ms }) => ms / 1000),
    ),
    gauge(
      "ferrite_disk_stalled_seconds",
      "Duration of the current stall of the log's disk; 0 if it is not stalled.",
      () => (replica.disk().stalledMs ?? 0) / 1000,
    ),
    counter(
      "ferrite_disk_stalls_total",
      "Times the log's disk stalled.",
      () => replica.disk().stalls,
    ),
    gauge(
      "ferrite_damage_places",
      "Corrupt regions of the log and snapshots that were found at the last start or are not " +
        "yet repaired.",
      () => replica.disk().damages,
    ),
    gauge(
      "ferrite_damage_open",
      "1 while log entries lost to corruption are still missing. The node cannot be the " +
        "leader during that time.",
      () => replica.disk().missingUpTo !== null,
    ),
    gaugeBy(
      "state",
      "ferrite_state_check_members",
      "Members by result of the latest data comparison; unknown means no response or no " +
        "majority.",
      () => {
        const members = replica.checks.verdict?.members ?? [];
        return MEMBER_STATES.map((state) => [
          state,
          members.filter((member) => member.state === state).length,
        ]);
      },
    ),
    gauge(
      "ferrite_state_check_undecided",
      "1 if the members' data differed in the latest comparison and no version had a majority.",
      () => Number(replica.checks.verdict?.outcome === "undecided"),
    ),
    gauge(
      "ferrite_state_check_index",
      "Log index of the latest data comparison between members; 0 before the first.",
      () => replica.checks.verdict?.index ?? 0,
    ),
    gauge(
      "ferrite_raft_lease_holders",
      "On the leader, followers that hold a read lease.",
      () => replica.leases().holders.length,
    ),
    gaugeBy(
      "member",
      "ferrite_raft_lease_suspended",
      "On the leader, 1 for a member whose read lease is suspended because it kept delaying commits.",
      () => {
        const { suspended } = replica.leases();
        return replica.members().map(({ name }) => [name, Number(suspended.includes(name))]);
      },
    ),
    counter(
      "ferrite_raft_lease_suspensions_total",
      "Read leases that this node has suspended as the leader.",
      () => replica.leases().suspensionCount,
    ),
    gauge(
      "ferrite_clock_offset_seconds",
      "Cluster time, which determines key expiry, minus this node's clock.",
      () => replica.clockOffsetMs() / 1000,
    ),
  ];
}
