/** How a change has ended whose place a later one has taken: nodes remember the last one only, but the members tell. */
import type { ChangeReport, MemberReport } from "./member-report.ts";

const NOT_DONE =
  "another change superseded this one, and the membership differs from what was requested";

export function outcomeByMembers(
  change: ChangeReport,
  members: readonly MemberReport[],
): ChangeReport {
  return isDone(change, members)
    ? { ...change, phase: "done", reason: null }
    : { ...change, phase: "cancelled", reason: NOT_DONE };
}

function isDone(change: ChangeReport, members: readonly MemberReport[]): boolean {
  const { kind, name, newcomer, targetId, replacedId } = change;
  const has = (wanted: string, ...roles: readonly string[]): boolean =>
    members.some((member) => member.name === wanted && roles.includes(member.role));
  const isGone = (id: string | null): boolean => members.every((member) => member.id !== id);
  switch (kind) {
    case "remove":
      return isGone(targetId);
    case "promote":
      return has(name, "voter");
    case "demote":
      return has(name, "learner");
    default:
      return has(newcomer ?? name, "voter", "learner") && isGone(replacedId);
  }
}
