/** Formats the status of a cluster. */
import type { Style } from "../world.ts";
import { bytesText } from "../terminal/progress-line.ts";
import { printable, renderTable, type Column } from "../terminal/table.ts";
import { soonestDaysLeft } from "./node-report.ts";
import type { ClusterReport, MemberLine, ShardLine, StatusReport } from "./cluster-report.ts";

/** Highlights what differs from `previous`. */
export function statusLines(
  report: StatusReport,
  style: Style,
  previous: ClusterReport | null = null,
): string[] {
  const state = report.healthy ? style.good("healthy") : style.bad("not healthy");
  const who = leaderText(report);
  const isNew = previous !== null && leaderText(previous) !== who;
  const leader = isNew ? style.changed(who) : who;
  const { sharding } = report;
  const shardOf = ({ name }: MemberLine): number | null =>
    sharding?.shards.find(({ members }) => members.includes(name))?.id ?? null;
  const columns: readonly Column<MemberLine>[] = [
    ...(sharding === undefined ? [] : [{ title: "SHARD", cell: shardOf }]),
    { title: "NODE", cell: (member) => member.name },
    {
      title: "ROLE",
      cell: (member) => member.role,
      paint: (text, member) => (member.role === "leader" ? style.good(text) : text),
    },
    { title: "REDIS", cell: (member) => member.clientAddress },
    { title: "TERM", align: "right", cell: (member) => member.term },
    { title: "APPLIED", align: "right", cell: (member) => member.appliedIndex },
    { title: "LAG", align: "right", cell: (member) => member.lagEntries },
    ...regionColumns(report),
    ...certificateColumns(report, style),
    ...diskColumns(report),
    {
      title: "STATE",
      cell: (member) => member.problem ?? "ok",
      paint: (text, member) => (member.problem === null ? style.good(text) : style.bad(text)),
    },
  ];
  const marked = columns.map((column) => markingChanges(column, previous, style));
  const table = renderTable(marked, report.members, style);
  if (sharding !== undefined) {
    const { shards, plannedSlots, movedSlots } = sharding;
    const moving = plannedSlots === 0 ? "" : `, ${movedSlots} of ${plannedSlots} slots moved`;
    // The tables show the problems of single shards.
    const errors = report.problems.filter((text) => !/^shard \d+: /.test(text));
    return [
      `Sharded cluster: ${state}${moving}`,
      "",
      ...shardTable(shards, style),
      "",
      ...table,
      ...(errors.length === 0 ? [] : [""]),
      ...errors.map((text) => style.bad(printable(`Error: ${text}`))),
      ...warningLines(report, style),
    ];
  }
  const noLeader = report.leader === null ? ["", style.bad("No leader: writes are rejected.")] : [];
  return [
    `Cluster ${report.clusterId}: ${state}, ${leader}`,
    "",
    ...table,
    ...noLeader,
    ...warningLines(report, style),
  ];
}

function shardTable(shards: readonly ShardLine[], style: Style): string[] {
  return renderTable<ShardLine>(
    [
      { title: "SHARD", cell: ({ id }) => id },
      { title: "LEADER", cell: ({ leader }) => leader ?? "-" },
      { title: "SLOTS", align: "right", cell: ({ slotCount }) => slotCount },
      { title: "KEYS", align: "right", cell: ({ keys }) => keys },
      {
        title: "DATA",
        align: "right",
        cell: ({ dataBytes }) => (dataBytes === null ? "-" : bytesText(dataBytes)),
      },
      {
        title: "STATE",
        cell: ({ state }) => state,
        paint: (text, { state }) => (state === "healthy" ? style.good(text) : style.bad(text)),
      },
    ],
    shards,
    style,
  );
}

function leaderText({ leader, term }: ClusterReport): string {
  return `${leader === null ? "no leader" : `leader ${leader}`} (term ${term})`;
}

function markingChanges(
  column: Column<MemberLine>,
  previous: ClusterReport | null,
  style: Style,
): Column<MemberLine> {
  if (previous === null) return column;
  const before = new Map(previous.members.map((member) => [member.id, column.cell(member)]));
  const paint = (text: string, member: MemberLine): string => {
    const painted = column.paint?.(text, member) ?? text;
    if (before.get(member.id) === column.cell(member)) return painted;
    // Do not highlight the table's padding.
    const content = text.trim();
    return content === "" ? painted : painted.replace(content, () => style.changed(content));
  };
  return { ...column, paint };
}

/** The columns are omitted if no node has a region. */
function regionColumns(report: ClusterReport): Column<MemberLine>[] {
  if (report.members.every(({ region }) => region === undefined)) return [];
  const lagText = ({ standbyLagSeconds: seconds }: MemberLine): string =>
    seconds === undefined ? "-" : seconds === null ? "unknown" : `${seconds.toFixed(1)}s`;
  return [
    { title: "STANDBY LAG", align: "right", cell: lagText },
    { title: "REGION", cell: ({ region }) => region ?? "-" },
  ];
}

/** The days until a node's first certificate expires. The column is omitted if no node has any. */
function certificateColumns(report: ClusterReport, style: Style): Column<MemberLine>[] {
  if (report.members.every((member) => member.certificates.length === 0)) return [];
  const daysLeft = ({ certificates }: MemberLine): number | null => soonestDaysLeft(certificates);
  return [
    {
      title: "CERTS",
      align: "right",
      cell: (member) => (daysLeft(member) === null ? "-" : `${daysLeft(member)}d`),
      paint: (text, member) =>
        member.certificates.some(({ endsSoon }) => endsSoon) ? style.bad(text) : text,
    },
  ];
}

/** The column appears only if some node is encrypted or is being converted. */
function diskColumns(report: ClusterReport): Column<MemberLine>[] {
  const said = report.members.filter(({ atRest }) => atRest !== null && atRest !== "plain");
  return said.length === 0 ? [] : [{ title: "AT REST", cell: ({ atRest }) => atRest ?? "-" }];
}

function warningLines(report: ClusterReport, style: Style): string[] {
  if (report.warnings.length === 0) return [];
  return ["", ...report.warnings.map((text) => style.bad(printable(`Warning: ${text}`)))];
}
