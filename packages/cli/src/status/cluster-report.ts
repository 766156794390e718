/** Combines the members' reports into the status and health of each shard and of the cluster, without I/O. */
import {
  certificateProblem,
  certificateWarnings,
  type CertificateReport,
  type Group,
  type MemberReport,
  type NodeReport,
} from "./node-report.ts";
import { leaderOf, shardChecks } from "./shard-checks.ts";
import { countSlots, type SlotRanges } from "@ferrite/node/slots";
import { movingSlots, type ShardList } from "../connection/shard-discovery.ts";

export interface ShardLine {
  readonly id: number;
  readonly clusterId: string | null;
  readonly state: "healthy" | "not healthy" | "invited";
  readonly leader: string | null;
  readonly slots: SlotRanges;
  readonly slotCount: number;
  /** The number of keys on its leader, including keys in transit; null without a leader. */
  readonly keys: number | null;
  readonly dataBytes: number | null;
  /** The names of its members. */
  readonly members: readonly string[];
}

/** Its `members`, `problems` and `warnings` cover all shards. `clusterId`, `leader` and `term` are those of the asked node's shard. */
export interface StatusReport extends ClusterReport {
  readonly sharding?: {
    readonly shards: readonly ShardLine[];
    /** Slot counts of the running plan; both are 0 if there is none. */
    readonly plannedSlots: number;
    readonly movedSlots: number;
  };
}

/** One Raft group, and the reports of its members that responded. */
export interface GroupAnswer {
  readonly report: ClusterReport;
  readonly responses: readonly NodeReport[];
}

/** @param groups by shard ID; it has the shard of the node that sent the list */
export function shardedReport(
  list: ShardList,
  groups: ReadonlyMap<number, GroupAnswer>,
): StatusReport {
  const checks = shardChecks(list, new Map([...groups].map(([id, each]) => [id, each.responses])));
  const sorted = [...groups].toSorted(([one], [other]) => one - other);
  const collect = (state: "error" | "warning", field: "problems" | "warnings"): string[] => [
    ...checks.filter((check) => check.state === state).map(({ symptom }) => symptom),
    ...sorted.flatMap(([id, { report }]) => report[field].map((text) => `shard ${id}: ${text}`)),
  ];
  const problems = collect("error", "problems");
  const plannedSlots = list.moves.length === 0 ? 0 : list.plannedSlots;
  const shards = list.shards.map(({ id, clusterId, slots }): ShardLine => {
    const group = groups.get(id);
    const leader = leaderOf(group?.responses);
    return {
      id,
      clusterId,
      state: clusterId === null ? "invited" : group?.report.healthy ? "healthy" : "not healthy",
      leader: leader?.nodeName ?? null,
      slots,
      slotCount: countSlots(slots),
      keys: leader?.keys ?? null,
      dataBytes: leader?.dataBytes ?? null,
      members: group?.report.members.map(({ name }) => name) ?? [],
    };
  });
  return {
    ...groups.get(list.shardId)!.report,
    healthy: problems.length === 0,
    members: sorted.flatMap(([, { report }]) => report.members),
    problems,
    warnings: collect("warning", "warnings"),
    sharding: { shards, plannedSlots, movedSlots: plannedSlots - movingSlots(list.moves) },
  };
}

/** A member's report, or the reason why there is none. */
export type MemberAnswer =
  | { readonly kind: "report"; readonly report: NodeReport }
  | { readonly kind: "silent"; readonly reason: string };

export interface MemberLine {
  readonly name: string;
  readonly id: string;
  readonly role: string;
  readonly clientAddress: string;
  readonly reachable: boolean;
  readonly term: number | null;
  readonly appliedIndex: number | null;
  /** The number of entries behind the highest commit index that any member reported. */
  readonly lagEntries: number | null;
  /** Absent if it is unknown or not set. */
  readonly region?: string;
  /** For a standby node, the time since it had all committed entries. Null if no leader has reported it. */
  readonly standbyLagSeconds?: number | null;
  readonly certificates: readonly CertificateReport[];
  /** The state of encryption at rest, or null if the node does not report it. */
  readonly atRest: string | null;
  /** Why the member is unhealthy, or null. */
  readonly problem: string | null;
  /** Conditions that will become problems if they are ignored. */
  readonly warnings: readonly string[];
}

export interface ClusterReport {
  readonly healthy: boolean;
  readonly clusterId: string;
  readonly leader: string | null;
  readonly term: number;
  readonly members: readonly MemberLine[];
  /** Empty if the cluster is healthy. */
  readonly problems: readonly string[];
  /** Warnings do not make the cluster unhealthy. */
  readonly warnings: readonly string[];
}

/** A status is a single sample, so a smaller lag may be momentary and is no problem. */
export const LAG_ENTRIES_MAX = 10_000;

/** `seen` is the report of the node that was contacted first. Its member list is authoritative. */
export function clusterReport(
  seen: Group,
  answers: ReadonlyMap<string, MemberAnswer>,
): ClusterReport {
  const reports = [...answers.values()].flatMap((answer) =>
    answer.kind === "report" ? [answer.report] : [],
  );
  const ownReports = reports.filter((report) => report.clusterId === seen.clusterId);
  const furthest = Math.max(seen.commitIndex, ...ownReports.map((report) => report.commitIndex));
  const leader = leaderOf(ownReports);
  const members = seen.members.map((member) =>
    withRegion(
      memberLine(member, answers.get(member.id), { clusterId: seen.clusterId, furthest }),
      leader?.members.find(({ id }) => id === member.id) ?? member,
    ),
  );
  const problems = [
    ...(leader === null ? ["no leader: writes are rejected"] : []),
    ...members.flatMap((member) =>
      member.problem === null ? [] : [`${member.name}: ${member.problem}`],
    ),
  ];
  return {
    healthy: problems.length === 0,
    clusterId: seen.clusterId,
    leader: leader?.nodeName ?? null,
    term: Math.max(seen.term, ...ownReports.map((report) => report.term)),
    members,
    problems,
    warnings: [
      ...members.flatMap(({ name, warnings }) => warnings.map((text) => `${name}: ${text}`)),
      ...silenceWarnings(members, ownReports),
      ...atRestWarnings(members),
    ],
  };
}

/** Warns of a member that replies here but not to its peers. It stalls at times, or a link between them is down. */
function silenceWarnings(members: readonly MemberLine[], reports: readonly NodeReport[]): string[] {
  return members.flatMap(({ id, name, reachable }) => {
    const missing = reports.filter((report) => {
      const health = report.members.find((member) => member.id === id)?.health;
      return health === "suspected" || health === "failed";
    });
    if (!reachable || missing.length === 0) return [];
    return [`${name}: does not respond to ${missing.map(({ nodeName }) => nodeName).join(", ")}`];
  });
}

/** One unencrypted member defeats the encryption of all others. */
function atRestWarnings(members: readonly MemberLine[]): string[] {
  const plain = members.filter((member) => member.atRest === "plain");
  const others = members.some((member) => member.atRest !== null && member.atRest !== "plain");
  if (!others) return [];
  return plain.map(({ name }) => `${name}: stores its data unencrypted, unlike other nodes`);
}

function memberLine(
  member: MemberReport,
  answer: MemberAnswer | undefined,
  cluster: { readonly clusterId: string; readonly furthest: number },
): MemberLine {
  const base = { name: member.name, id: member.id, clientAddress: member.clientAddress };
  const silent = {
    role: member.learner ? "learner" : "?",
    reachable: false,
    term: null,
    appliedIndex: null,
    lagEntries: null,
    certificates: [],
    atRest: null,
    warnings: [],
  };
  if (answer === undefined || answer.kind === "silent") {
    const reason = answer?.reason ?? "was not queried";
    return { ...base, ...silent, problem: [reason, ...peerObservations(member)].join("; ") };
  }
  const { report } = answer;
  if (report.clusterId !== cluster.clusterId || report.nodeId !== member.id) {
    return { ...base, ...silent, problem: "a different node responds at its address" };
  }
  const lagEntries = Math.max(0, cluster.furthest - report.appliedIndex);
  return {
    ...base,
    role: report.role,
    reachable: true,
    term: report.term,
    appliedIndex: report.appliedIndex,
    lagEntries,
    certificates: report.certificates,
    atRest: report.atRest,
    problem: problemOf(report, lagEntries),
    warnings: [
      ...certificateWarnings(report.certificates),
      ...(report.gossipProblem === null ? [] : [`gossip is not running: ${report.gossipProblem}`]),
    ],
  };
}

/** The leader knows a standby's lag even if the standby does not reply here. */
function withRegion(line: MemberLine, { region, isStandby, standbyLag }: MemberReport): MemberLine {
  return {
    ...line,
    ...(region === null ? {} : { region }),
    ...(isStandby && {
      lagEntries: standbyLag?.entries ?? line.lagEntries,
      standbyLagSeconds: standbyLag && standbyLag.ms / 1000,
    }),
  };
}

/** What the other members know about a member that does not reply here. */
function peerObservations({ hasLeft, suspectedBy }: MemberReport): readonly string[] {
  if (hasLeft) return ["it announced that it is shutting down"];
  return suspectedBy.length === 0 ? [] : [`does not respond to ${suspectedBy.join(", ")} either`];
}

function problemOf(report: NodeReport, lagEntries: number): string | null {
  if (report.leaderId === null) return "has no leader";
  if (report.shardProblem !== null) return report.shardProblem;
  if (report.writeRefusal !== null) return `rejects writes: ${report.writeRefusal}`;
  if (lagEntries > LAG_ENTRIES_MAX) return `${lagEntries} entries behind`;
  return certificateProblem(report.certificates);
}
