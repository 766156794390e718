/** LATENCY DOCTOR: what was noted, and what to look at because of it. */
import type { LatencyEvent } from "../views/watching-view.ts";

/** What helps against the delays of an event. */
const ADVICE: Readonly<Record<string, string>> = {
  command:
    "SLOWLOG GET lists the slow commands. Replace commands that read entire collections (KEYS, " +
    "HGETALL, SMEMBERS, LRANGE 0 -1) with incremental ones such as SCAN.",
  "fast-command":
    "These commands are normally fast. Check for CPU shortage, swapping or large values. " +
    "FERRITE.DOCTOR checks the host.",
  "expire-cycle":
    "Many keys, or large keys, expire at the same time. Add jitter to their TTLs to spread the " +
    "work.",
  "eviction-cycle":
    "The node keeps reaching maxmemory. Add memory, or store fewer or smaller keys.",
  "log-sync": "Disk syncs are slow and delay writes. FERRITE.DOCTOR measures the disk.",
};

export function delayReport(
  events: readonly LatencyEvent[],
  { isOff, nowSeconds }: { readonly isOff: boolean; readonly nowSeconds: number },
): string {
  if (events.length === 0) {
    return isOff
      ? "Delays are not noted: latency-monitor-threshold is 0. CONFIG SET latency-monitor-threshold 100 notes those of 100 ms and more.\n"
      : "There was no delay of latency-monitor-threshold or more.\n";
  }
  const lines = events.map((event, index) => `${index + 1}. ${eventLine(event, nowSeconds)}`);
  const advice = events.flatMap(({ name }) => ADVICE[name] ?? []).map((text) => `- ${text}`);
  return ["Delays:", "", ...lines, "", "What helps:", "", ...advice, ""].join("\n");
}

function eventLine({ name, samples, worstMilliseconds }: LatencyEvent, nowSeconds: number): string {
  const total = samples.reduce((sum, { milliseconds }) => sum + milliseconds, 0);
  const average = Math.round(total / Math.max(1, samples.length));
  const last = samples.at(-1);
  const ago = Math.max(0, Math.floor(nowSeconds - (last?.atSeconds ?? nowSeconds)));
  return `${name}: in ${samples.length} seconds, ${average} ms on average, ${worstMilliseconds} ms at worst, the last one ${ago} s ago.`;
}
