import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import type { CommandStatistic } from "../views/server-view.ts";

/** LATENCY HISTOGRAM [command ...] */
export const latencyHistogram: EdgeCommand = {
  kind: "edge",
  name: "latency|histogram",
  summary: "Returns the latency distribution of commands",
  differs:
    "`calls` counts all calls, but the distribution is based on the sampled calls (see `SLOWLOG " +
    "GET`)",
  complexity: "O(N) where N is the number of commands shown",
  since: "7.0.0",
  group: "server",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "loading", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [{ name: "command", type: "string", flags: ["optional", "multiple"] }],
  tips: ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"],
  run: runHistogram,
};

function runHistogram({ argv, reply, server }: EdgeContext): void {
  const known = server.statistics.commands().filter(({ latency }) => latency !== null);
  const chosen = argv.count === 2 ? known : asked(argv, known);
  reply.map(chosen.length);
  for (const { name, calls, latency } of chosen) {
    const shares = latency?.shares() ?? [];
    reply.bulkText(name);
    reply.map(2);
    reply.bulkText("calls");
    reply.integer(calls);
    reply.bulkText("histogram_usec");
    reply.map(shares.length);
    for (const [microseconds, share] of shares) {
      reply.integer(microseconds);
      reply.integer(Math.round(share * calls));
    }
  }
}

/** In the order they are asked for. A container stands for its sub-commands. */
function asked(
  argv: EdgeContext["argv"],
  known: readonly CommandStatistic[],
): readonly CommandStatistic[] {
  const chosen: CommandStatistic[] = [];
  for (let index = 2; index < argv.count; index++) {
    const wanted = argv.latin1(index).toLowerCase();
    chosen.push(...known.filter(({ name }) => name === wanted || name.startsWith(`${wanted}|`)));
  }
  return chosen;
}
