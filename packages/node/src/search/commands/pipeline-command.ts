/** Declarations that FT.AGGREGATE and FT.HYBRID share. */
import { LEVEL_0_3 } from "../../engine/feature-level.ts";
import { LIMIT_OPTION } from "../../engine/commands/builders.ts";
import type { KeyContext, ReadCommand } from "../../engine/commands/command.ts";
import type { Cost } from "../../engine/commands/views/budget-view.ts";
import { isValue, type Value } from "./aggregate/values.ts";
import { checkedParts, definitionDigest, requireUnsharded, refusing } from "./search-command.ts";
import { summedStatistics } from "./shard-statistics.ts";

/** The cost of looking up one name in the largest schema. */
const NAME_NS = 3000;
const NAME_BYTES = 256;

export const PIPELINE_ARGUMENTS: string =
  "[LOAD <load: count:integer field...>] [GROUPBY <groupby: count:integer property... " +
  "[REDUCE <reduce: function count:integer argument... [AS name]>]>] " +
  "[APPLY <apply: expression AS name>] [FILTER condition] " +
  "[SORTBY <sortby: count:integer property_or_order... [MAX max:integer]>] " +
  `${LIMIT_OPTION} [PARAMS <params: count:integer name_or_value...>]`;

/** Adds the cost of resolving names. Expressions, rows and the reply are charged while the command runs. */
export function withPipeline(cost: Cost): Cost {
  return (estimate) => {
    cost(estimate);
    estimate.work(estimate.argv.count * NAME_NS);
    estimate.temporary(estimate.argv.count * NAME_BYTES);
  };
}

interface PipelineRun {
  run(): void;
  part(given: unknown): unknown;
  merge(states: readonly Value[]): undefined;
}

/** Declares how a command runs on one node and across shards. `start` parses the request. */
export function pipelineRuns(
  start: (context: KeyContext) => PipelineRun,
): Required<Pick<ReadCommand, "needsLevel" | "searches" | "run" | "acrossShards">> {
  return {
    needsLevel: LEVEL_0_3,
    searches: true,
    run: refusing((context: KeyContext) => {
      requireUnsharded(context);
      start(context).run();
    }),
    acrossShards: {
      part: refusing((context: KeyContext, given?: unknown) => start(context).part(given)),
      merge: refusing((context: KeyContext, parts: readonly unknown[]) => {
        const run = start(context);
        const statistics = summedStatistics(context, parts);
        if (statistics !== undefined) return statistics;
        const checked = checkedParts<StatePart>(context, parts, ({ state }) => isValue(state));
        return run.merge(checked.map(({ state }) => state));
      }),
    },
  };
}

interface StatePart {
  readonly digest: string | undefined;
  readonly state: Value;
}

/** Wraps what a shard has computed. Undefined means that the index is not ready yet. */
export function statePart(context: KeyContext, state: Value | undefined): StatePart | undefined {
  return state === undefined ? undefined : { digest: definitionDigest(context), state };
}
