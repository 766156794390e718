/**
 * The simulator's command line.
 *
 *   pnpm sim --seeds N [--from S] [--jobs P] [--kept]   run N seeds in P processes; --kept adds those of seeds.txt
 *   pnpm sim --seeds N --from 1000001                   the seeds above a million move values to disk; every fifth has three shards
 *   pnpm sim --seed X [--trace]                         run one seed twice and check that both runs are identical
 *   pnpm sim --seed X --shrink                          shrink a failing run
 *     with --skip-faults-after N, --safety-ms T         run a prefix of the same run
 *   pnpm sim --canary NAME                              plant a defect and check that it is caught
 */
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import {
  ALL_FAULTS_WITHIN_SEEDS,
  COMMON_FAULTS,
  RARE_FAULTS,
  TIERING_FAULTS,
  TIERING_FAULTS_WITHIN_SEEDS,
} from "./fault-kinds.ts";
import { keptSeeds } from "./regression-seeds.ts";
import { isTieredMove, simulateTieredMove } from "./shards/tiered-move.ts";
import { shrink } from "./shrink.ts";
import { newTally, runInProcesses, type Tally } from "./parallel-runs.ts";
import { CANARIES } from "./world/canary.ts";
import {
  TIERING_SEEDS_FROM,
  type SimulationOptions,
  type SimulationResult,
} from "./world/simulation.ts";
import { simulate as simulateGroup } from "./world/world.ts";

/** A planted defect must be caught within this many seeds. */
const CANARY_SEEDS_MAX = 300;
/** Every Nth seed runs twice, to check determinism. */
const REPEAT_EVERY = 50;

const { values } = parseArgs({
  options: {
    seeds: { type: "string" },
    seed: { type: "string" },
    from: { type: "string", default: "1" },
    jobs: { type: "string", default: "1" },
    canary: { type: "string" },
    trace: { type: "boolean", default: false },
    kept: { type: "boolean", default: false },
    shrink: { type: "boolean", default: false },
    "skip-faults-after": { type: "string" },
    "safety-ms": { type: "string" },
    /** Internal: a child process of `--jobs` sends its totals to the parent. */
    tally: { type: "boolean", default: false },
  },
});

function simulate(options: SimulationOptions): Promise<SimulationResult> {
  const { seed } = options;
  return isTieredMove(seed) ? Promise.resolve(simulateTieredMove(seed)) : simulateGroup(options);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function wholeNumber(text: string, name: string): number {
  const value = Number(text);
  if (Number.isSafeInteger(value) && value >= 0) return value;
  print(`--${name} takes a whole number, not "${text}"`);
  return process.exit(2);
}

function report(result: SimulationResult): void {
  print(
    `seed ${result.seed} FAILED after ${(result.virtualMs / 1000).toFixed(1)} virtual seconds, trace ${result.traceHash}`,
  );
  for (const problem of result.problems.slice(0, 10)) print(`  ${problem}`);
  print(`  to repeat: pnpm sim --seed ${result.seed} --trace`);
}

/** Options for the full run, or for a prefix of it. */
function runOptions(seed: number): SimulationOptions {
  const { "skip-faults-after": strikes, "safety-ms": safety } = values;
  return {
    seed,
    ...(strikes === undefined ? {} : { strikesMax: wholeNumber(strikes, "skip-faults-after") }),
    ...(safety === undefined ? {} : { safetyMs: wholeNumber(safety, "safety-ms") }),
  };
}

async function runOne(seed: number): Promise<number> {
  const options = runOptions(seed);
  const first = await simulate(values.trace ? { ...options, onTrace: print } : options);
  const second = await simulate(options);
  if (first.problems.length > 0) report(first);
  print(
    `seed ${seed}: ${first.steps} steps, ${first.appends} writes, ${first.reads} reads, trace ${first.traceHash}`,
  );
  for (const [kind, count] of first.faults) print(`  ${kind}: ${count}`);
  if (first.traceHash !== second.traceHash) {
    print(`  the second run differs: ${second.traceHash}`);
    return 1;
  }
  print("  the second run is identical");
  return first.problems.length === 0 ? 0 : 1;
}

async function runShrink(seed: number): Promise<number> {
  const shrunk = await shrink(seed);
  if (shrunk === null) {
    print(`seed ${seed} does not fail`);
    return 0;
  }
  const { options, result, runs } = shrunk;
  report(result);
  const { strikesMax, safetyMs } = options;
  const parts = [
    ...(strikesMax === undefined ? [] : [`--skip-faults-after ${strikesMax}`]),
    ...(safetyMs === undefined ? [] : [`--safety-ms ${safetyMs}`]),
  ];
  print(`  shrunk after ${runs} runs: pnpm sim --seed ${seed} ${parts.join(" ")} --trace`);
  return 1;
}

/** Runs the regression seeds. */
async function runKept(tally: Tally): Promise<void> {
  for (const { seed, history } of keptSeeds()) {
    const result = await simulate({ seed });
    if (result.problems.length === 0) {
      tally.passed++;
      continue;
    }
    tally.failed++;
    report(result);
    print(`  originally found: ${history}`);
  }
}

async function runHere(count: number, from: number): Promise<Tally> {
  const tally = newTally();
  const cpuBefore = process.cpuUsage();
  for (let seed = from; seed < from + count; seed++) {
    const result = await simulate({ seed });
    tally.virtualMs += result.virtualMs;
    tally.operations += result.appends + result.reads;
    tally.steps += result.steps;
    for (const [kind, times] of result.faults)
      tally.faults[kind] = (tally.faults[kind] ?? 0) + times;
    const isRepeated = seed % REPEAT_EVERY === 0;
    const differs = isRepeated && (await simulate({ seed })).traceHash !== result.traceHash;
    if (differs) print(`seed ${seed} is not the same in a second run`);
    if (result.problems.length > 0) report(result);
    if (differs || result.problems.length > 0) tally.failed++;
    else tally.passed++;
  }
  const { user, system } = process.cpuUsage(cpuBefore);
  tally.cpuMs = (user + system) / 1000;
  return tally;
}

async function runMany(count: number, from: number): Promise<number> {
  const startedMs = performance.now();
  const jobs = wholeNumber(values.jobs, "jobs");
  const program = fileURLToPath(import.meta.url);
  const tally =
    jobs <= 1
      ? await runHere(count, from)
      : await runInProcesses({ program, from, count, jobs, options: [] });
  if (values.tally) {
    process.send!(tally);
    return 0;
  }
  if (values.kept) await runKept(tally);
  printTotals(tally, performance.now() - startedMs);
  const missing = expectedFaults(count, from).filter((kind) => tally.faults[kind] === undefined);
  for (const kind of missing) print(`no seed had this fault: ${kind}`);
  return tally.failed === 0 && missing.length === 0 ? 0 : 1;
}

function expectedFaults(count: number, from: number): readonly string[] {
  if (from > TIERING_SEEDS_FROM) return count < TIERING_FAULTS_WITHIN_SEEDS ? [] : TIERING_FAULTS;
  return count < ALL_FAULTS_WITHIN_SEEDS ? [] : [...COMMON_FAULTS, ...RARE_FAULTS];
}

function printTotals(tally: Tally, wallMs: number): void {
  const { virtualMs, cpuMs } = tally;
  const byName = Object.entries(tally.faults).sort(([left], [right]) => left.localeCompare(right));
  for (const [kind, times] of byName) print(`  ${kind}: ${times}`);
  print(
    `${(virtualMs / 3_600_000).toFixed(2)} virtual hours, ${tally.operations} operations, ${tally.steps} steps ` +
      `in ${(wallMs / 1000).toFixed(0)} s, ${(cpuMs / 1000).toFixed(0)} s of CPU time ` +
      `(${(virtualMs / cpuMs).toFixed(0)} times real time on one core)`,
  );
  print(`sim: ${tally.passed} passed, ${tally.failed} failed`);
}

async function runCanary(name: string): Promise<number> {
  const canary = CANARIES[name];
  if (canary === undefined) {
    print(`no such canary: ${name}; there are ${Object.keys(CANARIES).join(", ")}`);
    return 2;
  }
  for (let seed = 1; seed <= CANARY_SEEDS_MAX; seed++) {
    const result = await simulate({ seed, canary });
    if (result.problems.length === 0) continue;
    print(`canary ${name}: caught by seed ${seed}: ${result.problems[0].split("\n")[0]}`);
    return 0;
  }
  print(`canary ${name}: NOT caught by ${CANARY_SEEDS_MAX} seeds`);
  return 1;
}

if (values.canary !== undefined) process.exitCode = await runCanary(values.canary);
else if (values.seed !== undefined && values.shrink)
  process.exitCode = await runShrink(wholeNumber(values.seed, "seed"));
else if (values.seed !== undefined)
  process.exitCode = await runOne(wholeNumber(values.seed, "seed"));
else
  process.exitCode = await runMany(
    wholeNumber(values.seeds ?? "100", "seeds"),
    wholeNumber(values.from, "from"),
  );
