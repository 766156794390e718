/** Defines the steps of each test tier, and which of them run in parallel. `test/tiers.ts` assigns the test files. */
import { availableParallelism } from "node:os";

import { onlyComputes, SUITES, testFiles, type SuiteName, type Tier } from "../../test/tiers.ts";

export interface Step {
  readonly name: string;
  /** Arguments for Node.js, relative to the root. */
  readonly args: readonly string[];
  /** The test files, if the step runs vitest. Any other program counts as one test. */
  readonly files?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The timeout is several times the step's usual duration, so that only a step that hangs is stopped. */
  readonly timeoutMs: number;
}

export interface Stage {
  readonly name: string;
  readonly stepsAtOnce: number;
  /** The steps start in this order, so the longest ones come first. */
  readonly steps: readonly Step[];
}

/** Stages run one after another. */
export type Plan = readonly Stage[];

const MINUTE_MS = 60_000;
const SUITE_MINUTES: Readonly<Record<Tier, number>> = { quick: 30, ci: 50, long: 240 };

function program(name: string, minutes: number, ...args: string[]): Step {
  return { name, args, timeoutMs: minutes * MINUTE_MS };
}

function fromSource(name: string, minutes: number, ...args: string[]): Step {
  const flags = ["--conditions=@ferrite/source", "--disable-warning=ExperimentalWarning"];
  return program(name, minutes, ...flags, ...args);
}

/** Runs the files that a tier has of some suites, in one vitest process. */
function suites(tier: Tier, names: readonly SuiteName[], workers = 1): Required<Step> {
  const args = ["run", `--maxWorkers=${workers}`, ...names.map((name) => `--project=${name}`)];
  return {
    ...program(names.join(", "), SUITE_MINUTES[tier], "node_modules/vitest/vitest.mjs", ...args),
    files: names.flatMap((name) => testFiles(name, tier)),
    env: { TEST_TIER: tier },
  };
}

function only(step: Required<Step>, isWanted: (file: string) => boolean): Required<Step> {
  return { ...step, files: step.files.filter(isWanted) };
}

/** Repeats a step with every eligible value on disk. */
function withColdValues(name: string, step: Required<Step>): Step {
  return { ...step, name, env: { ...step.env, SPILL_ALL: "1" } };
}

/** Splits a program that takes `--part`, so that a killed run loses little and both cores stay busy. */
function inParts(count: number, step: Step): Step[] {
  return Array.from({ length: count }, (_, index) => `${index + 1}/${count}`).map((part) => ({
    ...step,
    name: `${step.name} ${part}`,
    args: [...step.args, "--part", part],
  }));
}

const LINT = ["--type-aware", "--report-unused-disable-directives"];
const checks: readonly Step[] = [
  program("format", 10, "node_modules/oxfmt/bin/oxfmt", "--check"),
  program("boundaries", 10, "scripts/boundaries.ts"),
  program("tidy", 10, "scripts/tidy.ts"),
  program("types", 10, "node_modules/typescript/bin/tsc", "-b"),
  program("lint", 10, "node_modules/oxlint/bin/oxlint", ...LINT),
  program("knip", 10, "node_modules/knip/bin/knip.js"),
];

/** The benchmark's smoke run measures one row of each kind. */
const SMOKE_ROWS =
  "set-50,set-follower,set-50-p16,set-etcd-50,get,get-p16,lpush,zpopmin,xadd,lrange-100,sinter,acl-get-restricted," +
  "bare-set-follower,bare-get,bare-blpop-p50,acl-denied,auth-flood,tls-get,at-rest-set,gap-hash,memory,memory-zset";

/** The rows of BullMQ and of many clients. The nightly workflow counts all rows in a job of its own. */
const MAIN_COST_ROWS = "^[^/]+$";

const SEEDS = "test/sim/main.ts";
const SMALL_TIERING = "--data 64 --maxmemory 8 --seconds 0.5 --drained 500".split(" ");

export const verification: Plan = [
  { name: "checks", stepsAtOnce: 1, steps: [...checks, suites("quick", ["repository"], 2)] },
];

const quick: Stage = {
  name: "quick",
  stepsAtOnce: 2,
  steps: [
    suites("quick", ["unit"], 2),
    ...checks,
    ...(["repository", "smoke", "sim"] as const).map((name) => suites("quick", [name])),
    fromSource("sim seeds", 30, SEEDS, "--seeds", "3"),
  ],
};

const ci: Stage = {
  name: "ci",
  stepsAtOnce: 3,
  steps: [
    suites("ci", ["e2e"], 2),
    ...(["upgrade", "compat", "security", "unit", "repository"] as const).map((name) =>
      suites("ci", [name]),
    ),
  ],
};

const ALL_SUITES = Object.keys(SUITES) as SuiteName[];

/** These tests mostly wait, so several run at once. No work that needs the CPU runs beside them. */
const realTime: Stage = {
  name: "real-time",
  stepsAtOnce: 1,
  steps: [
    { ...only(suites("long", ALL_SUITES, 4), (file) => !onlyComputes(file)), name: "processes" },
    withColdValues("compat with cold values", suites("ci", ["compat"], 3)),
  ],
};

/** Each of these steps keeps one core busy, and none depends on a timeout. */
const computing: Stage = {
  name: "computing",
  stepsAtOnce: availableParallelism(),
  steps: [
    fromSource("sim seeds", 120, SEEDS, "--seeds", "500"),
    ...(["unit", "sim", "compat", "fuzz"] as const).map((name) =>
      only(suites("long", [name]), onlyComputes),
    ),
    program("cost", 60, "test/bench/cost/main.ts", "--jobs", "1", MAIN_COST_ROWS),
    ...inParts(4, fromSource("mutations", 60, "test/sim/mutations/main.ts")),
    fromSource("sim seeds with tiering", 60, SEEDS, "--seeds", "30", "--from", "1000001"),
    fromSource("regression seeds", 50, SEEDS, "--kept", "--seeds", "1"),
    withColdValues(
      "transcripts with cold values",
      only(suites("quick", ["unit"]), (file) => file.includes("/test/engine/commands/")),
    ),
  ],
};

/** These runs only check that the benchmarks work. Each has real timeouts and uses both cores. */
const benchmarks: Stage = {
  name: "benchmarks",
  stepsAtOnce: 1,
  steps: [
    program("bench smoke", 20, "test/bench/main.ts", "--quick", "--rows", SMOKE_ROWS),
    fromSource("wide smoke", 20, "test/bench/wide/main.ts", "--quick"),
    fromSource("tiering smoke", 20, "test/bench/tiering/main.ts", ...SMALL_TIERING),
  ],
};

export const tiers: ReadonlyMap<string, Plan> = new Map<Tier, Plan>([
  ["quick", [quick]],
  ["ci", [ci]],
  ["long", [computing, realTime, benchmarks]],
]);
