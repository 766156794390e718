/** End-to-end jobs, as users run them. Redis syncs every write here too, but does not wait for a replica. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { Queue, Worker } from "bullmq";
import { startCluster } from "../../../packages/cli/src/embedding/index.ts";
import { BenchError } from "../errors.ts";
import { ferriteProgram } from "../../e2e/harness/ferrite-program.ts";
import { runLoad } from "../load/run-load.ts";
import { measureWakeup } from "../load/wakeup.ts";
import type { PeerSet } from "../peers/peer-set.ts";
import { infoField, waitUntil } from "../peers/peer.ts";
import { respCall } from "../peers/resp-call.ts";
import { fillAndKill, restartedFerrite, restartedRedis, timeRestart } from "../scale/restart.ts";
import { JOB_BULK, JOB_RESULT, WORKER_OPTIONS } from "./commands.ts";
import { Connection, pipelineOf, rateOf, type Words } from "./pipelined.ts";

export interface JobRun {
  readonly port: number;
  readonly isFerrite: boolean;
  readonly peers: PeerSet;
  /** The factor on the job's size: 1, or less for a short run. */
  readonly scale: number;
}

/** Returns a rate, so more is better. The server is empty at the start. */
type Job = (run: JobRun) => Promise<number>;

export const KEYS = 1_000_000;
const EXPIRING_KEYS = 300_000;
const QUEUED_JOBS = 10_000;
const DURATION_MS = 1500;
const TIMEOUT_MS = 300_000;
const POLL_MS = 10;
const DEV_HTTP_OFFSET = 1701;
const run = promisify(execFile);

export function* strings(count: number, ...options: Words): Generator<Words> {
  for (let n = 0; n < count; n++) yield ["SET", `key:${n}`, `${n}`.padStart(64, "x"), ...options];
}

export async function fill(port: number, commands: Iterable<Words>): Promise<void> {
  using connection = await Connection.open(port);
  await connection.sendAll(commands);
}

async function perSecond(count: number, work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return (count * 1000) / (performance.now() - startMs);
}

async function ferrite(port: number, ...words: readonly string[]): Promise<void> {
  await run(process.execPath, [
    await ferriteProgram(),
    ...words,
    "--host",
    `redis://127.0.0.1:${port}`,
  ]);
}

const bullmq: Job = async ({ port, scale }) => {
  const connection = { host: "127.0.0.1", port };
  const count = Math.ceil((QUEUED_JOBS * scale) / 100) * 100;
  const queue = new Queue("jobs", { connection });
  const options = { connection, ...WORKER_OPTIONS };
  const worker = new Worker("jobs", () => Promise.resolve(JOB_RESULT), options);
  const finished = Promise.withResolvers<void>();
  let completed = 0;
  worker.on("completed", () => (++completed === count ? finished.resolve() : undefined));
  worker.on("error", finished.reject);
  try {
    await once(worker, "ready");
    return await perSecond(count, async () => {
      for (let added = 0; added < count; added += JOB_BULK.length) await queue.addBulk(JOB_BULK);
      await finished.promise;
    });
  } finally {
    await Promise.all([worker.close(), queue.close()]);
  }
};

/** All keys expire at one moment just after they are loaded. A first load measures how long loading takes. */
const massExpiry: Job = async ({ port, scale }) => {
  const count = EXPIRING_KEYS * scale;
  const loadMs = 1000 / (await perSecond(1, () => fill(port, strings(count))));
  const atMs = Math.ceil(Date.now() + 2 * loadMs + 500);
  await fill(port, strings(count, "PXAT", atMs));
  await delay(Math.max(atMs - Date.now(), 0));
  const isEmpty = async (): Promise<boolean> => (await infoField(port, "keyspace", "db0")) === "";
  await waitUntil("the expiry", TIMEOUT_MS, isEmpty, POLL_MS);
  return (count * 1000) / (Date.now() - atMs);
};

function saving(command: "export" | "backup"): Job {
  return async ({ port, isFerrite, peers, scale }) => {
    await fill(port, strings(KEYS * scale));
    const file = join(peers.newFolder(command), "saved");
    const save = () => (isFerrite ? ferrite(port, command, file) : respCall(port, "SAVE"));
    return await perSecond(KEYS * scale, save);
  };
}

const importing: Job = async ({ port, isFerrite, peers, scale }) => {
  const count = KEYS * scale;
  const file = join(peers.newFolder("import"), "keys");
  if (!isFerrite) {
    writeFileSync(file, pipelineOf([...strings(count)]).bytes);
    return await perSecond(count, () =>
      run("sh", ["-c", `redis-cli -p ${port} --pipe < "$0"`, file]),
    );
  }
  await fill(port, strings(count));
  await ferrite(port, "export", file);
  await respCall(port, "FLUSHALL");
  return await perSecond(count, () => ferrite(port, "import", file));
};

/** Restarts a single node of Ferrite or of Redis. */
const restart: Job = async ({ isFerrite, peers, scale }) => {
  const folder = peers.newFolder("restart");
  const server = await (isFerrite ? restartedFerrite(folder) : restartedRedis(folder, "redis", []));
  await fillAndKill(server, KEYS * scale);
  return (KEYS * scale * 1000) / (await timeRestart(server, KEYS * scale));
};

const publishing: Job = async ({ port, scale }) => {
  using connection = await Connection.open(port);
  const message = pipelineOf([["PUBLISH", "channel", "message"]]);
  return await rateOf(DURATION_MS * scale, () => connection.send(message));
};

const handOver: Job = async ({ port }) => {
  const times = { warmupMs: DURATION_MS / 3, durationMs: DURATION_MS };
  const ports = { fromPort: port, toPort: port };
  const job = { kind: "list", pairs: 1, awaitsReplica: false, ...ports, ...times } as const;
  return 1000 / (await measureWakeup(job)).p50Ms;
};

/** Redis runs as one server without persistence. */
const tlsReads: Job = async ({ isFerrite, peers, scale }) => {
  const { tlsPorts } = await peers.get(isFerrite ? "ferrite" : "tlsRedis");
  const times = { warmupMs: DURATION_MS * scale, durationMs: DURATION_MS * scale };
  const load = { connections: 50, pipeline: 1, keyCount: 1000, valueBytes: 0, seed: 1, tls: true };
  return (await runLoad({ kind: "get", ports: [tlsPorts![0]], ...load, ...times }))
    .operationsPerSecond;
};

export const JOBS: ReadonlyMap<string, Job> = new Map([
  ["bullmq", bullmq],
  ["publish-one", publishing],
  ["blpop-hand-over", handOver],
  [
    "connect",
    ({ port, scale }) => rateOf(DURATION_MS * scale, () => respCall(port, "EXISTS", "k")),
  ],
  ["tls-get", tlsReads],
  ["mass-expiry", massExpiry],
  ["export", saving("export")],
  ["backup", saving("backup")],
  ["import", importing],
  ["restart", restart],
]);

/** Queries the semantic cache over HTTP. It holds 500 times `scale` entries of 384 dimensions. */
const httpCache: Job = async ({ port, scale }) => {
  const post = async (path: string, entry: number, more: object): Promise<void> => {
    const embedding = Array.from({ length: 384 }, (_, at) => Math.sin((entry + 1) * (at + 1)));
    const body = JSON.stringify({ embedding, model_id: "model", ...more });
    const url = `http://127.0.0.1:${port + DEV_HTTP_OFFSET}${path}`;
    const response = await fetch(url, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body,
    });
    const text = await response.text();
    if (!response.ok || text === '{"hit":false}') throw new BenchError(`${path}: ${text}`);
  };
  const count = Math.ceil(500 * scale);
  for (let entry = 0; entry < count; entry++)
    await post("/insert", entry, { query_text: `question ${entry}`, response: "answer" });
  let asked = 0;
  return await rateOf(DURATION_MS, () => post("/query", asked++ % count, { threshold: 0.9 }));
};

/** A test suite's use of the embedding API: start a cluster, write 5,000 keys times `scale`, and stop it. */
const embedded: Job = ({ scale }) =>
  perSecond(1, async () => {
    const cluster = await startCluster();
    try {
      await fill(Number(new URL(cluster.url).port), strings(5000 * scale));
    } finally {
      await cluster.stop();
    }
  });

/** Redis has no counterpart of these jobs, so each is compared with itself at two scales. */
export const GROWTH_JOBS: ReadonlyMap<string, Job> = new Map([
  ["http-cache", httpCache],
  ["embedded", embedded],
]);
