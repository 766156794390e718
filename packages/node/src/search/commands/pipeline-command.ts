/** Declarations that FT.AGGREGATE and FT.HYBRID share. */
import { LEVEL_0_3 } from "../../engine/feature-level.ts";
import { arg, block, multiple, optional } from "../../engine/commands/builders.ts";
import type { CommandArgument, KeyContext, ReadCommand } from "../../engine/commands/command.ts";
import type { Cost } from "../../engine/commands/views/budget-view.ts";
import { isValue, type Value } from "./aggregate/values.ts";
import { checkedParts, definitionDigest, SEARCH_FACTS } from "./search-command.ts";

/** The cost of looking up one name in the largest schema. */
const NAME_NS = 3000;
const NAME_BYTES = 256;

export const PIPELINE_FACTS: typeof SEARCH_FACTS &
  Pick<ReadCommand, "kind" | "flags" | "categories" | "searches"> = {
  ...SEARCH_FACTS,
  needsLevel: LEVEL_0_3,
  kind: "read",
  flags: ["readonly", "noscript"],
  categories: ["read", "slow", "search"],
  searches: true,
};

export function clause(token: string, ...parts: CommandArgument[]): CommandArgument {
  return { ...optional(block(token.toLowerCase(), ...parts)), token };
}

export function listOf(name: string): CommandArgument[] {
  return [arg("count", "integer"), multiple(arg(name, "string"))];
}

export const PIPELINE_ARGUMENTS: readonly CommandArgument[] = [
  clause("LOAD", ...listOf("field")),
  clause(
    "GROUPBY",
    ...listOf("property"),
    clause(
      "REDUCE",
      arg("function", "string"),
      ...listOf("argument"),
      optional(arg("name", "string", "AS")),
    ),
  ),
  clause("APPLY", arg("expression", "string"), arg("name", "string", "AS")),
  optional(arg("condition", "string", "FILTER")),
  clause("SORTBY", ...listOf("property_or_order"), optional(arg("max", "integer", "MAX"))),
  clause("LIMIT", arg("offset", "integer"), arg("count", "integer")),
  clause("PARAMS", ...listOf("name_or_value")),
];

/** Adds the cost of resolving names. Expressions, rows and the reply are charged while the command runs. */
export function withPipeline(cost: Cost): Cost {
  return (estimate) => {
    cost(estimate);
    estimate.work(estimate.argv.count * NAME_NS);
    estimate.temporary(estimate.argv.count * NAME_BYTES);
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

/** @throws SearchError */
export function statesOf(context: KeyContext, parts: readonly unknown[]): Value[] {
  return checkedParts<StatePart>(context, parts, ({ state }) => isValue(state)).map(
    ({ state }) => state,
  );
}
