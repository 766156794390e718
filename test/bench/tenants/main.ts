/**
 * A BullMQ application shares three nodes with a second user that has quotas and misbehaves in three ways. Each such phase lies between
 * two in which the application is alone, and is compared with their mean.
 *
 *   pnpm bench tenants [--seconds 10] [--rounds 1] [--phases scripts,flood,fill]
 */
import { once } from "node:events";
import { parseArgs } from "node:util";
import { Queue, Worker } from "bullmq";
import { pause, TestCluster } from "../../e2e/harness/cluster.ts";
import type { RespClient } from "../../e2e/harness/resp-client.ts";
import { addTenant, ENDLESS_SCRIPT, ferrite, logIn, PASSWORD } from "../../e2e/tenants/tenants.ts";
import { BenchError } from "../errors.ts";
import { median } from "../statistics.ts";

const QUOTAS = "batch:* 32mb";
const RULES = ["work-limit=20", "work-per-sec=50"];
const NODES = [0, 1, 2];
/** Each producer adds its next job when the last has been completed. */
const PRODUCERS = 16;
const SETTLE_MS = 1500;
const RATE_MIN = 0.7;
const P99_MS_MAX = 100;

let written = 0;
const times = (count: number, make: () => string[]): string[][] =>
  Array.from({ length: count }, make);

/** The pipeline that each of the second user's three connections repeats. */
const PHASES: Readonly<Record<string, () => string[][]>> = {
  scripts: () => times(3, () => ["EVAL", ENDLESS_SCRIPT, "0"]),
  flood: () => times(2000, () => (written++ % 2 ? ["INCR", "batch:n"] : ["GET", "batch:n"])),
  fill: () => times(100, () => ["SET", `batch:${written++}`, "x".repeat(10_000)]),
};

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "10" },
    rounds: { type: "string", default: "1" },
    phases: { type: "string", default: Object.keys(PHASES).join() },
  },
});
const durationMs = Number(values.seconds) * 1000;
const phases = values.phases.split(",");
if (!phases.every((phase) => Object.hasOwn(PHASES, phase)))
  throw new BenchError(`--phases takes a list of: ${Object.keys(PHASES).join(", ")}`);

interface Measured {
  readonly jobsPerSecond: number;
  /** From before `Queue.add` until the worker has completed the job. */
  readonly p99Ms: number;
}

interface Disturbed extends Measured {
  /** The line of `ferrite doctor` that names the second user. */
  readonly finding: string | undefined;
}

class Application {
  readonly errors: string[] = [];
  readonly #queue: Queue;
  readonly #worker: Worker;
  readonly #waiting = new Map<string, () => void>();
  #jobCount = 0;

  constructor(cluster: TestCluster) {
    const optionsAt = (node: number) => ({
      prefix: "shop",
      connection: { port: cluster.nodes[node].port, username: "shop", password: PASSWORD },
    });
    this.#queue = new Queue("jobs", optionsAt(0));
    this.#worker = new Worker("jobs", () => Promise.resolve(), {
      ...optionsAt(1),
      concurrency: PRODUCERS,
      removeOnComplete: { count: 100 },
    });
    this.#worker.on("completed", ({ id }) => this.#waiting.get(id!)?.());
    this.#worker.on("error", ({ message }) => this.errors.push(message));
    this.#queue.on("error", ({ message }) => this.errors.push(message));
  }

  async ready(): Promise<void> {
    await once(this.#worker, "ready");
  }

  async measure(forMs: number): Promise<Measured> {
    const startMs = performance.now();
    const latencies: number[] = [];
    const produce = async (): Promise<void> => {
      for (let nowMs = startMs; nowMs < startMs + forMs; nowMs = performance.now()) {
        const jobId = `job-${this.#jobCount++}`;
        const completed = new Promise<void>((resolve) => this.#waiting.set(jobId, resolve));
        await this.#queue.add("job", { to: "user" }, { jobId });
        await completed;
        this.#waiting.delete(jobId);
        latencies.push(performance.now() - nowMs);
      }
    };
    await Promise.all(Array.from({ length: PRODUCERS }, produce));
    return {
      jobsPerSecond: (latencies.length * 1000) / (performance.now() - startMs),
      p99Ms: latencies.toSorted((one, other) => one - other)[Math.floor(latencies.length * 0.99)],
    };
  }

  async close(): Promise<void> {
    await Promise.all([this.#worker.close(), this.#queue.close()]);
  }
}

/** The doctor runs after the measurement, because it needs one of the machine's cores, but before the second user stops. */
async function disturbed(
  cluster: TestCluster,
  application: Application,
  phase: string,
): Promise<Disturbed> {
  const stop = new AbortController();
  const clients = await Promise.all(NODES.map((node) => logIn(cluster, node, "batch")));
  const misbehave = async (client: RespClient): Promise<void> => {
    while (!stop.signal.aborted) await Promise.all(client.pipeline(PHASES[phase]()));
    client.close();
  };
  const running = Promise.all(clients.map(misbehave));
  const measured = await application.measure(durationMs);
  const { output } = await ferrite(cluster, 0, "doctor");
  stop.abort();
  await running;
  await cluster.call(0, "FERRITE.DELETE", "batch:*");
  await pause(SETTLE_MS);
  return { ...measured, finding: /^.*the user batch.*$/m.exec(output)?.[0].trim() };
}

const cluster = await TestCluster.start({ settings: { "disk-stall-timeout-ms": "0" } });
try {
  await cluster.newestLevel();
  await cluster.call(0, "CONFIG", "SET", "memory-quota", QUOTAS);
  await addTenant(cluster, "shop");
  await addTenant(cluster, "batch", ...RULES);
  const application = new Application(cluster);
  await application.ready();
  console.log(`The second user has memory-quota ${QUOTAS}, ${RULES.join(" and ")}.`);
  await application.measure(2 * durationMs);
  let before = await application.measure(durationMs);
  for (const phase of phases) {
    const rounds: (Disturbed & { part: number; aloneMs: number })[] = [];
    for (let round = 0; round < Number(values.rounds); round++) {
      const during = await disturbed(cluster, application, phase);
      const after = await application.measure(durationMs);
      const aloneRate = (before.jobsPerSecond + after.jobsPerSecond) / 2;
      rounds.push({ ...during, part: during.jobsPerSecond / aloneRate, aloneMs: after.p99Ms });
      before = after;
    }
    const [rate, part, p99Ms, aloneMs] = (
      ["jobsPerSecond", "part", "p99Ms", "aloneMs"] as const
    ).map((field) => median(rounds.map((round) => round[field])));
    const isNamed = rounds.every(({ finding }) => finding !== undefined);
    const isMet = part >= RATE_MIN && p99Ms < P99_MS_MAX && isNamed;
    console.log(
      `${phase}: ${rate.toFixed(0)} jobs/s, ${(100 * part).toFixed(0)} % of the rate alone; p99 ${p99Ms.toFixed(0)} ms, ` +
        `alone ${aloneMs.toFixed(0)} ms; ${isMet ? "met" : "missed"}\n  doctor: ${rounds[0].finding ?? "no finding"}`,
    );
  }
  await application.close();
  if (application.errors.length > 0)
    throw new BenchError(`the application had errors, such as: ${application.errors[0]}`);
} finally {
  await cluster.close();
}
