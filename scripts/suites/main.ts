/**
 * Runs the suites and prints one sum over all of them as the last line.
 *
 *     main.ts                 what fits in 25 minutes on two cores
 *     main.ts --long          the longer ones; adds to the sum of the run before
 *     main.ts --verify        the gates and their canaries only
 *     main.ts unit "sim"      the named ones
 *     main.ts --with NAME     one more than it would be; `--without NAME`: one less
 */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";

import { describeResults, ResultFile } from "./results.ts";
import { runStep } from "./run-step.ts";
import { isPresent, steps, type Step } from "./steps.ts";

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
const { values, positionals } = parseArgs({
  options: {
    long: { type: "boolean" },
    verify: { type: "boolean" },
    with: { type: "string", multiple: true, default: [] },
    without: { type: "string", multiple: true, default: [] },
  },
  allowPositionals: true,
});

function choose(): readonly Step[] {
  const named = [...positionals, ...values.with, ...values.without];
  const unknown = named.filter((name) => !steps.some((step) => step.name === name));
  if (unknown.length > 0) {
    const known = steps.map((step) => `"${step.name}"`).join(", ");
    throw new RangeError(`no suite is called ${unknown.join(", ")}; there are ${known}`);
  }
  return steps
    .filter((step) => isAskedFor(step) || values.with.includes(step.name))
    .filter((step) => !values.without.includes(step.name));
}

function isAskedFor(step: Step): boolean {
  if (positionals.length > 0) return positionals.includes(step.name);
  return values.verify === true ? step.verify : step.long === (values.long ?? false);
}

const abort = new AbortController();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => abort.abort());
}

const results = new ResultFile(root, values.long ?? false);

/** One after the other. */
async function run(chosen: readonly Step[], output: "inherit" | "atItsEnd"): Promise<void> {
  for (const step of chosen) {
    if (abort.signal.aborted) {
      return;
    }
    if (!isPresent(root, step)) {
      console.log(`\n== ${step.name}: absent, ${step.needs} is not in this tree`);
      continue;
    }
    console.log(`\n== ${step.name}${output === "inherit" ? "" : ", beside the others"}`);
    results.add(await runStep(root, step, results, { abort: abort.signal, output }));
  }
}

const chosen = choose();
const quick = chosen.filter(({ verify }) => verify);
const besides = chosen.filter(({ niceness }) => niceness > 0);
const rest = chosen.filter((step) => !quick.includes(step) && !besides.includes(step));
await run(quick, "inherit");
if (rest.length === 0) {
  await run(besides, "inherit");
} else {
  // A program that is not beside others measures: it comes last, and alone.
  const measuring = rest.filter(({ kind }) => kind === "program");
  const waiting = rest.filter((step) => !measuring.includes(step));
  // Tests have timeouts, so they are not to starve each other; programs take whatever is left.
  const programs = besides.filter(({ kind }) => kind === "program");
  const tests = besides.filter((step) => !programs.includes(step));
  await Promise.all([run(programs, "atItsEnd"), run(tests, "atItsEnd"), run(waiting, "inherit")]);
  await run(measuring, "inherit");
}

const all = results.all();
console.log(`\n${describeResults(all)}`);
if (abort.signal.aborted || all.length === 0 || all.some((result) => result.failed > 0)) {
  process.exitCode = 1;
}
