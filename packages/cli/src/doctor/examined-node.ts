/** Asks one node all that a diagnosis needs of it, over one connection. */
import type { CheckResult } from "@ferrite/node/checkup";
import type { NodeSession } from "../connection/node-session.ts";
import { RespError, type RespValue } from "../connection/resp-value.ts";
import { decodeMembership, type MembershipReport } from "../member/member-report.ts";
import type { NodeReport } from "../status/node-report.ts";
import { readFields, text } from "../connection/reply-fields.ts";
import { readStatus } from "../status/members.ts";

/** A node's clock against ours. */
export interface ClockOffset {
  readonly offsetMs: number;
  /** It may be so much more or less: the way there and back. */
  readonly doubtMs: number;
}

export interface ExaminedNode {
  readonly status: NodeReport;
  readonly membership: MembershipReport | null;
  readonly clock: ClockOffset | null;
  /** What it finds itself; a text: why it does not say. */
  readonly checkup: readonly CheckResult[] | string;
  /** Those that should be alike on all nodes; null: this user may not see them. */
  readonly settings: ReadonlyMap<string, string> | null;
}

/** A member, and what it said or why it said nothing. */
export interface ExaminedMember {
  readonly name: string;
  readonly isLearner: boolean;
  /** How it is started, as far as that is known here. */
  readonly startCommand: string;
  readonly answer: ExaminedNode | string;
}

/** What a node of another cluster, or another disk of that name, says at the member's address is not about the member. */
export function answerOf(
  member: { readonly id: string; readonly clusterId: string },
  answer: ExaminedNode,
): ExaminedNode | string {
  const { nodeId, clusterId } = answer.status;
  if (nodeId === member.id && clusterId === member.clusterId) return answer;
  return "a different node responds at its address";
}

/**
 * Whether one of those that answer has a connection to it, and answers to its pings: then it runs, and only the way from here is
 * cut. A process that hangs keeps its connections.
 */
export function isReachedByOthers(
  member: ExaminedMember,
  answering: readonly AnsweringMember[],
): boolean {
  return answering.some(({ answer }) =>
    answer.status.members.some(
      ({ name, connected, health }) =>
        name === member.name && connected && health !== "suspected" && health !== "failed",
    ),
  );
}

export interface AnsweringMember extends ExaminedMember {
  readonly answer: ExaminedNode;
}

/** Settings that mean something for the cluster, whatever node they are set on. */
const SHARED_SETTINGS = [
  "acl-max-staleness-ms",
  "at-rest-encryption",
  "audit-on-failure",
  "election-timeout-ms",
  "heartbeat-interval-ms",
  "maxmemory",
  "member-join",
  "peer-frame-bytes-max",
  "proto-max-bulk-len",
  "protected-mode",
  "require-tls",
];
const CLOCK_LOOKS = 3;

/** @throws CliError */
export async function examineNode(
  session: NodeSession,
  scope: "health" | "security",
): Promise<ExaminedNode> {
  const status = await readStatus(session);
  const clock = await compareClocks(session);
  const doctor = ["FERRITE.DOCTOR", ...(scope === "security" ? ["SECURITY"] : [])];
  const [membership = null, settings = null, results = null] = await session.ask([
    ["FERRITE.MEMBER", "LIST"],
    ["CONFIG", "GET", ...SHARED_SETTINGS],
    doctor,
  ]);
  return {
    status,
    membership: membership instanceof RespError ? null : decodeMembership(membership),
    clock,
    checkup: decodeCheckup(results),
    settings: decodeSettings(settings),
  };
}

/** The look with the shortest way says most. */
async function compareClocks(session: NodeSession): Promise<ClockOffset | null> {
  let best: ClockOffset | null = null;
  for (let look = 0; look < CLOCK_LOOKS; look++) {
    const [askedMs, startMs] = [Date.now(), performance.now()];
    const [reply] = await session.ask([["TIME"]]);
    const wayMs = performance.now() - startMs;
    if (!Array.isArray(reply)) return null;
    const [seconds, microseconds] = (reply as readonly RespValue[]).map(Number);
    const nodeMs = seconds * 1000 + microseconds / 1000;
    const doubtMs = wayMs / 2 + 1;
    if (best !== null && best.doubtMs <= doubtMs) continue;
    best = { offsetMs: nodeMs - (askedMs + wayMs / 2), doubtMs };
  }
  return best;
}

const STATES: ReadonlySet<string> = new Set(["good", "warning", "error", "manual", "unknown"]);

function decodeCheckup(value: RespValue): readonly CheckResult[] | string {
  if (value instanceof RespError) {
    if (/^ERR unknown command/i.test(value.text))
      return "its version does not support FERRITE.DOCTOR";
    return value.text;
  }
  if (!Array.isArray(value)) return "the reply has a format that this version does not support";
  return (value as readonly RespValue[]).flatMap((entry) => {
    const fields = readFields(entry);
    const check = fields === null ? null : text(fields, "check");
    const state = fields === null ? null : text(fields, "state");
    if (fields === null || check === null || state === null) return [];
    return [
      {
        check,
        // A later version may know more of them.
        state: (STATES.has(state) ? state : "unknown") as CheckResult["state"],
        symptom: text(fields, "symptom") ?? "",
        cause: text(fields, "cause"),
        command: text(fields, "command"),
      },
    ];
  });
}

function decodeSettings(value: RespValue): ReadonlyMap<string, string> | null {
  const fields = value instanceof RespError ? null : readFields(value);
  if (fields === null) return null;
  return new Map([...fields.keys()].map((name) => [name, text(fields, name) ?? ""]));
}
