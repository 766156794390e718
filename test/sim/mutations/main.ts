/**
 * Mutation testing: plants known defects one at a time and requires the simulator to catch each.
 *
 *   pnpm mutations [--only R04,C01]   run all mutations or the given ones; --jobs P uses P processes
 *   pnpm mutations --part 2/4         run the second of four equal parts
 *   pnpm mutations --list             list the mutations
 *   pnpm mutations --json FILE        write the results to a file
 *
 * Each mutation runs in its own process, so that patched modules do not leak into the next. Exits with 1 if a mutation
 * is missed or does not run, or if the unmodified code fails one of the same runs.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs, promisify } from "node:util";
import { MUTATIONS } from "./catalogue/all.ts";
import type { HuntResult } from "./hunt.ts";
import type { Hunt, Mutation } from "./mutation.ts";
import { NOT_APPLICABLE } from "./not-applicable.ts";
import { prepareSources } from "./prepared-sources.ts";

/** CPU time limit for one mutation, even if seeds remain. */
const HUNT_SECONDS_MAX = 240;
/** CPU time limit for repeating all runs with the unmodified code. */
const PROOF_SECONDS_MAX = 600;
/** A hung process is killed after this multiple of its CPU limit in wall-clock time. */
const CLOCK_FACTOR = 4;

interface Catch {
  readonly mutation: Mutation;
  /** The kind of run, as in `Hunt.in`. */
  readonly in: string;
  readonly seed: number;
  readonly check: string;
}

const run = promisify(execFile);
/** Kills the child processes on exit. They never yield, so they would not notice that the parent is gone. */
const ending = new AbortController();

const { values } = parseArgs({
  options: {
    only: { type: "string" },
    part: { type: "string", default: "1/1" },
    jobs: { type: "string", default: "1" },
    list: { type: "boolean", default: false },
    json: { type: "string" },
  },
});

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function hunt(
  name: string,
  secondsMax: number,
  hunts: readonly Hunt[],
  prepared = "",
): Promise<HuntResult> {
  const program = fileURLToPath(new URL("hunt.ts", import.meta.url));
  const { stdout } = await run(
    process.execPath,
    [
      "--conditions=@ferrite/source",
      "--disable-warning=ExperimentalWarning",
      program,
      name,
      String(secondsMax),
      JSON.stringify(hunts),
      prepared,
    ],
    { timeout: CLOCK_FACTOR * secondsMax * 1000, signal: ending.signal },
  );
  return JSON.parse(stdout) as HuntResult;
}

function chosen(): readonly Mutation[] {
  if (values.only === undefined) {
    const [part, count] = values.part.split("/").map(Number);
    const share = MUTATIONS.filter((_, index) => index % count === part - 1);
    if (share.length === 0) throw new RangeError(`--part takes a fraction such as 2/4`);
    return share;
  }
  const wanted = values.only.split(",");
  const found = MUTATIONS.filter(({ id, bugs }) =>
    wanted.some((name) => id === name || bugs.includes(name)),
  );
  if (found.length === 0) throw new RangeError(`no mutation is called ${values.only}`);
  return found;
}

function list(): void {
  for (const { id, title, hunts } of MUTATIONS) {
    print(`${id.padEnd(12)} ${title}  (${hunts.map((each) => each.in).join(", ")})`);
  }
  for (const [id, reason] of NOT_APPLICABLE) print(`${id.padEnd(12)} not applicable: ${reason}`);
}

interface Hunted {
  readonly catches: readonly Catch[];
  readonly missed: readonly string[];
}

/** Runs the selected mutations, `--jobs` at a time. */
async function huntAll(prepared: string): Promise<Hunted> {
  const catches: Catch[] = [];
  const missed: string[] = [];
  const left = chosen().values();
  const work = async (): Promise<void> => {
    for (const mutation of left) {
      const result = await hunt(mutation.id, HUNT_SECONDS_MAX, mutation.hunts, prepared);
      const { caught, runs, elapsedMs } = result;
      const seconds = `${(elapsedMs / 1000).toFixed(1)} s`;
      if (caught === null) {
        missed.push(mutation.id);
        print(`${mutation.id.padEnd(12)} NOT CAUGHT by ${runs} runs in ${seconds}`);
        continue;
      }
      catches.push({ mutation, in: caught.in, seed: caught.seed, check: caught.check });
      print(
        `${mutation.id.padEnd(12)} ${caught.check}, ${caught.in} seed ${caught.seed}, ${seconds}`,
      );
    }
  };
  await Promise.all(Array.from({ length: jobs() }, work));
  return { catches, missed };
}

function jobs(): number {
  const count = Number(values.jobs);
  if (Number.isSafeInteger(count) && count > 0) return count;
  throw new RangeError(`--jobs takes a positive integer, not "${values.jobs}"`);
}

/** Checks that the same runs pass without any mutation. */
async function proveHarmless(catches: readonly Catch[]): Promise<boolean> {
  const wanted = new Map<string, Hunt>();
  for (const { mutation, in: run, seed } of catches) {
    const { firstSeed = 1 } = mutation.hunts.find((each) => each.in === run)!;
    const key = `${run} from ${firstSeed}`;
    const seedsMax = Math.max(wanted.get(key)?.seedsMax ?? 0, seed - firstSeed + 1);
    wanted.set(key, { in: run, seedsMax, firstSeed });
  }
  const hunts = [...wanted.values()];
  const { caught, runs, elapsedMs } = await hunt("none", PROOF_SECONDS_MAX, hunts);
  const planned = hunts.reduce((sum, { seedsMax }) => sum + seedsMax, 0);
  if (caught === null && runs === planned) {
    print(`the unmodified code passes the same ${runs} runs (${(elapsedMs / 1000).toFixed(1)} s)`);
    return true;
  }
  print(
    caught === null
      ? `the unmodified code: only ${runs} of ${planned} runs in time`
      : `the unmodified code FAILS ${caught.in} seed ${caught.seed}: ${caught.problem}`,
  );
  return false;
}

function writeDown(path: string, catches: readonly Catch[]): void {
  const results = catches.map(({ mutation, ...caught }) => ({ id: mutation.id, ...caught }));
  writeFileSync(path, `${JSON.stringify(results, null, 2)}\n`);
}

if (values.list) {
  list();
} else {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-mutations-"));
  process.once("exit", () => {
    ending.abort();
    rmSync(folder, { recursive: true, force: true });
  });
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.once(signal, () => process.exit(128 + constants.signals[signal]));
  }
  const prepared = join(folder, "sources");
  await prepareSources(prepared);
  const { catches, missed } = await huntAll(prepared);
  const isHarmless = await proveHarmless(catches);
  const count = catches.length + missed.length;
  print(
    `mutations: ${catches.length} of ${count} caught${missed.length > 0 ? `, missed ${missed.join(", ")}` : ""}`,
  );
  if (missed.length > 0 || !isHarmless) process.exitCode = 1;
  else if (values.json !== undefined) writeDown(values.json, catches);
}
