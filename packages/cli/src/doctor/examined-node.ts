/** Collects everything that a diagnosis needs from one node, over one connection. */
import type { CheckResult } from "@ferrite/node/checkup";
import type { NodeSession } from "../connection/node-session.ts";
import {
  RespError,
  readFields,
  mapDecoder,
  itemsOf,
  type RespValue,
} from "../connection/resp-value.ts";
import { decodeMembership, type MembershipReport } from "../status/member-report.ts";
import { isLinked, readStatus, type NodeReport } from "../status/node-report.ts";

/** The offset of a node's clock from the local clock. */
export interface ClockOffset {
  readonly offsetMs: number;
  /** The uncertainty in either direction, from the round-trip time. */
  readonly uncertaintyMs: number;
}

export interface ExaminedNode {
  readonly status: NodeReport;
  readonly membership: MembershipReport | null;
  readonly clock: ClockOffset | null;
  /** The node's own checks, or the reason why they are unavailable. */
  readonly checkup: readonly CheckResult[] | string;
  /** The settings that should match on all nodes, or null if this user may not read them. */
  readonly settings: ReadonlyMap<string, string> | null;
}

/** A member with its replies, or with the reason why it gave none. */
export interface ExaminedMember {
  readonly name: string;
  readonly isLearner: boolean;
  readonly isStandby?: boolean;
  /** The best guess at the command that starts the node. */
  readonly startCommand: string;
  readonly answer: ExaminedNode | string;
  /** The finding for a node that gave no answer although its process is running. */
  readonly ownProblem?: CheckResult | null;
  /** It accepted the connection and did not reply. */
  readonly isStuck?: boolean;
  /** It could not be queried without TLS. */
  readonly needsTls?: boolean;
}

/**
 * Discards the reply if another node responds at the member's address, such as one of another cluster or with a new
 * disk.
 */
export function answerOf(
  member: { readonly id: string; readonly clusterId: string },
  answer: ExaminedNode,
): ExaminedNode | string {
  const { nodeId, clusterId } = answer.status;
  if (nodeId === member.id && clusterId === member.clusterId) return answer;
  return "a different node responds at its address";
}

/** Whether a responding node has a healthy link to the member, which is then running and only unreachable from here. */
export function isReachedByOthers(
  member: ExaminedMember,
  answering: readonly AnsweringMember[],
): boolean {
  return answering.some(({ answer }) =>
    answer.status.members.some((seen) => seen.name === member.name && isLinked(seen)),
  );
}

export interface AnsweringMember extends ExaminedMember {
  readonly answer: ExaminedNode;
}

/** Per-node settings that affect the whole cluster. */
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
const CLOCK_SAMPLES = 3;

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
    membership: decodeMembership(membership),
    clock,
    checkup: decodeCheckup(results),
    settings: decodeSettings(settings),
  };
}

/** Uses the sample with the shortest round trip, which is the most precise. */
async function compareClocks(session: NodeSession): Promise<ClockOffset | null> {
  let best: ClockOffset | null = null;
  for (let look = 0; look < CLOCK_SAMPLES; look++) {
    const [askedMs, startMs] = [Date.now(), performance.now()];
    const [reply] = await session.ask([["TIME"]]);
    const wayMs = performance.now() - startMs;
    if (!Array.isArray(reply)) return null;
    const [seconds, microseconds] = (reply as readonly RespValue[]).map(Number);
    const nodeMs = seconds * 1000 + microseconds / 1000;
    const uncertaintyMs = wayMs / 2 + 1;
    if (best !== null && best.uncertaintyMs <= uncertaintyMs) continue;
    best = { offsetMs: nodeMs - (askedMs + wayMs / 2), uncertaintyMs };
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
  const decode = mapDecoder((fields) => {
    const [check, state] = [fields.text("check"), fields.text("state")];
    if (check === null || state === null) return null;
    return {
      check,
      // A later version may add states.
      state: (STATES.has(state) ? state : "unknown") as CheckResult["state"],
      symptom: fields.text("symptom") ?? "",
      cause: fields.text("cause"),
      command: fields.text("command"),
    };
  });
  return itemsOf(value).flatMap((item) => decode(item) ?? []);
}

function decodeSettings(value: RespValue): ReadonlyMap<string, string> | null {
  const fields = readFields(value);
  if (fields === null) return null;
  return new Map([...fields.keys()].map((name) => [name, fields.text(name) ?? ""]));
}
