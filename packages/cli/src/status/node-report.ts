/** Decodes the reply of FERRITE.STATUS defensively, because the node may run another version, and assesses its certificates. */
import {
  number,
  readFields,
  text,
  texts,
  truth,
  decodeEach,
  type RespValue,
  type Fields,
} from "../connection/resp-value.ts";
import type { ListedShard } from "../connection/shard-discovery.ts";
import { decodeMembership, type MembershipReport } from "./member-report.ts";

export interface CertificateReport {
  /** clients, peers or syslog. */
  readonly use: string;
  readonly subject: string;
  readonly serial: string;
  readonly daysLeft: number | null;
  /** Decided by the node, which knows the certificate's total lifetime. */
  readonly endsSoon: boolean;
  /** Unix ms. */
  readonly validUntilMs: number | null;
  readonly authorityValidUntilMs: number | null;
  readonly listNextUpdateMs: number | null;
  /** Why the node rejected the current files, or null if it uses them. */
  readonly refused: string | null;
  readonly warnings: readonly string[];
}

const DAY_MS = 24 * 60 * 60 * 1000;

/** `ferrite status` warns when fewer days are left. */
export const WARNING_DAYS = 30;

export function decodeCertificate(fields: Fields): CertificateReport | null {
  const use = text(fields, "use");
  if (use === null) return null;
  const daysLeft = number(fields, "days_left");
  return {
    use,
    subject: text(fields, "subject") ?? "",
    serial: text(fields, "serial") ?? "",
    daysLeft,
    endsSoon: (number(fields, "ends_soon") ?? Number(isSoon(daysLeft))) === 1,
    validUntilMs: number(fields, "valid_until_ms"),
    authorityValidUntilMs: number(fields, "authority_valid_until_ms"),
    listNextUpdateMs: number(fields, "revocation_list_next_update_ms"),
    refused: text(fields, "refused"),
    warnings: texts(fields, "warnings"),
  };
}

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

export interface MemberReport {
  readonly id: string;
  readonly name: string;
  readonly clientAddress: string;
  readonly peerAddress: string;
  readonly learner: boolean;
  readonly connected: boolean;
  /** Known on the leader only. */
  readonly matchIndex: number | null;
  /** The member has announced its shutdown. */
  readonly hasLeft: boolean;
  /** Its gossip messages arrive. */
  readonly isGossiping?: boolean;
  /** The names of the members to which it does not respond. */
  readonly suspectedBy: readonly string[];
  /** The reporting node's failure detector state for the member, or null if it reports none. */
  readonly health: string | null;
  /** Null if it is unknown or not set. */
  readonly region: string | null;
  readonly isStandby: boolean;
  /** Known on the leader only. */
  readonly standbyLag: { readonly entries: number; readonly ms: number } | null;
}

export interface NodeReport {
  readonly nodeId: string;
  readonly nodeName: string;
  readonly clusterId: string;
  readonly role: string;
  readonly term: number;
  readonly leaderId: string | null;
  /** The error that a write through this node would get now, or null. */
  readonly writeRefusal: string | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly members: readonly MemberReport[];
  readonly certificates: readonly CertificateReport[];
  /** "plain", "encrypted", or the progress of a conversion. Null if the node does not report it. */
  readonly atRest: string | null;
  /** The membership change in progress with its newcomer. Null if there is none, or if the node does not report it. */
  readonly unfinishedChange?: MembershipReport | null;
  /** Why gossip is not running, or null. */
  readonly gossipProblem: string | null;
  readonly keys: number | null;
  /** This and the following fields are null or empty in an unsharded cluster. */
  readonly shardId: number | null;
  readonly dataBytes: number | null;
  /** Why its shard is not a part of the cluster, or cannot serve as one. */
  readonly shardProblem: string | null;
  /** On the first shard: the shards that are not known to have its users, definitions and settings. */
  readonly shardsBehind: readonly number[];
  /** On the leader of a move's source: why the move does not advance. */
  readonly moveProblem: string | null;
}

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
export function decodeStatus(value: RespValue): NodeReport | null {
  const fields = readFields(value);
  const members = fields?.get("members");
  if (fields === null || !Array.isArray(members)) return null;
  const nodeId = text(fields, "id");
  const clusterId = text(fields, "cluster_id");
  const role = text(fields, "role");
  if (nodeId === null || clusterId === null || role === null) return null;
  const shardProblem = text(fields, "shard_problem");
  return {
    nodeId,
    nodeName: text(fields, "name") ?? nodeId,
    clusterId,
    role,
    term: number(fields, "term") ?? 0,
    leaderId: text(fields, "leader_id"),
    writeRefusal: text(fields, "write_refusal"),
    commitIndex: number(fields, "commit_index") ?? 0,
    appliedIndex: number(fields, "applied_index") ?? 0,
    members: decodeEach(members, decodeMember),
    certificates: decodeEach(fields.get("certificates"), decodeCertificate),
    unfinishedChange: decodeMembership(fields.get("unfinished_change") ?? null),
    atRest: text(fields, "at_rest"),
    gossipProblem: text(fields, "gossip_problem"),
    keys: number(fields, "keys"),
    shardId: number(fields, "shard_id"),
    dataBytes: number(fields, "data_bytes"),
    shardProblem: shardProblem && `cannot join or reach the first shard: ${shardProblem}`,
    shardsBehind: texts(fields, "shards_behind").map(Number),
    moveProblem: text(fields, "move_problem"),
  };
}

/** The client address that the reporting node announces for itself, or an empty string. */
export function ownAddress(report: NodeReport): string {
  return report.members.find((member) => member.id === report.nodeId)?.clientAddress ?? "";
}

function decodeMember(fields: Fields): MemberReport | null {
  const id = text(fields, "id");
  if (id === null) return null;
  const [entries, ms] = [number(fields, "standby_lag_entries"), number(fields, "standby_lag_ms")];
  return {
    id,
    name: text(fields, "name") ?? id,
    clientAddress: text(fields, "client_address") ?? "",
    peerAddress: text(fields, "peer_address") ?? "",
    learner: text(fields, "role") === "learner",
    connected: truth(fields, "connected"),
    matchIndex: number(fields, "match_index"),
    hasLeft: text(fields, "gossip") === "left",
    isGossiping: text(fields, "gossip") === "alive",
    suspectedBy: texts(fields, "suspected_by"),
    health: text(fields, "health"),
    region: text(fields, "region"),
    isStandby: truth(fields, "standby"),
    standbyLag: entries === null || ms === null ? null : { entries, ms },
  };
}
