/** Formats members and membership changes. */
import type { Style } from "../world.ts";
import { printable, renderTable, type Column } from "../terminal/table.ts";
import { isOver, progressLine } from "../status/change-progress.ts";
import type { MemberReport, MembershipReport } from "../status/member-report.ts";

/** The member table, followed by the change in progress, broken links and alarms. */
export function membershipLines(report: MembershipReport, style: Style): string[] {
  const lines = renderTable(columns(report, style), report.members, style);
  const { change } = report;
  if (change !== null && !isOver(change)) {
    lines.push("", `Change ${change.id}: ${progressLine(report, change)}`);
  }
  for (const [name, problem] of Object.entries(report.linkProblems)) {
    lines.push(style.bad(printable(`No link: ${name}: ${problem}`)));
  }
  for (const { kind, nodeId, text } of report.alarms) {
    const name = report.members.find(({ id }) => id === nodeId)?.name ?? nodeId ?? "cluster";
    lines.push(style.bad(printable(`Alarm: ${name}: ${kind}: ${text}`)));
  }
  return lines;
}

function columns(
  { members, featureLevel }: MembershipReport,
  style: Style,
): Column<MemberReport>[] {
  const all: Column<MemberReport>[] = [
    { title: "NAME", cell: ({ name }) => name },
    {
      title: "ROLE",
      cell: ({ role, leader }) => (leader ? "leader" : role),
      paint: (text, { leader }) => (leader ? style.bold(text) : text),
    },
    {
      title: "LINK",
      cell: ({ connected }) => (connected ? "up" : "down"),
      paint: (text, { connected }) => (connected ? style.good(text) : style.bad(text)),
    },
    { title: "CLIENTS", cell: ({ clientAddress }) => clientAddress ?? "-" },
    { title: "PEERS", cell: ({ peerAddress }) => peerAddress ?? "-", isExtra: true },
    { title: "PRIORITY", align: "right", cell: ({ priority }) => String(priority ?? "-") },
    { title: "VERSION", cell: ({ version }) => version ?? "-", isExtra: true },
  ];
  if (members.some(({ matchIndex }) => matchIndex !== null)) {
    all.push({
      title: "LOG",
      align: "right",
      cell: ({ matchIndex }) => (matchIndex === null ? "-" : String(matchIndex)),
    });
  }
  if (members.some((member) => member.featureLevel !== featureLevel)) {
    all.push({
      title: "LEVEL",
      align: "right",
      cell: (member) => String(member.featureLevel ?? "-"),
    });
  }
  all.push({ title: "ID", cell: ({ id }) => id, isExtra: true });
  return all;
}
