/** INFO commandstats, latencystats and errorstats */
import type { ServerView } from "../../views/server-view.ts";
import type { InfoLine } from "./info-line.ts";

export function commandLines({ statistics }: ServerView): readonly InfoLine[] {
  return statistics.commands().map((one) => {
    const microseconds = Math.round(one.microseconds);
    const perCall = (one.calls === 0 ? 0 : one.microseconds / one.calls).toFixed(2);
    const calls = `calls=${one.calls},usec=${microseconds},usec_per_call=${perCall}`;
    const refused = `rejected_calls=${one.rejectedCalls},failed_calls=${one.failedCalls}`;
    return [`cmdstat_${one.name}`, `${calls},${refused}`];
  });
}

/** Code words are bytes that scripts may have chosen. What has a meaning in INFO is "_" in them, as in Redis. */
export function errorLines({ statistics }: ServerView): readonly InfoLine[] {
  return statistics
    .errors()
    .map(([code, count]) => [`errorstat_${code.replaceAll(/[#:]/g, "_")}`, `count=${count}`]);
}

export function latencyLines({ settings, statistics }: ServerView): readonly InfoLine[] {
  const percentiles = settings.get("latency-tracking-info-percentiles") ?? "";
  const percents = percentiles.split(" ").filter((text) => text !== "");
  return statistics.commands().flatMap(({ name, latency }) => {
    if (latency === null || percents.length === 0) return [];
    const parts = percents.map((text) => `p${text}=${latency.percentile(Number(text)).toFixed(3)}`);
    return [[`latency_percentiles_usec_${name}`, parts.join(",")] as const];
  });
}
