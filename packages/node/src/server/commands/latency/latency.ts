/** LATENCY and its subcommands. */
import { container } from "../../../engine/commands/builders.ts";
import { edge, type EdgeContext } from "../edge-command.ts";
import type { ContainerCommand, EdgeCommand } from "../../../engine/commands/command.ts";
import { quotedArgument } from "../../../engine/commands/registry/refusal.ts";
import type { CommandCounts } from "../../monitoring/statistics.ts";
import { delayGraph, delayReport } from "./delay-graph.ts";
import { mapOf, replyValue } from "../replies.ts";
import { helpCommand } from "../../../engine/commands/registry/help.ts";

const latencyLatest: EdgeCommand = edge("latency|latest", "server", {
  summary: "Returns the latest latency sample of each event",
  since: "2.8.13",
  flags: ["admin", "noscript", "loading", "stale"],
  tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"],
  skipsAudit: true,
  run({ reply, server }) {
    const rows = server.watch.latency.events().map(({ name, samples, worstMilliseconds }) => {
      const last = samples.at(-1);
      return [name, last?.atSeconds ?? 0, last?.milliseconds ?? 0, worstMilliseconds];
    });
    replyValue(reply, rows);
  },
});

const latencyHistory: EdgeCommand = edge("latency|history", "server", {
  summary: "Returns the latency samples of an event",
  since: "2.8.13",
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: "event",
  tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"],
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

const latencyHistogram: EdgeCommand = edge("latency|histogram", "server", {
  summary: "Returns the latency distribution of commands",
  differs:
    "`calls` counts all calls, but the distribution is based on the sampled calls (see `SLOWLOG " +
    "GET`)",
  complexity: "O(N) where N is the number of commands shown",
  since: "7.0.0",
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: "[command...]",
  tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"],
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

const latencyGraph: EdgeCommand = edge("latency|graph", "server", {
  summary: "Returns a latency graph for an event",
  since: "2.8.13",
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: "event",
  tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"],
  run({ argv, reply, server }) {
    const name = argv.latin1(2);
    const event = server.watch.latency.events().find((one) => one.name === name);
    if (event === undefined) {
      return reply.error(`ERR No samples available for event '${quotedArgument(argv, 2)}'`);
    }
    return reply.verbatim("txt", delayGraph(event, Math.floor(server.nowMs() / 1000)));
  },
});

const latencyDoctor: EdgeCommand = edge("latency|doctor", "server", {
  summary: "Returns a human-readable latency analysis report",
  differs: "the report uses Ferrite's own wording",
  since: "2.8.13",
  flags: ["admin", "noscript", "loading", "stale"],
  tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"],
  run({ reply, server }) {
    const isOff = server.settings.get("latency-monitor-threshold") === "0";
    const events = server.watch.latency.events();
    reply.verbatim("txt", delayReport(events, { isOff, nowSeconds: server.nowMs() / 1000 }));
  },
});

const latencyReset: EdgeCommand = edge("latency|reset", "server", {
  summary: "Resets the recorded latency samples",
  since: "2.8.13",
  flags: ["admin", "noscript", "loading", "stale"],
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
