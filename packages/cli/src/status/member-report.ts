/** Decodes the replies of FERRITE.MEMBER defensively, because the node may run another version, and describes a change's progress. */
import { CliError } from "../errors.ts";
import { unsupportedReply, type NodeSession } from "../connection/node-session.ts";
import {
  number,
  readFields,
  text,
  truth,
  decodeOne,
  decodeEach,
  type RespValue,
  type Fields,
} from "../connection/resp-value.ts";
import { printable } from "../terminal/table.ts";

export function isOver(change: ChangeReport): boolean {
  return change.phase === "done" || change.phase === "refused" || change.phase === "cancelled";
}

/** The change and its progress. */
export function progressLine(report: MembershipReport, change: ChangeReport): string {
  return printable(`${describeChange(change)}: ${progress(report, change)}`);
}

export function describeChange({ kind, name, newcomer }: ChangeReport): string {
  const by = newcomer === null || newcomer === name ? "" : ` by ${newcomer}`;
  return printable(`${kind} ${name}${by}`);
}

function progress(report: MembershipReport, change: ChangeReport): string {
  const because = change.reason === null ? "" : ` (${change.reason})`;
  switch (change.phase) {
    case "asked":
      return `waiting for the leader${because}`;
    case "waiting":
      return `waiting for ${change.newcomer ?? change.name} to connect${because}`;
    case "catchingUp":
      return `${change.newcomer ?? change.name} is catching up${share(report, change)}${because}`;
    case "changing":
      return `committing the new membership${because}`;
    default:
      return `${change.phase}${because}`;
  }
}

/** How much of the log the joining node has, if the node that replied knows. */
function share({ members, goalIndex }: MembershipReport, { targetId }: ChangeReport): string {
  const has = members.find(({ id }) => id === targetId)?.matchIndex ?? null;
  if (has === null || goalIndex === null || goalIndex === 0) return "";
  return `, ${has} of ${goalIndex} entries`;
}

export interface MemberReport {
  readonly name: string;
  readonly id: string;
  /** "voter", "learner", "joining" or "leaving". */
  readonly role: string;
  readonly leader: boolean;
  /** As seen from the node that replied. */
  readonly connected: boolean;
  /** Known only if the leader replied. */
  readonly matchIndex: number | null;
  readonly peerAddress: string | null;
  readonly clientAddress: string | null;
  readonly tlsAddress: string | null;
  readonly priority: number | null;
  readonly version: string | null;
  readonly featureLevel: number | null;
}

export interface ChangeReport {
  readonly id: number;
  readonly kind: string;
  readonly name: string;
  /** The name of the node that is to join, or null. */
  readonly newcomer: string | null;
  readonly targetId: string | null;
  readonly replacedId: string | null;
  readonly learner?: boolean;
  /** The only peer address at which the newcomer is accepted, or null. */
  readonly address?: string | null;
  readonly phase: string;
  readonly reason: string | null;
}

export interface AlarmReport {
  readonly kind: string;
  readonly nodeId: string | null;
  readonly text: string;
}

export interface MembershipReport {
  readonly featureLevel: number | null;
  /** The end of the log according to the node that replied, which a joining node must reach. */
  readonly goalIndex: number | null;
  readonly members: readonly MemberReport[];
  /** The change in progress, or the latest one. */
  readonly change: ChangeReport | null;
  readonly alarms: readonly AlarmReport[];
  /** By name, why a node that is running has no working link with the node that replied. */
  readonly linkProblems: Readonly<Record<string, string | undefined>>;
}

/** @throws CliError */
export async function readMembership(session: NodeSession): Promise<MembershipReport> {
  const reply = await session.askOne("FERRITE.MEMBER", "LIST");
  const report = decodeMembership(reply);
  if (report === null) throw unsupportedReply(session);
  return report;
}

/** Why the node has no working link, according to the first of these reports that knows. */
export function linkProblemIn(reports: readonly MembershipReport[], name: string): string | null {
  const report = reports.find(({ linkProblems }) => Object.hasOwn(linkProblems, name));
  return report?.linkProblems[name] ?? null;
}

/** Requests a change. The session must not be used afterwards, because the change may remove its node. @throws CliError */
export async function askChange(
  session: NodeSession,
  words: readonly string[],
): Promise<ChangeReport> {
  const reply = await session.askOne("FERRITE.MEMBER", ...words);
  if (reply === null)
    throw new CliError(
      "unreachable",
      `${session.where}: the node accepted the change but does not report it`,
    );
  const change = decodeOne(reply, decodeChange);
  if (change === null) throw unsupportedReply(session);
  return change;
}

/** Returns null if a field that every version sends is missing. */
export function decodeMembership(value: RespValue): MembershipReport | null {
  const fields = readFields(value);
  const members = fields?.get("members");
  if (fields === null || !Array.isArray(members)) return null;
  const problems: Fields = readFields(fields.get("link_problems") ?? null) ?? new Map();
  return {
    featureLevel: number(fields, "feature_level"),
    goalIndex: number(fields, "goal_index"),
    members: decodeEach(members, decodeMember),
    change: decodeOne(fields.get("change"), decodeChange),
    alarms: decodeEach(fields.get("alarms"), decodeAlarm),
    linkProblems: Object.fromEntries(
      [...problems.keys()].map((name) => [name, text(problems, name) ?? ""]),
    ),
  };
}

function decodeMember(fields: Fields): MemberReport | null {
  const id = text(fields, "id");
  if (id === null) return null;
  return {
    name: text(fields, "name") ?? id,
    id,
    role: text(fields, "role") ?? "unknown",
    leader: truth(fields, "leader"),
    connected: truth(fields, "connected"),
    matchIndex: number(fields, "match_index"),
    peerAddress: text(fields, "peer_address"),
    clientAddress: text(fields, "client_address"),
    tlsAddress: text(fields, "tls_address"),
    priority: number(fields, "priority"),
    version: text(fields, "version"),
    featureLevel: number(fields, "feature_level"),
  };
}

function decodeChange(fields: Fields): ChangeReport | null {
  const id = number(fields, "id");
  const phase = text(fields, "phase");
  if (id === null || phase === null) return null;
  return {
    id,
    kind: text(fields, "kind") ?? "change",
    name: text(fields, "name") ?? "",
    newcomer: text(fields, "newcomer"),
    targetId: text(fields, "target_id"),
    replacedId: text(fields, "replaced_id"),
    learner: truth(fields, "learner"),
    address: text(fields, "address"),
    phase,
    reason: text(fields, "reason"),
  };
}

function decodeAlarm(fields: Fields): AlarmReport | null {
  const kind = text(fields, "kind");
  if (kind === null) return null;
  return { kind, nodeId: text(fields, "node_id"), text: text(fields, "text") ?? "" };
}
