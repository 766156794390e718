/** Runs a BullMQ queue with a worker connected to each node, and kills the leader while jobs are running. */
import { FlowProducer, Queue, Worker, type ConnectionOptions, type Job } from "bullmq";
import { afterAll, expect, test } from "vitest";
import { eventually } from "./eventually.ts";
import { useServers } from "./servers.ts";

const servers = useServers();
const QUEUE = "mail";
const PLAIN = 150;
const DELAYED = 20;
const FAILING = 20;
const FLOWS = 10;
const CHILDREN = 3;
const REPEATS = 4;
const LOCK_MS = 5000;
const SETTLED_MS = 100_000;

const opened: { close(): Promise<void> }[] = [];
afterAll(async () => {
  await Promise.all(opened.map((one) => one.close()));
});

/** Connection options that let a worker survive while its node is down. */
function at(node: number): ConnectionOptions {
  return { host: "127.0.0.1", port: servers.port(node), maxRetriesPerRequest: null };
}

function keep<T extends { close(): Promise<void> }>(one: T): T {
  opened.push(one);
  return one;
}

/** Records the jobs that the workers have run. */
class Work {
  readonly done: Map<string, number> = new Map();
  readonly twiceAtOnce: string[] = [];
  /** When each running job was requested. Its lock lasts at least LOCK_MS from then, and a slow machine can take longer to reply. */
  readonly #running: Map<string, number> = new Map();

  async run(job: Job): Promise<string> {
    const id = job.id ?? "";
    if (Date.now() < (this.#running.get(id) ?? 0) + LOCK_MS) this.twiceAtOnce.push(id);
    this.#running.set(id, job.processedOn!);
    await new Promise((resolve) => setTimeout(resolve, 5));
    this.#running.delete(id);
    if (job.name === "failing" && job.attemptsMade === 0) throw new Error("not yet");
    this.done.set(id, (this.done.get(id) ?? 0) + 1);
    return `${job.name} done`;
  }

  count(name: string): number {
    return [...this.done.keys()].filter((id) => id.startsWith(name)).length;
  }
}

test("getWorkers() finds a worker at another node", async () => {
  const queue = new Queue("dashboard", { connection: at(0) });
  const worker = new Worker("dashboard", () => Promise.resolve(), { connection: at(1) });
  try {
    await worker.waitUntilReady();
    await eventually(
      "the worker is listed",
      async () => (await queue.getWorkers()).length > 0,
      10_000,
    );
    expect(await queue.getWorkers()).toHaveLength(1);
  } finally {
    await Promise.all([queue.close(), worker.close()]);
  }
});

test("BullMQ completes every job across a failover, and runs no job on two workers at once", async () => {
  const work = new Work();
  const queue = keep(new Queue(QUEUE, { connection: at(0) }));
  const flows = keep(new FlowProducer({ connection: at(1) }));
  const workers = [0, 1, 2].map((node) =>
    keep(
      new Worker(QUEUE, (job) => work.run(job), {
        connection: at(node),
        concurrency: 5,
        lockDuration: LOCK_MS,
        stalledInterval: 1000,
        maxStalledCount: 5,
      }),
    ),
  );
  for (const worker of workers) worker.on("error", () => undefined);
  queue.on("error", () => undefined);
  flows.on("error", () => undefined);
  await Promise.all(workers.map((worker) => worker.waitUntilReady()));

  const named = (name: string, count: number, options = {}): Parameters<Queue["addBulk"]>[0] =>
    Array.from({ length: count }, (_, at) => ({
      name,
      data: { at },
      opts: { jobId: `${name}-${at}`, ...options },
    }));
  await queue.addBulk([
    ...named("plain", PLAIN),
    ...named("delayed", DELAYED, { delay: 700 }),
    ...named("failing", FAILING, { attempts: 3, backoff: { type: "fixed", delay: 100 } }),
  ]);
  await queue.upsertJobScheduler("clock", { every: 300, limit: REPEATS }, { name: "repeated" });
  for (let flow = 0; flow < FLOWS; flow++) {
    await flows.add({
      name: "parent",
      queueName: QUEUE,
      opts: { jobId: `parent-${flow}` },
      children: Array.from({ length: CHILDREN }, (_, child) => ({
        name: "child",
        queueName: QUEUE,
        opts: { jobId: `child-${flow}-${child}` },
      })),
    });
  }
  await servers.loseLeader();
  await queue.addBulk(named("late", PLAIN));

  const wanted = {
    plain: PLAIN,
    delayed: DELAYED,
    failing: FAILING,
    parent: FLOWS,
    child: FLOWS * CHILDREN,
    late: PLAIN,
    "repeat:clock": REPEATS,
  };
  const names = Object.keys(wanted);
  const counted = (): Record<string, number> =>
    Object.fromEntries(names.map((name) => [name, work.count(name)]));
  await eventually("all jobs done", () =>
    Object.entries(wanted).every(([name, count]) => work.count(name) >= count),
  ).catch((error: unknown) => {
    expect(counted()).toEqual(wanted);
    throw error;
  });
  expect(counted()).toEqual(wanted);
  expect(work.twiceAtOnce).toEqual([]);
  // Poll, because a worker updates the queue only after the job's handler has returned.
  await expect
    .poll(() => queue.getJobCounts("waiting", "active", "delayed", "failed", "prioritized"), {
      timeout: SETTLED_MS,
    })
    .toEqual({ waiting: 0, active: 0, delayed: 0, failed: 0, prioritized: 0 });
});
