/**
 * Derives a verdict from the members' state hashes. The hash of a majority of the voters is authoritative, the leader has no special
 * weight, and a missing hash never counts as equal.
 */
import type { NodeId } from "@ferrite/raft";

/** A member's state hash, or "busy" if it could not compute one. */
export type StateReport = string;

/** "unknown" means that the member did not respond or was busy, or that no hash has a majority. */
export type MemberState = "equal" | "different" | "unknown";

/**
 * - `equal`: all members have the majority's state.
 * - `different`: some members differ from it.
 * - `incomplete`: all reports agree, but some are missing.
 * - `undecided`: the reports differ, and none has a majority.
 */
export type StateOutcome = "equal" | "different" | "incomplete" | "undecided";

export interface StateVerdict {
  readonly checkId: string;
  /** The log index at which the state was compared. */
  readonly index: number;
  readonly outcome: StateOutcome;
  readonly members: readonly {
    readonly id: NodeId;
    readonly state: MemberState;
    /** Null if the member has not responded. */
    readonly report: StateReport | null;
  }[];
}

export const BUSY: StateReport = "busy";

export interface StateVoters {
  readonly voters: readonly NodeId[];
  /** Members that are compared but do not count towards the majority. */
  readonly others: readonly NodeId[];
}

export function compareStates(
  check: { readonly checkId: string; readonly index: number },
  reports: ReadonlyMap<NodeId, StateReport>,
  { voters, others }: StateVoters,
): StateVerdict {
  const right = majorityOf(voters.map((id) => reports.get(id) ?? null));
  const all = [...voters, ...others.filter((id) => !voters.includes(id))];
  const members = all.map((id) => {
    const report = reports.get(id) ?? null;
    return { id, report, state: stateOf(report, right) };
  });
  return { ...check, members, outcome: outcomeOf(members, right) };
}

/** The hash of more than half of all voters, including those that did not report, or null. */
function majorityOf(reports: readonly (StateReport | null)[]): StateReport | null {
  const counts = new Map<StateReport, number>();
  for (const report of reports) {
    if (report !== null && report !== BUSY) counts.set(report, (counts.get(report) ?? 0) + 1);
  }
  for (const [report, count] of counts) {
    if (count * 2 > reports.length) return report;
  }
  return null;
}

function stateOf(report: StateReport | null, right: StateReport | null): MemberState {
  if (report === null || report === BUSY || right === null) return "unknown";
  return report === right ? "equal" : "different";
}

function outcomeOf(members: StateVerdict["members"], right: StateReport | null): StateOutcome {
  if (members.some(({ state }) => state === "different")) return "different";
  if (right !== null)
    return members.every(({ state }) => state === "equal") ? "equal" : "incomplete";
  const hashes = members
    .map(({ report }) => report)
    .filter((each) => each !== null && each !== BUSY);
  return new Set(hashes).size > 1 ? "undecided" : "incomplete";
}
