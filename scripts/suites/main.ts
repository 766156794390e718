/**
 * Runs a tier of tests and prints the sum over all of them as the last line.
 *
 *     main.ts                       the quick tier
 *     main.ts --tier ci             the CI tier, which adds its results to those of the previous run
 *     main.ts --tier long           the long tier, which skips what has already passed on this tree
 *     main.ts --verify              only the static checks and their tests
 *     main.ts smoke test/sim/shards only these stages, steps or test files of the tier
 */
import { join } from "node:path";
import { parseArgs } from "node:util";

import { runPlan } from "./run-plan.ts";
import { tiers, verification } from "./steps.ts";

const { values, positionals } = parseArgs({
  options: { tier: { type: "string", default: "quick" }, verify: { type: "boolean" } },
  allowPositionals: true,
});
const plan = values.verify === true ? verification : tiers.get(values.tier);
if (plan === undefined) {
  throw new RangeError(`unknown tier "${values.tier}"; use ${[...tiers.keys()].join(", ")}`);
}

const abort = new AbortController();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => abort.abort());
}

const hasPassed = await runPlan(plan, {
  root: join(import.meta.dirname, "../.."),
  selection: positionals,
  mode: values.tier === "long" ? "resume" : values.tier === "ci" ? "append" : "new",
  abort: abort.signal,
  print: console.log,
});
if (!hasPassed) process.exitCode = 1;
