/**
 * Applies one mutation in this process and runs the simulator until a check fails. main.ts starts this program and
 * reads the line of JSON that it prints.
 *
 *   node --conditions=@ferrite/source hunt.ts MUTATION|none SECONDS_MAX PLAN_JSON [PREPARED_SOURCES]
 */
import { MUTATIONS } from "./catalogue/all.ts";
import { checkName } from "./check-name.ts";
import { loadMutation } from "./loader.ts";
import type { Hunt } from "./mutation.ts";
import { usePreparedSources } from "./prepared-sources.ts";

export interface HuntResult {
  /** Null if no check failed. */
  readonly caught: {
    /** The kind of run, as in `Hunt.in`. */
    readonly in: string;
    readonly seed: number;
    readonly check: string;
    readonly problem: string;
  } | null;
  /** Total number of runs. */
  readonly runs: number;
  readonly elapsedMs: number;
}

const [name = "", secondsMax = "60", plan = "[]", prepared = ""] = process.argv.slice(2);
const hunts = JSON.parse(plan) as readonly Hunt[];
const mutation = MUTATIONS.find(({ id }) => id === name);
if (mutation === undefined && name !== "none") throw new RangeError(`no mutation ${name}`);
if (prepared !== "") usePreparedSources(prepared);
const loaded = mutation === undefined ? null : loadMutation(mutation);

// Imported after the load hook is registered, so that it loads the mutated code.
const { runOf } = await import("./runs.ts");
loaded?.checkLoaded();

/** The limit is CPU time, because this process has the lowest priority and may mostly wait while other suites run. */
function processorSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

async function search(): Promise<HuntResult> {
  const startedMs = performance.now();
  let runs = 0;
  let broken: string | null = null;
  for (const hunt of hunts) {
    const run = runOf(hunt.in);
    const { firstSeed = 1 } = hunt;
    for (let seed = firstSeed; seed < firstSeed + hunt.seedsMax; seed++) {
      if (processorSeconds() > Number(secondsMax)) break;
      runs++;
      for (const problem of await run(seed)) {
        const check = checkName(problem);
        if (check === null) {
          // The mutated code crashed without failing a check. That is no catch, so try the next seed.
          broken ??= problem;
          break;
        }
        const caught = { in: hunt.in, seed, check, problem };
        return { caught, runs, elapsedMs: performance.now() - startedMs };
      }
    }
  }
  if (broken !== null) throw new Error(`the mutation does not run: ${broken}`);
  return { caught: null, runs, elapsedMs: performance.now() - startedMs };
}

process.stdout.write(`${JSON.stringify(await search())}\n`);
