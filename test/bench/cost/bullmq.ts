/**
 * The requests of BullMQ jobs. The library runs against Redis through a proxy that records what it sends. The jobs go through the calls
 * that a worker's own loop makes, but in a fixed order and on a virtual clock, so the bytes are the same in every run.
 */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { ReplyReader } from "../../../packages/node/src/engine/resp/reply-reader.ts";
import { Queue, Worker, type Job } from "bullmq";
import { BenchError } from "../errors.ts";
import { JOB_BULK, JOB_RESULT, WORKER_OPTIONS } from "../wide/commands.ts";
import { Redis } from "./redis.ts";
import { alone, type Round, type Script } from "./script.ts";
import { VirtualClock } from "./virtual-loop.ts";

/** The busy queue's stream of events reaches its maximum length during the warm-up. */
const BUSY = { waitingBulks: 10, warmupBulks: 25, countedBulks: 4 };
const IDLE = { warmupJobs: 1500, countedJobs: 100 };
/** A worker's tokens consist of its UUID and a counter. */
const WORKER_ID = "22222222-2222-4222-8222-222222222222";

interface Session {
  readonly queue: Queue;
  /** Returns what the library has sent since the last call, and advances the clock. */
  readonly takeRounds: () => Round[];
  readonly takeJob: () => Promise<Job>;
  /** Completes the job and, in the same request, takes the next one if there is any. */
  readonly complete: (job: Job) => Promise<Job | undefined>;
}

function pipelineIn(chunks: readonly Buffer[]): { bytes: Buffer; count: number } {
  const bytes = Buffer.concat(chunks);
  let count = 0;
  new ReplyReader(0, () => count++).feed(bytes);
  return { bytes, count };
}

async function recordSession(run: (session: Session) => Promise<Script>): Promise<Script> {
  await using redis = await Redis.start();
  const sent: { connection: number; chunks: Buffer[] }[] = [];
  let connections = 0;
  await using proxy = createServer((client) => {
    const connection = connections++;
    client.on("data", (chunk: Buffer) => {
      if (sent.at(-1)?.connection !== connection) sent.push({ connection, chunks: [] });
      sent.at(-1)!.chunks.push(chunk);
    });
    client.pipe(connect(redis.socket)).pipe(client);
  });
  // Neither server has the command with which ioredis would ask for these notifications.
  const connection = { path: `${redis.socket}.proxy`, maintNotifications: "disabled" as const };
  await once(proxy.listen(connection.path), "listening");

  using clock = new VirtualClock();
  const queue = new Queue("jobs", { connection });
  await queue.waitUntilReady();
  const worker = new Worker("jobs", null, { connection, ...WORKER_OPTIONS });
  let tokens = 0;
  try {
    await worker.waitUntilReady();
    return await run({
      queue,
      takeRounds() {
        clock.nowMs += 10;
        return sent.splice(0).map((each) => alone(pipelineIn(each.chunks), each.connection));
      },
      takeJob: async () => present(await worker.getNextJob(`${WORKER_ID}:${tokens++}`)),
      async complete(job) {
        const next = await job.moveToCompleted(JOB_RESULT, job.token!, true);
        if (!Array.isArray(next)) throw new BenchError("BullMQ did not ask for the next job");
        // The worker's loop passes the reply on like this.
        return await worker["nextJobFromJobData"](next[0], next[1], job.token);
      },
    });
  } finally {
    await Promise.all([worker.close(), queue.close()]);
  }
}

function present(job: Job | undefined): Job {
  if (job === undefined) throw new BenchError("the BullMQ worker got no job");
  return job;
}

/** The job of `wide`: jobs arrive in bulks, and the worker always finds the next one waiting. */
export function busyQueue(warmupFactor: number): Promise<Script> {
  return recordSession(async ({ queue, takeRounds, takeJob, complete }) => {
    for (let bulk = 0; bulk < BUSY.waitingBulks; bulk++) await queue.addBulk(JOB_BULK);
    let active: Job[] = [];
    while (active.length < WORKER_OPTIONS.concurrency) active.push(await takeJob());
    const setup = takeRounds();
    const work = async (bulks: number): Promise<Round[]> => {
      const rounds: Round[] = [];
      for (let done = 0; done < bulks * JOB_BULK.length; done += active.length) {
        if (done % JOB_BULK.length === 0) await queue.addBulk(JOB_BULK);
        active = (await Promise.all(active.map(complete))).map(present);
        rounds.push(...takeRounds());
      }
      return rounds;
    };
    const warmup = await work(BUSY.warmupBulks * warmupFactor);
    const counted = await work(BUSY.countedBulks);
    return { setup, warmup, counted, requests: BUSY.countedBulks * JOB_BULK.length };
  });
}

/** One job at a time: the worker finds the queue's marker, takes the job and completes it, each in a request of its own. */
export function idleQueue(warmupFactor: number): Promise<Script> {
  return recordSession(async ({ queue, takeRounds, takeJob, complete }) => {
    const work = async (jobs: number): Promise<Round[]> => {
      const rounds: Round[] = [];
      for (let done = 0; done < jobs; done++) {
        const { name, data } = JOB_BULK[done % JOB_BULK.length];
        await queue.add(name, data);
        const job = await takeJob();
        rounds.push(...takeRounds());
        await complete(job);
        rounds.push(...takeRounds());
      }
      return rounds;
    };
    const setup = await work(2);
    const warmup = await work(IDLE.warmupJobs * warmupFactor);
    return { setup, warmup, counted: await work(IDLE.countedJobs), requests: IDLE.countedJobs };
  });
}
