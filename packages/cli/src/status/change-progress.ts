/** Describes a membership change and its progress. */
import { printable } from "../terminal/table.ts";
import type { ChangeReport, MembershipReport } from "./member-report.ts";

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
