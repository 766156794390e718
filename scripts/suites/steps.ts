/** Defines the steps of each test tier, and which of them run in parallel. `test/tiers.ts` assigns the test files. */
import type { SuiteName, Tier } from "../../test/tiers.ts";

export interface Step {
  readonly name: string;
  /** The tests of a vitest project are counted one by one; a program counts as one test. */
  readonly kind: "vitest" | "program";
  /** Arguments for Node.js, relative to the root. */
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Added to the process's nice value, so that it uses only the CPU time that other lanes leave. */
  readonly niceness: number;
  /** The timeout is several times the step's usual duration, so that only a step that hangs is stopped. */
  readonly timeoutMs: number;
}

/** The steps of a lane run one after another. */
export type Lane = readonly Step[];
/** Stages run one after another, and the lanes of a stage run side by side. */
export type Plan = readonly (readonly Lane[])[];

const MINUTE_MS = 60_000;
/** The niceness of work that never reads a clock. Such work still gets a tenth of a normal process's CPU time. */
const BACKGROUND = 10;
/** The niceness of tests that have real sockets and timeouts but mostly compute. */
const LOW = 5;

function program(name: string, minutes: number, ...args: string[]): Step {
  return { name, kind: "program", args, niceness: 0, timeoutMs: minutes * MINUTE_MS };
}

function simulator(name: string, minutes: number, ...args: string[]): Step {
  const flags = ["--conditions=@ferrite/source", "--disable-warning=ExperimentalWarning"];
  return program(name, minutes, ...flags, ...args);
}

/** Makes the steps that run vitest projects in one tier. */
function suitesOf(tier: Tier, minutes: number): (name: SuiteName, workers?: number) => Step {
  return (name, workers = 1) => {
    const args = ["run", "--project", name, "--maxWorkers", String(workers)];
    const step = program(name, minutes, "node_modules/vitest/vitest.mjs", ...args);
    return { ...step, kind: "vitest", env: { TEST_TIER: tier } };
  };
}

function nice(niceness: number, lane: Lane): Lane {
  return lane.map((step) => ({ ...step, niceness }));
}

const quick = suitesOf("quick", 30);
const ci = suitesOf("ci", 50);
const long = suitesOf("long", 120);

const LINT = ["--type-aware", "--report-unused-disable-directives"];
const checks: Lane = [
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

const SEEDS = "test/sim/main.ts";
const fewSeeds = simulator("sim seeds", 30, SEEDS, "--seeds", "3");
const keptSeeds = simulator("kept seeds", 50, SEEDS, "--kept", "--seeds", "1");
const manySeeds = simulator("sim seeds", 120, SEEDS, "--seeds", "500", "--jobs", "2");
const COLD_SEEDS = ["--seeds", "30", "--from", "1000001", "--jobs", "2"];
const coldSeeds = simulator("sim seeds with tiering", 120, SEEDS, ...COLD_SEEDS);
const mutations = simulator("mutations", 120, "test/sim/mutations/main.ts", "--jobs", "2");
/** The tests that compare commands with redis-server, with every eligible value on disk. */
const spilled: Step = {
  ...ci("compat"),
  name: "compat with cold values",
  env: { TEST_TIER: "ci", SPILL_ALL: "1" },
};
const spilledUnits: Step = {
  ...quick("unit"),
  name: "transcripts with cold values",
  args: [...quick("unit").args, "packages/node/test/engine/commands"],
  env: { TEST_TIER: "quick", SPILL_ALL: "1" },
};
const cost = program("cost", 120, "test/bench/cost/main.ts");
const bench = program("bench smoke", 20, "test/bench/main.ts", "--quick", "--rows", SMOKE_ROWS);
const wide = simulator("wide smoke", 20, "test/bench/wide/main.ts", "--quick");
const SMALL_TIERING = "--data 64 --maxmemory 8 --seconds 0.5 --drained 500".split(" ");
const tiering = simulator("tiering smoke", 20, "test/bench/tiering/main.ts", ...SMALL_TIERING);

export const verification: Plan = [[[...checks, quick("repository", 2)]]];

export const tiers: ReadonlyMap<string, Plan> = new Map<Tier, Plan>([
  [
    "quick",
    [
      [
        [...checks, quick("repository"), quick("smoke"), quick("sim"), fewSeeds],
        [quick("unit", 2)],
      ],
    ],
  ],
  [
    "ci",
    [
      [
        [ci("e2e", 2), ci("unit")],
        [ci("security"), ci("upgrade")],
        [ci("compat"), ci("repository")],
      ],
    ],
  ],
  [
    "long",
    [
      [
        [
          long("manual"),
          long("package"),
          long("e2e"),
          long("security"),
          long("fuzz"),
          long("chaos"),
        ],
        nice(LOW, [
          long("unit"),
          long("compat"),
          long("upgrade"),
          long("repository"),
          spilled,
          spilledUnits,
          cost,
        ]),
        nice(BACKGROUND, [mutations, keptSeeds, manySeeds, coldSeeds, long("sim")]),
      ],
      // The benchmarks run alone, because other suites would distort their figures.
      [[bench, wide, tiering]],
    ],
  ],
]);
