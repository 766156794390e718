/**
 * `pnpm bench cpu-time [ROW...]`: the CPU time of a request, by stage and process. Unlike a throughput ratio, it is
 * stable on a busy machine. It needs a build, because it runs the compiled, unbundled files.
 *
 * Each row runs twice, because the profiler itself takes much time. The first run gives the times, and the profiled run
 * divides them into stages.
 *
 *   --seconds N     measured time of a row
 *   --functions N   also prints the N most expensive functions
 *   --profiles DIR  keeps the profiles, which browsers' developer tools can open
 */
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { BenchError } from "../errors.ts";
import { startFerrite } from "../peers/ferrite.ts";
import { infoField } from "../peers/peer.ts";
import { PeerSet } from "../peers/peer-set.ts";
import { allRows } from "../rows/all-rows.ts";
import type { Row } from "../rows/row.ts";
import { fullSettings } from "../settings.ts";
import { sharesOf, type Span } from "./cpu-profile.ts";
import { renderBudget, type NodeBudget, type RowBudget } from "./render-budget.ts";
import { threadTimes, timesSince, type Thread } from "./thread-times.ts";

const DEFAULT_ROWS = ["set-50", "set-50-p16", "get", "get-p16"];
/** Time for connecting and the first round trips, before CPU time is measured. */
const SETTLE_MS = 500;
/** The wait before the first row: a node loads its HTTP routes ten seconds after it starts. */
const START_MS = 12_000;

const program = fileURLToPath(new URL("../../../packages/cli/dist/bin.js", import.meta.url));

interface Measured {
  readonly row: Row;
  readonly span: Span;
  readonly operationsPerSecond: number;
  /** The microseconds of each thread, by process ID, with the leader first. */
  readonly times: ReadonlyMap<number, ReadonlyMap<Thread, number>>;
}

const nowUs = (): number => Number(process.hrtime.bigint() / 1000n);

async function measure(row: Row, peers: PeerSet, number: number): Promise<Measured> {
  const { ports } = await peers.get("ferrite");
  const processes = await Promise.all(
    ports.map(async (port) => Number(await infoField(port, "server", "process_id"))),
  );
  const settings = { ...fullSettings, durationMs: seconds * 1000 };
  // A warm-up for the JIT compiler.
  await row.ours.measure({ peers, settings, number: -number });
  const measuring = row.ours.measure({ peers, settings, number: 3 * number });
  await delay(settings.warmupMs + SETTLE_MS);
  const fromUs = nowUs();
  const before = processes.map(threadTimes);
  await delay(settings.durationMs - SETTLE_MS);
  const times = new Map(
    processes.map((id, at) => [id, timesSince(before[at], threadTimes(id))] as const),
  );
  const span = { fromUs, toUs: nowUs() };
  return { row, span, operationsPerSecond: (await measuring).value, times };
}

/** The profiles are written when the processes exit. */
function budgets(
  folder: string,
  timed: readonly Measured[],
  profiled: readonly Measured[],
): readonly RowBudget[] {
  const spans = profiled.map(({ span }) => span);
  const shares = [...profiled[0].times.keys()].map((id) => {
    const file = readdirSync(folder).find(
      (name) => name.split(".")[3] === String(id) && name.split(".")[4] === "0",
    );
    if (file === undefined) throw new BenchError(`process ${id} has left no profile`);
    return sharesOf(join(folder, file), spans);
  });
  return timed.map(({ row, span, operationsPerSecond, times }, at) => {
    const operations = (operationsPerSecond * (span.toUs - span.fromUs)) / 1e6;
    const nodes = [...times.values()].map((threads, node): NodeBudget => ({
      threadsUs: new Map([...threads].map(([name, time]) => [name, time / operations])),
      shares: shares[node][at],
    }));
    return { title: row.title, operationsPerSecond, nodes };
  });
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: "string", default: "4" },
    functions: { type: "string", default: "0" },
    profiles: { type: "string" },
  },
});
const seconds = Number(values.seconds);
const ids = positionals.length === 0 ? DEFAULT_ROWS : positionals;
const rows = ids.map((id) => {
  const row = allRows.find((candidate) => candidate.id === id);
  if (row?.ours.peer !== "ferrite")
    throw new BenchError(`no row that measures a Ferrite cluster is called ${id}`);
  return row;
});

const folder = mkdtempSync(join(tmpdir(), "ferrite-budget-"));
const profiles = resolve(values.profiles ?? join(folder, "profiles"));
mkdirSync(profiles, { recursive: true });

async function measureRows(name: string, environment: Record<string, string>): Promise<Measured[]> {
  const peers = new PeerSet(join(folder, name), {
    ferrite: (data) => startFerrite(data, [], { program, environment }),
  });
  try {
    await peers.get("ferrite");
    await delay(START_MS);
    const measured: Measured[] = [];
    for (const [at, row] of rows.entries()) measured.push(await measure(row, peers, at + 1));
    return measured;
  } finally {
    await peers.close();
  }
}

try {
  const timed = await measureRows("timed", {});
  const profiler = { NODE_OPTIONS: `--cpu-prof --cpu-prof-dir=${profiles}` };
  for (const budget of budgets(profiles, timed, await measureRows("profiled", profiler))) {
    process.stdout.write(`${renderBudget(budget, Number(values.functions))}\n\n`);
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
