/** Formats the report of a drill. */
import { renderTable } from "../terminal/table.ts";
import type { Style } from "../world.ts";
import type { DrillReport } from "./run-drill.ts";

/** The number of lost keys that are listed. */
const NAMED_MAX = 5;

export function drillLines(report: DrillReport, style: Style): string[] {
  const table = renderTable(
    [
      { title: "CLIENTS OF", cell: ({ node, isHit }) => (isHit ? `${node} (hit)` : node) },
      { title: "WRITES", align: "right", cell: ({ writes }) => String(writes) },
      {
        title: "LONGEST WAIT",
        align: "right",
        cell: ({ longestWaitMs }) => seconds(longestWaitMs),
      },
      { title: "REFUSED", align: "right", cell: ({ refused }) => String(refused) },
      { title: "UNKNOWN", align: "right", cell: ({ unknown }) => String(unknown) },
      { title: "RECONNECTS", align: "right", cell: ({ reconnects }) => String(reconnects) },
    ],
    report.clients,
    style,
  );
  const { acknowledged, lost, data } = report;
  const found =
    lost.length === 0
      ? style.good(`All ${acknowledged} acknowledged writes were read back through every node.`)
      : style.bad(`LOST: ${lost.length} reads did not find an acknowledged write.`);
  const named = lost.slice(0, NAMED_MAX).map(({ node, key }) => `  ${key}, through ${node}`);
  const same =
    data === "equal"
      ? style.good("All nodes have the same data.")
      : style.bad(`Data comparison between nodes: ${data}.`);
  return [
    "",
    ...table,
    "",
    `All nodes were healthy ${seconds(report.wholeAfterMs)} after the failure ended.`,
    found,
    ...named,
    same,
  ];
}

function seconds(durationMs: number): string {
  return `${(durationMs / 1000).toFixed(2)} s`;
}
