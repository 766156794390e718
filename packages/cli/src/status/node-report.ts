/** Reads FERRITE.STATUS, defensively because the node may run another version, and reaches the members that it lists. */
import type { ListedShard } from "../connection/shard-discovery.ts";
import { decodeMembership } from "./member-report.ts";
import { CliError, expected } from "../errors.ts";
import {
  resolveFlags,
  memberFlags,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { withSession } from "../connection/operator-login.ts";
import type { World } from "../world.ts";
import { mapDecoder, type Decoded } from "../connection/resp-value.ts";

export interface Member {
  readonly name: string;
  readonly id: string;
  /** According to the node that was contacted first. */
  readonly clusterId: string;
  readonly isLearner: boolean;
  readonly isStandby?: boolean;
  /** The client address that the member announces. */
  readonly announced: string;
  readonly flags: ConnectionFlags;
}

/** The members that the first node knows. That node keeps the given address, and the others get their announced ones. */
export async function findMembers(world: World, flags: ConnectionFlags): Promise<Member[]> {
  return membersOf(await withSession(world, flags, readStatus), flags);
}

/** @param flags the flags with which the reporting node was reached */
export function membersOf(seen: NodeReport, flags: ConnectionFlags): Member[] {
  const first = resolveFlags(flags);
  return seen.members.map((member) => ({
    name: member.name,
    id: member.id,
    clusterId: seen.clusterId,
    isLearner: member.learner,
    isStandby: member.isStandby,
    announced: member.clientAddress,
    flags:
      member.id === seen.nodeId
        ? first
        : memberFlags(member, { ...first, announced: ownAddress(seen) }),
  }));
}

/** @throws CliError */
export async function readStatus(session: NodeSession): Promise<NodeReport> {
  const report = decodeStatus(await session.askOne("FERRITE.STATUS"));
  if (report !== null) return report;
  throw new CliError(
    "unreachable",
    `${session.where}: this is not a Ferrite node of a compatible version`,
  );
}

/** `silent` names the members that could not be queried, each with the reason. The results are then incomplete. */
export async function askMembers<T>(
  world: World,
  members: readonly Member[],
  work: (session: NodeSession) => Promise<T>,
): Promise<{ results: { member: Member; result: T }[]; silent: string[] }> {
  const results: { member: Member; result: T }[] = [];
  const silent: string[] = [];
  await Promise.all(
    members.map(async (member) => {
      const result = await withSession(world, member.flags, work).catch(expected);
      if (result instanceof CliError) silent.push(`${member.name}: ${result.message}`);
      else results.push({ member, result });
    }),
  );
  return { results, silent: silent.toSorted() };
}

export type CertificateReport = Decoded<typeof decodeCertificate>;

const DAY_MS = 24 * 60 * 60 * 1000;

/** `ferrite status` warns when fewer days are left. */
export const WARNING_DAYS = 30;

const decodeCertificate = mapDecoder((fields) => {
  const use = fields.text("use");
  if (use === null) return null;
  const daysLeft = fields.number("days_left");
  return {
    /** clients, peers or syslog. */
    use,
    subject: fields.text("subject") ?? "",
    serial: fields.text("serial") ?? "",
    daysLeft,
    /** Decided by the node, which knows the certificate's total lifetime. */
    endsSoon: (fields.number("ends_soon") ?? Number(isSoon(daysLeft))) === 1,
    /** Unix ms. */
    validUntilMs: fields.number("valid_until_ms"),
    authorityValidUntilMs: fields.number("authority_valid_until_ms"),
    listNextUpdateMs: fields.number("revocation_list_next_update_ms"),
    /** Why the node rejected the current files, or null if it uses them. */
    refused: fields.text("refused"),
    warnings: fields.texts("warnings"),
  };
});

/** The certificate problem that makes the node unhealthy, or null. */
export function certificateProblem(certificates: readonly CertificateReport[]): string | null {
  const ended = certificates.find(({ daysLeft }) => daysLeft !== null && daysLeft < 0);
  if (ended !== undefined) return `its certificate for ${ended.use} has expired`;
  const refused = certificates.find((certificate) => certificate.refused !== null);
  if (refused === undefined) return null;
  return `new files for ${refused.use} are not used: ${refused.refused ?? ""}`;
}

export function certificateWarnings(certificates: readonly CertificateReport[]): string[] {
  return certificates.flatMap((certificate) => {
    const { use, subject, daysLeft, endsSoon } = certificate;
    const authorityLeft = authorityDaysLeft(certificate);
    return [
      ...(endsSoon ? leftText(`its certificate for ${use} (${subject})`, daysLeft) : []),
      ...(isSoon(authorityLeft) ? leftText(`its CA for ${use}`, authorityLeft) : []),
      ...certificate.warnings.map((warning) => `${use}: ${warning}`),
    ];
  });
}

/** An expired certificate gets no warning, because it is reported as a problem. */
function leftText(what: string, daysLeft: number | null): string[] {
  if (daysLeft === null || daysLeft < 0) return [];
  return [`${what} has ${daysLeft === 1 ? "1 day" : `${daysLeft} days`} left`];
}

function isSoon(daysLeft: number | null): boolean {
  return daysLeft !== null && daysLeft < WARNING_DAYS;
}

/** Derived from the certificate's days left, so that it uses the node's clock. */
function authorityDaysLeft(certificate: CertificateReport): number | null {
  const { daysLeft, validUntilMs, authorityValidUntilMs } = certificate;
  if (daysLeft === null || validUntilMs === null || authorityValidUntilMs === null) return null;
  return daysLeft + Math.floor((authorityValidUntilMs - validUntilMs) / DAY_MS);
}

/** The days until the first certificate expires, or null if there are none. */
export function soonestDaysLeft(certificates: readonly CertificateReport[]): number | null {
  const days = certificates.flatMap(({ daysLeft }) => (daysLeft === null ? [] : [daysLeft]));
  return days.length === 0 ? null : Math.min(...days);
}

export type MemberReport = Decoded<typeof decodeMember>;

export type NodeReport = Decoded<typeof decodeStatus>;

/** The fields needed to query and assess the members of one Raft group. */
export type Group = Pick<NodeReport, "clusterId" | "term" | "commitIndex" | "members">;

/** Builds a group from what the slot map knows of it. */
export function groupOfShard({ clusterId, members }: ListedShard): Group {
  const unknown = {
    connected: false,
    matchIndex: null,
    suspectedBy: [],
    health: null,
    region: null,
    isStandby: false,
    isGossiping: false,
    standbyLag: null,
  };
  return {
    clusterId: clusterId ?? "",
    term: 0,
    commitIndex: 0,
    members: members.map((member) => ({ ...member, ...unknown, learner: false, hasLeft: false })),
  };
}

/** Returns null if a field that every version sends is missing. */
export const decodeStatus = mapDecoder((fields) => {
  if (!Array.isArray(fields.get("members"))) return null;
  const nodeId = fields.text("id");
  const clusterId = fields.text("cluster_id");
  const role = fields.text("role");
  if (nodeId === null || clusterId === null || role === null) return null;
  const shardProblem = fields.text("shard_problem");
  return {
    nodeId,
    nodeName: fields.text("name") ?? nodeId,
    clusterId,
    role,
    term: fields.number("term") ?? 0,
    leaderId: fields.text("leader_id"),
    /** The error that a write through this node would get now, or null. */
    writeRefusal: fields.text("write_refusal"),
    /** Why writes that need memory fail, or null. */
    memoryRefusal: fields.text("memory_refusal"),
    commitIndex: fields.number("commit_index") ?? 0,
    appliedIndex: fields.number("applied_index") ?? 0,
    members: fields.list("members", decodeMember),
    certificates: fields.list("certificates", decodeCertificate),
    /** The membership change in progress with its newcomer. Null if there is none, or if the node does not report it. */
    unfinishedChange: decodeMembership(fields.get("unfinished_change") ?? null),
    /** The names of the members that run with a new node ID and wait to replace their former one. */
    rejoining: fields.texts("rejoining"),
    /** "plain", "encrypted", or the progress of a conversion. Null if the node does not report it. */
    atRest: fields.text("at_rest"),
    /** Why gossip is not running, or null. */
    gossipProblem: fields.text("gossip_problem"),
    keys: fields.number("keys"),
    /** This and the following fields are null or empty in an unsharded cluster. */
    shardId: fields.number("shard_id"),
    dataBytes: fields.number("data_bytes"),
    /** Why its shard is not a part of the cluster, or cannot serve as one. */
    shardProblem: shardProblem && `cannot join or reach the first shard: ${shardProblem}`,
    /** On the first shard: the shards that are not known to have its users, definitions and settings. */
    shardsBehind: fields.texts("shards_behind").map(Number),
    /** On the leader of a move's source: why the move does not advance. */
    moveProblem: fields.text("move_problem"),
  };
});

/** The client address that the reporting node announces for itself, or an empty string. */
export function ownAddress(report: NodeReport): string {
  return report.members.find((member) => member.id === report.nodeId)?.clientAddress ?? "";
}

/** Whether the reporting node has a healthy link to the member. Pings must succeed too, because a hung process keeps its connections. */
export function isLinked({ connected, health }: MemberReport): boolean {
  return connected && health !== "suspected" && health !== "failed";
}

const decodeMember = mapDecoder((fields) => {
  const id = fields.text("id");
  if (id === null) return null;
  const [entries, ms] = [fields.number("standby_lag_entries"), fields.number("standby_lag_ms")];
  return {
    id,
    name: fields.text("name") ?? id,
    clientAddress: fields.text("client_address") ?? "",
    tlsAddress: fields.text("tls_address"),
    peerAddress: fields.text("peer_address") ?? "",
    learner: fields.text("role") === "learner",
    connected: fields.truth("connected"),
    /** Known on the leader only. */
    matchIndex: fields.number("match_index"),
    /** The member has announced its shutdown. */
    hasLeft: fields.text("gossip") === "left",
    /** Its gossip messages arrive. */
    isGossiping: fields.text("gossip") === "alive",
    /** The names of the members to which it does not respond. */
    suspectedBy: fields.texts("suspected_by"),
    /** The reporting node's failure detector state for the member, or null if it reports none. */
    health: fields.text("health"),
    /** Null if it is unknown or not set. */
    region: fields.text("region"),
    isStandby: fields.truth("standby"),
    /** Known on the leader only. */
    standbyLag: entries === null || ms === null ? null : { entries, ms },
  };
});
