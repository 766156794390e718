import { existsSync } from "node:fs";
import { join } from "node:path";

/**
 * What `npm test` consists of, in order: what answers quickly comes first.
 *
 * - `gate`: a program that checks the tree and counts as one test.
 * - `vitest`: a project of vitest.config.ts; its tests are counted one by one.
 * - `program`: a suite with a program of its own that counts as one test.
 */
export interface Step {
  readonly name: string;
  readonly kind: "gate" | "vitest" | "program";
  /** Arguments for Node.js, below the root; for `vitest` derived from the name. */
  readonly args: readonly string[];
  /** The step needs this file or folder; while it is not in the tree, the step is reported absent. */
  readonly needs: string;
  /** Part of `pnpm verify`. */
  readonly verify: boolean;
  /** Runs only with `--long`. */
  readonly long: boolean;
  /**
   * Above 0 it runs beside the suites that wait for real processes most of the time, and takes what they leave: by so much it lets them go
   * first, as `nice` counts.
   */
  readonly niceness: number;
  /** Several times what it takes when the machine has nothing else to do: only one that hangs is ended. */
  readonly timeoutMs: number;
}

const MINUTE_MS = 60_000;

function gate(name: string, ...args: string[]): Step {
  return {
    name,
    kind: "gate",
    args,
    needs: args[0],
    verify: true,
    long: false,
    niceness: 0,
    timeoutMs: 5 * MINUTE_MS,
  };
}

function vitest(name: string, needs: string, minutes: number, long: boolean): Step {
  const args = ["node_modules/vitest/vitest.mjs", "run", "--project", name];
  const timeoutMs = minutes * MINUTE_MS;
  const verify = name === "repository";
  return { name, kind: "vitest", args, needs, verify, long, niceness: 0, timeoutMs };
}

function program(name: string, args: readonly string[], minutes: number, long: boolean): Step {
  const needs = args.find((arg) => arg.endsWith(".ts"))!;
  const timeoutMs = minutes * MINUTE_MS;
  return { name, kind: "program", args, needs, verify: false, long, niceness: 0, timeoutMs };
}

/** For what looks at no clock: beside one busy process it gets a seventieth of a core, and stands still for seconds. */
const COMPUTING = 19;
/** For what has real sockets, threads and timeouts too: a quarter of a core. */
const TIMED = 5;

function beside(niceness: number, step: Step): Step {
  return { ...step, niceness };
}

const SIM = ["--conditions=@ferrite/source", "--disable-warning=ExperimentalWarning"];

/** One row of each kind. */
const SMOKE_ROWS =
  "set-50,set-follower,set-50-p16,set-etcd-50,get,get-p16,lpush,zpopmin,xadd,lrange-100,sinter,acl-get-restricted," +
  "bare-set-follower,bare-get,bare-blpop-p50,acl-denied,auth-flood,tls-get,at-rest-set,gap-hash,memory,memory-zset";

export const steps: readonly Step[] = [
  gate("format", "node_modules/oxfmt/bin/oxfmt", "--check"),
  gate(
    "lint",
    "node_modules/oxlint/bin/oxlint",
    "--type-aware",
    "--report-unused-disable-directives",
  ),
  gate("types", "node_modules/typescript/bin/tsc", "-b"),
  gate("boundaries", "scripts/boundaries.ts"),
  gate("tidy", "scripts/tidy.ts"),
  gate("knip", "node_modules/knip/bin/knip.js"),
  vitest("repository", "test/repository", 20, false),
  beside(TIMED, vitest("unit", "packages", 60, false)),
  beside(COMPUTING, vitest("sim", "test/sim", 40, false)),
  vitest("compat", "test/compat", 30, false),
  vitest("e2e", "test/e2e", 50, false),

  beside(
    COMPUTING,
    program(
      "sim seeds",
      [...SIM, "test/sim/main.ts", "--kept", "--seeds", "500", "--jobs", "2"],
      60,
      true,
    ),
  ),
  beside(
    COMPUTING,
    program("mutations", [...SIM, "test/sim/mutations/main.ts", "--jobs", "2"], 60, true),
  ),
  beside(TIMED, vitest("stored", "test/promises/stored-data", 40, true)),
  vitest("package", "test/package", 20, true),
  vitest("promises", "test/promises", 40, true),
  vitest("security", "test/security", 40, true),
  // It also looks for input that takes long.
  vitest("fuzz", "test/fuzz", 30, true),
  vitest("chaos", "test/chaos", 30, true),
  program("bench smoke", ["test/bench/main.ts", "--quick", "--rows", SMOKE_ROWS], 20, true),
];

/** Is what the step works on in the tree at all? */
export function isPresent(root: string, step: Step): boolean {
  return existsSync(join(root, step.needs));
}
