/** The committed cost figures, and when a measurement exceeds them. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The counts depend on V8's version, so all are taken with this release. Record both files again when you change it. */
export const NODE_RELEASE = "26.15.1";

/** The figures that a change may not exceed. */
export const FIGURES_FILE: string = join(import.meta.dirname, "figures.json");
/** The figures of a release, against which progress is measured. */
export const BASELINE_FILE: string = join(import.meta.dirname, "baseline.json");

/** The figures of a row, per request. */
export interface Cost {
  /** The checksum of the row's requests. */
  readonly requests: string;
  readonly leader: number;
  /** Absent if the requests do not reach the followers. */
  readonly follower?: number | undefined;
  readonly redis: number;
  /** On the leader, on V8's heap and in buffers. */
  readonly allocatedBytes: number;
}

export interface Figures {
  readonly node: string;
  /** The commit of the baseline. */
  readonly commit?: string | undefined;
  readonly rows: Record<string, Cost | undefined>;
}

const RISE_MAX = 0.03;
/** Node.js allocates small buffers in slabs of this size, and any change can move one slab into the counted requests. */
const SLAB_BYTES = 64 * 1024;

export function readFigures(file: string): Figures {
  return JSON.parse(readFileSync(file, "utf8"));
}

/** Changes one row, and keeps the rows in the order of `names`. */
export function recordRow(
  file: string,
  names: readonly string[],
  name: string,
  cost: Cost,
  commit?: string,
): void {
  const all = { ...readFigures(file).rows, [name]: cost };
  const rows = Object.fromEntries(names.map((each) => [each, all[each]]));
  writeFileSync(file, `${JSON.stringify({ node: NODE_RELEASE, commit, rows }, null, 2)}\n`);
}

/** Returns one message for each figure that has risen by more than `RISE_MAX`. */
export function rises(recorded: Cost | undefined, measured: Cost, requestCount: number): string[] {
  if (recorded === undefined) return ["no figures are recorded"];
  if (recorded.requests !== measured.requests) return ["the figures are for other requests"];
  return (["leader", "follower", "allocatedBytes"] as const).flatMap((figure) => {
    const [before = 0, now = 0] = [recorded[figure], measured[figure]];
    const allowed =
      before * RISE_MAX + (figure === "allocatedBytes" ? SLAB_BYTES / requestCount : 0);
    return now - before > allowed ? [`${figure} rose from ${before} to ${now}`] : [];
  });
}
