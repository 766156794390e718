/** Renders unavailability windows as a text histogram. */
import { statisticsOf } from "../gaps.ts";

/** The upper bounds of the buckets. Longer windows get a bucket of their own. */
const BUCKETS_MS = [5, 10, 20, 35, 50, 75, 100, 150, 250, 400, 600, 800, 1200, 2000, 5000];

export function renderHistogram(gapsMs: readonly number[]): string {
  const statistics = statisticsOf(gapsMs);
  if (statistics === null) return "no gaps were measured";
  const { count, p50Ms, p99Ms, maxMs } = statistics;
  const ends = [...BUCKETS_MS, Infinity];
  const counts = ends.map((end, at) => {
    const start = ends[at - 1] ?? 0;
    return gapsMs.filter((gap) => gap > start && gap <= end).length;
  });
  const first = counts.findIndex((each) => each > 0);
  const last = counts.findLastIndex((each) => each > 0);
  const lines = counts.slice(first, last + 1).map((each, at) => {
    const end = ends[first + at];
    const label = end === Infinity ? "longer" : `up to ${end} ms`;
    return `${label.padStart(13)} | ${"#".repeat(each)}${each > 0 ? ` ${each}` : ""}`;
  });
  const [p50, p99, max] = [p50Ms, p99Ms, maxMs].map((ms) => ms.toFixed(0));
  return [`${count} gaps: median ${p50} ms, p99 ${p99} ms, longest ${max} ms`, ...lines].join("\n");
}
