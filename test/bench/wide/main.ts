/**
 * `pnpm bench wide [PATTERN...]`: every command family and whole jobs, on three nodes beside three Redis servers that sync every write.
 * It prints the rows from the worst upwards. A pattern is a regular expression for the names of rows, such as `^lua` or `hget/100000`.
 *
 *   --quick   checks only that the rows run
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { PeerSet } from "../peers/peer-set.ts";
import { respCall } from "../peers/resp-call.ts";
import { median } from "../statistics.ts";
import {
  GROWTH_WORKLOADS,
  pipelinesOf,
  stepsPerPipeline,
  WORKLOADS,
  type Workload,
} from "./commands.ts";
import { GROWTH_JOBS, JOBS, type JobRun } from "./jobs.ts";
import { measureLatency } from "./latency.ts";
import { Connection, rateOf } from "./pipelined.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { quick: { type: "boolean", default: false } },
});
const { warmupMs, roundMs, rounds, scale } = values.quick
  ? { warmupMs: 0, roundMs: 0, rounds: 1, scale: 0.01 }
  : { warmupMs: 600, roundMs: 200, rounds: 3, scale: 1 };
const isChosen = (name: string): boolean =>
  positionals.length === 0 || positionals.some((pattern) => new RegExp(pattern).test(name));

interface Row {
  readonly name: string;
  readonly ours: number;
  readonly theirs: number;
  readonly ratio: number;
}

const folder = mkdtempSync(join(tmpdir(), "ferrite-bench-"));
const peers = new PeerSet(folder);

async function emptyServer(isFerrite: boolean): Promise<number> {
  const [port] = (await peers.get(isFerrite ? "ferrite" : "replicatedRedis")).ports;
  await respCall(port, "FLUSHALL");
  return port;
}

async function jobRun(isFerrite: boolean, factor = 1): Promise<JobRun> {
  return { port: await emptyServer(isFerrite), isFerrite, peers, scale: scale * factor };
}

/** Fills and warms up a server, and returns a function that measures the steps per second. */
async function prepare(
  stack: DisposableStack,
  workload: Workload,
  size: number,
  isFerrite: boolean,
): Promise<() => Promise<number>> {
  const connection = stack.use(await Connection.open(await emptyServer(isFerrite)));
  await connection.sendAll(workload.fill?.(size) ?? []);
  const length = stepsPerPipeline(workload, size);
  const wait = workload.writes && !isFerrite ? [["WAIT", 1, 0]] : [];
  const pipelines = [...pipelinesOf(workload, size, length, wait)];
  let sent = 0;
  const send = (): Promise<void> => connection.send(pipelines[sent++ % pipelines.length]);
  await rateOf(isFerrite ? warmupMs : roundMs, send);
  return async () => length * (await rateOf(roundMs, send));
}

async function compare(name: string, workload: Workload, size: number): Promise<Row> {
  using stack = new DisposableStack();
  const theirs = await prepare(stack, workload, size, false);
  const ours = await prepare(stack, workload, size, true);
  const pairs: (readonly [number, number])[] = [];
  for (let round = 0; round < rounds; round++) pairs.push([await ours(), await theirs()]);
  return {
    name,
    ours: median(pairs.map(([rate]) => rate)),
    theirs: median(pairs.map(([, rate]) => rate)),
    ratio: median(pairs.map(([one, other]) => one / other)),
  };
}

async function measureAlone(workload: Workload, size: number): Promise<number> {
  using stack = new DisposableStack();
  const measure = await prepare(stack, workload, size, true);
  const rates: number[] = [];
  for (let round = 0; round < rounds; round++) rates.push(await measure());
  return median(rates);
}

function print(title: string, rows: readonly Row[]): void {
  if (rows.length === 0) return;
  console.log(`\n${title}`);
  for (const { name, ours, theirs, ratio } of rows) {
    const rates = [ours, theirs]
      .map((rate) => rate.toFixed(rate < 100 ? 2 : 0).padStart(10))
      .join("");
    console.log(`${ratio.toFixed(2).padStart(6)}  ${name.padEnd(26)}${rates}`);
  }
}

const worstFirst = (rows: readonly Row[]): Row[] => rows.toSorted((a, b) => a.ratio - b.ratio);

try {
  const commands: Row[] = [];
  for (const workload of WORKLOADS) {
    for (const size of workload.sizes) {
      const name = `${workload.name}/${size}`;
      if (isChosen(name)) commands.push(await compare(name, workload, size));
    }
  }
  print(
    "Commands: ratio, name/size, and steps per second of Ferrite and Redis",
    worstFirst(commands),
  );
  const logSum = commands.reduce((sum, { ratio }) => sum + Math.log(ratio), 0);
  if (commands.length > 0)
    console.log(
      `${Math.exp(logSum / commands.length)
        .toFixed(2)
        .padStart(6)}  geometric mean of ${commands.length}`,
    );

  const jobs: Row[] = [];
  for (const [name, job] of [...JOBS].filter(([name]) => isChosen(name))) {
    const [theirs, ours] = [await job(await jobRun(false)), await job(await jobRun(true))];
    jobs.push({ name, ours, theirs, ratio: ours / theirs });
  }
  print("Jobs, run once: ratio, name, and items per second of Ferrite and Redis", worstFirst(jobs));

  const growth: Row[] = [];
  for (const workload of GROWTH_WORKLOADS.filter(({ name }) => isChosen(name))) {
    const [small, large] = workload.sizes;
    const [ours, theirs] = [
      await measureAlone(workload, small),
      await measureAlone(workload, large),
    ];
    growth.push({ name: `${workload.name}/${small}`, ours, theirs, ratio: ours / theirs });
  }
  for (const [name, job] of [...GROWTH_JOBS].filter(([name]) => isChosen(name))) {
    const [ours, theirs] = [await job(await jobRun(true)), await job(await jobRun(true, 10))];
    growth.push({ name, ours, theirs, ratio: ours / theirs });
  }
  print(
    "Growth of the time at ten times the size, and steps per second at both sizes",
    worstFirst(growth).toReversed(),
  );

  if (isChosen("latency")) {
    console.log(`\nRedis, ${await measureLatency(await jobRun(false))}`);
    console.log(`Ferrite, ${await measureLatency(await jobRun(true))}`);
  }
} finally {
  await peers.close();
  rmSync(folder, { recursive: true, force: true });
}
