/** The table of results, worst ratio first. */
import type { Cost } from "./figures.ts";
import type { Row } from "./rows.ts";

export interface Result {
  readonly row: Row;
  readonly cost: Cost;
  readonly requestCount: number;
  readonly recorded: Cost | undefined;
  /** Absent if the baseline was recorded with other requests. */
  readonly baseline: Cost | undefined;
  readonly functions: ReadonlyMap<string, number>;
}

const HEADINGS = ["leader", "follower", "Redis", "ratio", "recorded", "baseline", "bytes"];
const LEGEND =
  "Instructions per request. The next three columns compare the leader's with Redis's, the recorded ones and the baseline's.\n" +
  "The last has the bytes that the leader allocates.";

const line = (name: string, cells: readonly string[]): string =>
  (name.padEnd(26) + cells.map((cell) => cell.padStart(12)).join("")).trimEnd();
const whole = (count: number | undefined): string => count?.toLocaleString("en-US") ?? "-";
const percent = (share: number): string =>
  Number.isNaN(share) ? "-" : `${(100 * share).toFixed(1)}%`;

/** A ratio is NaN if there is no figure to compare with. */
function ratiosOf({ cost, recorded, baseline }: Result): number[] {
  return [cost.redis, recorded?.leader, baseline?.leader].map((other = NaN) => cost.leader / other);
}

function ratioCells([redis, ...own]: readonly number[]): string[] {
  return [redis.toFixed(2), ...own.map(percent)];
}

export function renderTable(results: readonly Result[], functionCount: number): string {
  const lines = [LEGEND, "", line("row", HEADINGS)];
  for (const result of results.toSorted((one, other) => ratiosOf(other)[0] - ratiosOf(one)[0])) {
    const { leader, follower, redis, allocatedBytes } = result.cost;
    const counts = [leader, follower, redis].map(whole);
    lines.push(
      line(result.row.name, [...counts, ...ratioCells(ratiosOf(result)), whole(allocatedBytes)]),
    );
    const ranked = [...result.functions].toSorted(([, one], [, other]) => other - one);
    for (const [name, count] of ranked.slice(0, functionCount))
      lines.push(
        `${whole(Math.round(count)).padStart(14)}${percent(count / leader).padStart(7)}  ${name}`,
      );
  }
  const commands = results.filter(({ row }) => row.isCommand).map(ratiosOf);
  if (commands.length > 1) {
    const means = commands[0].map((_, at) =>
      Math.exp(commands.reduce((sum, ratios) => sum + Math.log(ratios[at]), 0) / commands.length),
    );
    const title = `geometric mean of ${commands.length} command workloads`;
    lines.push(line(title.padEnd(26 + 3 * 12), ratioCells(means)));
  }
  return lines.join("\n");
}
