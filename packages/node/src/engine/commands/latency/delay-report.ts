/** LATENCY DOCTOR: what was noted, and what to look at because of it. */
import type { LatencyEvent } from "../views/watching-view.ts";

/** What helps against the delays of an event. */
const ADVICE: Readonly<Record<string, string>> = {
  command:
    "SLOWLOG GET has the commands that took long. What reads whole collections (KEYS, HGETALL, SMEMBERS, LRANGE 0 -1) can be done in parts with SCAN and its kin.",
  "fast-command":
    "These commands do little. What holds them up is the machine: too few processors, memory that is swapped out, or large values. FERRITE.DOCTOR looks at it.",
  "expire-cycle":
    "Many keys, or large ones, expire at once. Times to live that differ a little spread the work.",
  "eviction-cycle": "maxmemory is reached all the time: more memory, or fewer and smaller keys.",
  "log-sync":
    "The disk takes long to confirm writes, and writes wait for it. FERRITE.DOCTOR measures the disk.",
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
