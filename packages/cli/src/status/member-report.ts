/** Decodes the replies of FERRITE.MEMBER defensively, because the node may run another version, and describes a change's progress. */
import { CliError } from "../errors.ts";
import { unsupportedReply, type NodeSession } from "../connection/node-session.ts";
import { readFields, Fields, mapDecoder, type Decoded } from "../connection/resp-value.ts";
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

export type MemberReport = Decoded<typeof decodeMember>;

type DecodedChange = Decoded<typeof decodeChange>;
export type ChangeReport = Omit<DecodedChange, "learner" | "address"> & Partial<DecodedChange>;

export type MembershipReport = Decoded<typeof decodeMembership>;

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
  const change = decodeChange(reply);
  if (change === null) throw unsupportedReply(session);
  return change;
}

/** Returns null if a field that every version sends is missing. */
export const decodeMembership = mapDecoder((fields) => {
  if (!Array.isArray(fields.get("members"))) return null;
  const problems = readFields(fields.get("link_problems")) ?? new Fields();
  return {
    featureLevel: fields.number("feature_level"),
    /** The end of the log according to the node that replied, which a joining node must reach. */
    goalIndex: fields.number("goal_index"),
    members: fields.list("members", decodeMember),
    /** The change in progress, or the latest one. */
    change: decodeChange(fields.get("change")),
    alarms: fields.list("alarms", decodeAlarm),
    /** By name, why a node that is running has no working link with the node that replied. */
    linkProblems: Object.fromEntries(
      [...problems.keys()].map((name) => [name, problems.text(name) ?? ""]),
    ),
  };
});

const decodeMember = mapDecoder((fields) => {
  const id = fields.text("id");
  if (id === null) return null;
  return {
    name: fields.text("name") ?? id,
    id,
    /** "voter", "learner", "joining" or "leaving". */
    role: fields.text("role") ?? "unknown",
    leader: fields.truth("leader"),
    /** As seen from the node that replied. */
    connected: fields.truth("connected"),
    /** Known only if the leader replied. */
    matchIndex: fields.number("match_index"),
    peerAddress: fields.text("peer_address"),
    clientAddress: fields.text("client_address"),
    tlsAddress: fields.text("tls_address"),
    priority: fields.number("priority"),
    version: fields.text("version"),
    featureLevel: fields.number("feature_level"),
  };
});

const decodeChange = mapDecoder((fields) => {
  const id = fields.number("id");
  const phase = fields.text("phase");
  if (id === null || phase === null) return null;
  return {
    id,
    kind: fields.text("kind") ?? "change",
    name: fields.text("name") ?? "",
    /** The name of the node that is to join, or null. */
    newcomer: fields.text("newcomer"),
    targetId: fields.text("target_id"),
    replacedId: fields.text("replaced_id"),
    learner: fields.truth("learner"),
    /** The only peer address at which the newcomer is accepted, or null. */
    address: fields.text("address"),
    phase,
    reason: fields.text("reason"),
  };
});

const decodeAlarm = mapDecoder((fields) => {
  const kind = fields.text("kind");
  if (kind === null) return null;
  return { kind, nodeId: fields.text("node_id"), text: fields.text("text") ?? "" };
});
