/**
 * The data of the benchmark: a quarter each of session hashes, BullMQ jobs, one stream with consumer groups, and one list.
 * Every value follows from its number, so each reader checks what it gets.
 */
import { Queue, Worker } from "bullmq";
import { Redis } from "ioredis";
import { BenchError } from "../errors.ts";
import { keysInOrder } from "../load/key-sequence.ts";
import {
  randomBytesOf,
  runTraffic,
  VALUE_BYTES,
  withoutFailures,
  type Traffic,
} from "./value-client.ts";

const QUEUE = "jobs";
const STREAM = "events";
const LIST = "backlog";
const GROUPS = ["billing", "audit"];
const ELEMENT_BYTES = 1024;
/** The four kinds are written in turns, so that each has old and recent values. */
const LOAD_TURNS = 32;
/** The number of jobs or elements in one request or pipeline. */
const BATCH = 100;
const WORKER_CONCURRENCY = 50;
const STALL_MS = 60_000;
const SESSION_CLIENTS = { connections: 8, pipeline: 16 };

export interface DataSet {
  readonly bytes: number;
  readonly sessions: number;
  readonly jobs: number;
  /** The length of the stream, and that of the list. */
  readonly elements: number;
}

interface JobData {
  readonly number: number;
  readonly body: string;
}

type StreamEntry = readonly [id: Buffer, fields: readonly Buffer[]];

export function dataSetOf(bytes: number): DataSet {
  const count = Math.floor(bytes / 4 / VALUE_BYTES);
  return { bytes, sessions: count, jobs: count, elements: Math.floor(bytes / 4 / ELEMENT_BYTES) };
}

const jobOf = (number: number): JobData => ({
  number,
  body: randomBytesOf(2 ** 29 + number, (VALUE_BYTES * 3) / 4).toString("base64"),
});
const entryIdOf = (number: number): string => `${number + 1}-0`;
const entryOf = (number: number): Buffer => randomBytesOf(2 ** 30 + number, ELEMENT_BYTES);
const elementOf = (number: number): Buffer => randomBytesOf(2 ** 31 + number, ELEMENT_BYTES);

function isEntry(number: number, entry: StreamEntry | undefined): boolean {
  return entry?.[0].toString() === entryIdOf(number) && entry[1][1].equals(entryOf(number));
}

function* batches(from: number, to: number): Generator<number[]> {
  for (let first = from; first < to; first += BATCH)
    yield Array.from({ length: Math.min(BATCH, to - first) }, (_, at) => first + at);
}

/** The client does not reconnect, so that a lost node fails the run. */
async function withClient<T>(port: number, work: (client: Redis) => Promise<T>): Promise<T> {
  const options = { maxRetriesPerRequest: null, retryStrategy: null, protocol: 2 } as const;
  const client = new Redis(port, "127.0.0.1", options);
  try {
    return await work(client);
  } finally {
    client.disconnect();
  }
}

async function repliesOf(pipeline: ReturnType<Redis["pipeline"]>): Promise<unknown[]> {
  return (await pipeline.exec())!.map(([error, reply]) => {
    if (error !== null) throw error;
    return reply;
  });
}

/** Returns bytes per second. */
export function loadDataSet(port: number, dataSet: DataSet): Promise<number> {
  return withClient(port, async (client) => {
    const queue = dataSet.jobs > 0 ? new Queue<JobData>(QUEUE, { connection: client }) : null;
    for (const group of GROUPS) await client.xgroup("CREATE", STREAM, group, "0", "MKSTREAM");
    const startMs = performance.now();
    for (let turn = 0; turn < LOAD_TURNS; turn++) {
      const share = (count: number): [number, number] => [
        Math.floor((count * turn) / LOAD_TURNS),
        Math.floor((count * (turn + 1)) / LOAD_TURNS),
      ];
      await addSessions(port, ...share(dataSet.sessions));
      for (const numbers of batches(...share(dataSet.jobs)))
        await queue?.addBulk(numbers.map((number) => ({ name: "job", data: jobOf(number) })));
      for (const numbers of batches(...share(dataSet.elements))) {
        const pipeline = client.pipeline().rpush(LIST, ...numbers.map(elementOf));
        for (const number of numbers)
          pipeline.xadd(STREAM, entryIdOf(number), "body", entryOf(number));
        await repliesOf(pipeline);
      }
    }
    await queue?.close();
    return (dataSet.bytes * 1000) / (performance.now() - startMs);
  });
}

async function addSessions(port: number, from: number, to: number): Promise<void> {
  const send: Traffic["send"] = (client, drawn) => client.set(drawn.map((key) => from + key));
  const keys = keysInOrder(to - from);
  withoutFailures("load", await runTraffic({ ports: [port], ...SESSION_CLIENTS, keys, send }));
}

/** Reads every value on one node. A collection of the wrong length counts as one wrong value. */
export function readBack(
  port: number,
  { sessions, jobs, elements }: DataSet,
): Promise<{ readonly values: number; readonly wrong: number; readonly seconds: number }> {
  return withClient(port, async (client) => {
    const startMs = performance.now();
    const send: Traffic["send"] = (reader, keys) => reader.get(keys);
    const traffic = { ports: [port], ...SESSION_CLIENTS, keys: keysInOrder(sessions), send };
    let wrong = (await runTraffic(traffic)).failures;
    for (const numbers of batches(0, jobs)) {
      const found = await repliesOf(
        client.pipeline(numbers.map((number) => ["hget", `bull:${QUEUE}:${number + 1}`, "data"])),
      );
      wrong += numbers.filter((number, at) => found[at] !== JSON.stringify(jobOf(number))).length;
    }
    for (const numbers of batches(0, elements)) {
      const [first, last] = [numbers[0], numbers.at(-1)!];
      const [listed, entries] = await Promise.all([
        client.lrangeBuffer(LIST, first, last),
        client.xrangeBuffer(STREAM, entryIdOf(first), entryIdOf(last)),
      ]);
      wrong += numbers.filter(
        (number, at) => listed.at(at)?.equals(elementOf(number)) !== true,
      ).length;
      wrong += numbers.filter((number, at) => !isEntry(number, entries.at(at))).length;
    }
    for (const length of [await client.llen(LIST), await client.xlen(STREAM)])
      wrong += Number(length !== elements);
    const seconds = (performance.now() - startMs) / 1000;
    return { values: sessions + jobs + 2 * elements, wrong, seconds };
  });
}

/** Returns entries per second. A group acknowledges each batch together with its next read. */
export function consumeStream(
  port: number,
  { elements }: DataSet,
  way: "XREAD" | "XREADGROUP and XACK",
): Promise<number> {
  return withClient(port, async (client) => {
    const [group] = GROUPS;
    const words = ["COUNT", BATCH, "STREAMS", STREAM];
    const startMs = performance.now();
    let acknowledged: Promise<unknown> = Promise.resolve();
    for (const numbers of batches(0, elements)) {
      const read =
        way === "XREAD"
          ? client.callBuffer("XREAD", ...words, entryIdOf(numbers[0] - 1))
          : client.callBuffer("XREADGROUP", "GROUP", group, "reader", ...words, ">");
      const [reply] = await Promise.all([read, acknowledged]);
      const entries = (reply as unknown[]).flat()[1] as StreamEntry[];
      if (!numbers.every((number, at) => isEntry(number, entries.at(at))))
        throw new BenchError(`${way} on port ${port}: wrong entries from ${entryIdOf(numbers[0])}`);
      if (way !== "XREAD") acknowledged = client.xack(STREAM, group, ...numbers.map(entryIdOf));
    }
    await acknowledged;
    return (elements * 1000) / (performance.now() - startMs);
  });
}

/** One worker completes and removes this many jobs. Returns jobs per second. */
export async function drainJobs(port: number, jobs: number): Promise<number> {
  const drained = Promise.withResolvers<void>();
  const seen = new Set<number>();
  const check = ({ data }: { readonly data: JobData }): Promise<void> =>
    data.body === jobOf(data.number).body
      ? Promise.resolve()
      : Promise.reject(new BenchError(`job ${data.number} has a wrong body`));
  const startMs = performance.now();
  const worker = new Worker<JobData>(QUEUE, check, {
    connection: { host: "127.0.0.1", port },
    concurrency: WORKER_CONCURRENCY,
    removeOnComplete: { count: 0 },
  });
  worker.on("completed", ({ data }) => {
    if (seen.add(data.number).size === jobs) drained.resolve();
  });
  worker.on("failed", (_job, error) => drained.reject(error));
  worker.on("error", drained.reject);
  let seenBefore = 0;
  const watch = setInterval(() => {
    if (seen.size === seenBefore) drained.reject(new BenchError(`only ${seen.size} jobs ran`));
    seenBefore = seen.size;
  }, STALL_MS);
  try {
    await drained.promise;
    return (jobs * 1000) / (performance.now() - startMs);
  } finally {
    clearInterval(watch);
    await worker.close(true);
  }
}
