/**
 * Runs test suites and prints the sum over all of them as the last line.
 *
 *     main.ts                  the quick tier
 *     main.ts --tier ci        another tier; `ci` adds its results to those of the previous run
 *     main.ts --verify         only the static checks and their tests
 *     main.ts unit smoke       only the named suites of the tier
 */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";

import { describeResults, ResultFile } from "./results.ts";
import { runStep } from "./run-step.ts";
import { tiers, verification, type Lane, type Plan } from "./steps.ts";

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
const { values, positionals } = parseArgs({
  options: { tier: { type: "string", default: "quick" }, verify: { type: "boolean" } },
  allowPositionals: true,
});

function choosePlan(): Plan {
  const plan = values.verify === true ? verification : tiers.get(values.tier);
  if (plan === undefined) {
    throw new RangeError(`unknown tier "${values.tier}"; use ${[...tiers.keys()].join(", ")}`);
  }
  const known = plan.flat(2).map(({ name }) => name);
  const unknown = positionals.filter((name) => !known.includes(name));
  if (unknown.length > 0) {
    throw new RangeError(`unknown suite ${unknown.join(", ")}; this tier has ${known.join(", ")}`);
  }
  return plan;
}

const abort = new AbortController();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => abort.abort());
}

const plan = choosePlan();
const results = new ResultFile(root, values.tier === "ci");
const startedMs = Date.now();

function elapsed(): string {
  const seconds = Math.round((Date.now() - startedMs) / 1000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
}

async function runLane(lane: Lane): Promise<void> {
  for (const step of lane) {
    if (abort.signal.aborted) return;
    if (positionals.length > 0 && !positionals.includes(step.name)) continue;
    const print = (line: string): void => console.log(`${elapsed()} [${step.name}] ${line}`);
    print("started");
    const result = await runStep(root, step, results, { abort: abort.signal, print });
    print(result.failed > 0 ? "FAILED" : "passed");
    results.add(result);
  }
}

for (const stage of plan) await Promise.all(stage.map(runLane));

const all = results.all();
console.log(`\n${describeResults(all)}`);
if (abort.signal.aborted || all.length === 0 || all.some((result) => result.failed > 0)) {
  process.exitCode = 1;
}
