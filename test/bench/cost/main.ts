/**
 * `pnpm bench cost [ROW...]`: the instructions per request of a leader, a follower and redis-server, worst ratio first. `ROW` is a name,
 * or else a regular expression such as `^lua`. The exit status is 1 if a row has risen above `figures.json` or has failed.
 *
 *   --list           prints the names of the rows
 *   --jobs N         counts in N processes at once; the default is one for each core
 *   --functions N    also prints the leader's N most expensive functions
 *   --no-follower    counts only the leader
 *   --redis          counts Redis again instead of using its recorded figure
 *   --commit COMMIT  measures the product code of that commit instead of this checkout's
 *   --record         writes the figures to `figures.json` instead of checking them
 *   --baseline       with --commit, writes them to `baseline.json`
 *   --processes      counts the system calls and copied bytes of real nodes instead, for the rows with many clients
 *
 * With these options, the figures are only printed:
 *
 *   --level LEVEL    the clients' read consistency
 *   --no-inlining    counts every function on its own
 *   --warmup N       warms up N times as long, to show whether V8 had finished optimizing
 */
import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { BenchError } from "../errors.ts";
import { REDIS_SERVER, versionOf } from "../peers/programs.ts";
import { BASELINE_FILE, FIGURES_FILE, recordRow, rises } from "./figures.ts";
import { measureRows } from "./measurement.ts";
import { buildProgram } from "./program.ts";
import { ROWS, selectRows, type Row } from "./rows.ts";
import { renderTable, type Result } from "./table.ts";
import { WORKLOADS } from "./workloads.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  allowNegative: true,
  options: {
    list: { type: "boolean", default: false },
    jobs: { type: "string", default: String(availableParallelism()) },
    functions: { type: "string" },
    follower: { type: "boolean", default: true },
    redis: { type: "boolean", default: false },
    commit: { type: "string" },
    record: { type: "boolean", default: false },
    baseline: { type: "boolean", default: false },
    processes: { type: "boolean", default: false },
    level: { type: "string" },
    inlining: { type: "boolean", default: true },
    warmup: { type: "string", default: "1" },
  },
});

function positive(option: string, text: string): number {
  if (!/^[1-9]\d*$/.test(text))
    throw new BenchError(`--${option} needs a positive whole number, not ${text}`);
  return Number(text);
}

async function countInstructions(rows: readonly Row[], folder: string): Promise<void> {
  const { commit, level, inlining, follower, record, baseline } = values;
  const functionCount =
    values.functions === undefined ? 0 : positive("functions", values.functions);
  const warmupFactor = positive("warmup", values.warmup);
  const jobs = positive("jobs", values.jobs);
  const isStandard = level === undefined && inlining && warmupFactor === 1;
  if ((record || baseline) && !(isStandard && follower))
    throw new BenchError(
      "figures are not recorded with --level, --no-inlining, --warmup or --no-follower",
    );
  if (baseline && commit === undefined) throw new BenchError("--baseline needs --commit");
  for (const program of ["valgrind", "cc"])
    if (versionOf(program) === null) throw new BenchError(`${program} is not installed`);
  if (versionOf(REDIS_SERVER)?.includes(" v=8.8.") !== true)
    throw new BenchError("REDIS_SERVER must name Redis 8.8; run source .ci/tools first");

  const names = ROWS.map(({ name }) => name);
  const results: Result[] = [];
  const failures: string[] = [];
  await measureRows(rows, await buildProgram(folder, commit), {
    jobs,
    level,
    inlining,
    warmupFactor,
    byFunction: functionCount > 0,
    countsFollower: follower,
    recountsRedis: values.redis,
    failed(row, error) {
      failures.push(`${row.name}: ${error.message}`);
      console.error(failures.at(-1));
    },
    measured(result) {
      const { row, cost, recorded, requestCount } = result;
      results.push(result);
      console.error(`${results.length}/${rows.length} ${row.name}: ${cost.leader}`);
      if (baseline) recordRow(BASELINE_FILE, names, row.name, cost, commit);
      if (record) recordRow(FIGURES_FILE, names, row.name, cost);
      if (baseline || record || !isStandard) return;
      const advice = `If that is intended, run pnpm bench cost --record ${row.name}`;
      failures.push(
        ...rises(recorded, cost, requestCount).map((rise) => `${row.name}: ${rise}. ${advice}`),
      );
    },
  });
  console.log(`\n${renderTable(results, functionCount)}`);
  for (const failure of failures) console.error(failure);
  if (failures.length > 0) process.exitCode = 1;
}

async function countProcesses(rows: readonly Row[], folder: string): Promise<void> {
  const names = rows.map(({ name }) => name).filter((name) => name in WORKLOADS);
  if (names.length === 0)
    throw new BenchError(`the rows of --processes are ${Object.keys(WORKLOADS).join(", ")}`);
  const { printProcessCosts } = await import("./processes.ts");
  await printProcessCosts(names, folder);
}

const folder = mkdtempSync(join(tmpdir(), "ferrite-cost-"));
process.once("exit", () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(2));
try {
  const rows = selectRows(positionals);
  if (values.list) console.log(rows.map(({ name }) => name).join("\n"));
  else await (values.processes ? countProcesses : countInstructions)(rows, folder);
} catch (error) {
  if (!(error instanceof BenchError)) throw error;
  console.error(`bench: ${error.message}`);
  process.exitCode = 2;
}
