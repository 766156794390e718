/** LATENCY and its subcommands. */
import { container } from "../../engine/commands/builders.ts";
import { edge, type EdgeContext } from "./edge-command.ts";
import type { ContainerCommand, EdgeCommand } from "../../engine/commands/command.ts";
import { quotedArgument } from "../../engine/commands/registry/refusal.ts";
import type { CommandCounts } from "../monitoring/statistics.ts";
import { mapOf, replyValue } from "./replies.ts";
import { helpCommand } from "../../engine/commands/registry/help.ts";
import type { LatencyEvent, LatencySample } from "../monitoring/slow-log.ts";

const COLUMNS_MAX = 80;
const ROWS = 4;
/** The characters for the top of a column, by height. The rows below it show bars. */
const STEPS = "_o#";
const MINUTE = 60;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** LATENCY GRAPH has one column per sample, labelled with its age. */
function delayGraph(event: LatencyEvent, nowSeconds: number): string {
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

const FACTS = {
  group: "server",
  since: "2.8.13",
  flags: ["admin", "noscript", "loading", "stale"],
  tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"],
} as const;

const latencyLatest: EdgeCommand = edge("latency|latest", FACTS, {
  summary: "Returns the latest latency sample of each event",
  skipsAudit: true,
  run({ reply, server }) {
    const rows = server.watch.latency.events().map(({ name, samples, worstMilliseconds }) => {
      const last = samples.at(-1);
      return [name, last?.atSeconds ?? 0, last?.milliseconds ?? 0, worstMilliseconds];
    });
    replyValue(reply, rows);
  },
});

const latencyHistory: EdgeCommand = edge("latency|history", FACTS, {
  summary: "Returns the latency samples of an event",
  syntax: "event",
  run({ argv, reply, server }) {
    const name = argv.latin1(2);
    const samples =
      server.watch.latency.events().find((event) => event.name === name)?.samples ?? [];
    replyValue(
      reply,
      samples.map(({ atSeconds, milliseconds }) => [atSeconds, milliseconds]),
    );
  },
});

const latencyHistogram: EdgeCommand = edge("latency|histogram", FACTS, {
  summary: "Returns the latency distribution of commands",
  differs:
    "`calls` counts all calls, but the distribution is based on the sampled calls (see `SLOWLOG " +
    "GET`)",
  complexity: "O(N) where N is the number of commands shown",
  since: "7.0.0",
  syntax: "[command...]",
  skipsAudit: true,
  run({ argv, reply, server }) {
    const known = server.statistics.commands().filter(({ latency }) => latency !== null);
    const chosen = argv.count === 2 ? known : asked(argv, known);
    const rows = chosen.map(({ name, calls, latency }) => {
      const counts = (latency?.shares() ?? []).map(
        ([end, share]) => [end, Math.round(share * calls)] as const,
      );
      return [name, { calls, histogram_usec: mapOf(counts) }] as const;
    });
    replyValue(reply, mapOf(rows));
  },
});

/** Returns the statistics in request order. A container's name selects all its subcommands. */
function asked(
  argv: EdgeContext["argv"],
  known: readonly CommandCounts[],
): readonly CommandCounts[] {
  const chosen: CommandCounts[] = [];
  for (let index = 2; index < argv.count; index++) {
    const wanted = argv.latin1(index).toLowerCase();
    chosen.push(...known.filter(({ name }) => name === wanted || name.startsWith(`${wanted}|`)));
  }
  return chosen;
}

const latencyGraph: EdgeCommand = edge("latency|graph", FACTS, {
  summary: "Returns a latency graph for an event",
  syntax: "event",
  run({ argv, reply, server }) {
    const name = argv.latin1(2);
    const event = server.watch.latency.events().find((one) => one.name === name);
    if (event === undefined) {
      return reply.error(`ERR No samples available for event '${quotedArgument(argv, 2)}'`);
    }
    return reply.verbatim("txt", delayGraph(event, Math.floor(server.nowMs() / 1000)));
  },
});

const latencyDoctor: EdgeCommand = edge("latency|doctor", FACTS, {
  summary: "Returns a human-readable latency analysis report",
  differs: "the report uses Ferrite's own wording",
  run({ reply, server }) {
    const isOff = server.settings.get("latency-monitor-threshold") === "0";
    const events = server.watch.latency.events();
    reply.verbatim("txt", delayReport(events, { isOff, nowSeconds: server.nowMs() / 1000 }));
  },
});

const latencyReset: EdgeCommand = edge("latency|reset", FACTS, {
  summary: "Resets the recorded latency samples",
  syntax: "[event...]",
  tips: ["request_policy:all_nodes", "response_policy:agg_sum"],
  run({ argv, reply, server }) {
    const { latency } = server.watch;
    if (argv.count === 2) return reply.integer(latency.reset());
    let count = 0;
    for (let index = 2; index < argv.count; index++) count += latency.reset(argv.latin1(index));
    return reply.integer(count);
  },
});

const latencyHelp: EdgeCommand = helpCommand("latency", { group: "server", since: "2.8.13" }, [
  "DOCTOR",
  "    Return a human readable latency analysis report.",
  "GRAPH <event>",
  "    Return an ASCII latency graph for the <event> class.",
  "HISTORY <event>",
  "    Return time-latency samples for the <event> class.",
  "LATEST",
  "    Return the latest latency samples for all events.",
  "RESET [<event> ...]",
  "    Reset latency data of one or more <event> classes.",
  "    (default: reset all data for all event classes)",
  "HISTOGRAM [COMMAND ...]",
  "    Return a cumulative distribution of latencies in the format of a histogram for the specified command names.",
  "    If no commands are specified then all histograms are replied.",
]);

export const latency: ContainerCommand = container("latency", "server", {
  summary: "A container for latency diagnostics commands",
  since: "2.8.13",
  subcommands: [
    latencyDoctor,
    latencyGraph,
    latencyHelp,
    latencyHistogram,
    latencyHistory,
    latencyLatest,
    latencyReset,
  ],
});
