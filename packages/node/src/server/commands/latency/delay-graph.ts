/** The text output of LATENCY GRAPH and LATENCY DOCTOR. The graph has one column per sample, labelled with its age. */
import type { LatencyEvent, LatencySample } from "../../monitoring/slow-log.ts";

const COLUMNS_MAX = 80;
const ROWS = 4;
/** The characters for the top of a column, by height. The rows below it show bars. */
const STEPS = "_o#";
const MINUTE = 60;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

export function delayGraph(event: LatencyEvent, nowSeconds: number): string {
  const { name, samples, worstMilliseconds } = event;
  const delays = samples.map(({ milliseconds }) => milliseconds);
  const low = Math.min(...delays);
  const high = Math.max(...delays);
  const parts: string[] = [];
  for (let start = 0; start < samples.length; start += COLUMNS_MAX) {
    const columns = samples.slice(start, start + COLUMNS_MAX);
    parts.push(
      drawing(columns, { low, high, nowSeconds })
        .map((row) => `${row}\n`)
        .join(""),
    );
  }
  const heading = `${name} - high ${high} ms, low ${low} ms (all time high ${worstMilliseconds} ms)`;
  return `${heading}\n${"-".repeat(COLUMNS_MAX)}\n${parts.join("\n")}`;
}

function drawing(
  samples: readonly LatencySample[],
  scale: { readonly low: number; readonly high: number; readonly nowSeconds: number },
): string[] {
  const steps = ROWS * STEPS.length;
  const range = Math.max(1, scale.high - scale.low);
  const heights = samples.map(({ milliseconds }) =>
    Math.min(steps - 1, Math.floor(((milliseconds - scale.low) * steps) / range)),
  );
  const labels = samples.map(({ atSeconds }) => age(Math.max(0, scale.nowSeconds - atSeconds)));
  const rows = Array.from({ length: ROWS }, (_, row) => {
    const floor = (ROWS - row - 1) * STEPS.length;
    return heights.map((height) => characterAt(height - floor)).join("");
  });
  const labelRows = Math.max(...labels.map((label) => label.length));
  const below = Array.from({ length: labelRows }, (_, row) =>
    labels.map((label) => label[row] ?? " ").join(""),
  );
  return [...rows, " ".repeat(samples.length), ...below];
}

/** `height` is relative to the bottom of the row. */
function characterAt(height: number): string {
  if (height < 0) return " ";
  return STEPS[height] ?? "|";
}

function age(seconds: number): string {
  if (seconds < MINUTE) return `${seconds}s`;
  if (seconds < HOUR) return `${Math.floor(seconds / MINUTE)}m`;
  if (seconds < DAY) return `${Math.floor(seconds / HOUR)}h`;
  return `${Math.floor(seconds / DAY)}d`;
}

/** LATENCY DOCTOR's advice for each event. */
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
