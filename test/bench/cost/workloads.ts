/** The workloads with many clients. Keys and values are as long as in the throughput rows. */
import { hash } from "node:crypto";
import type { LoadJob } from "../load/job.ts";

export interface Workload {
  readonly job: LoadJob;
  /** A command that is sent once, before the keys are written. */
  readonly prepare?: readonly string[];
  /** The command that creates each key. The default is a SET. */
  readonly fill?: readonly string[];
  /** In one round, every client sends one pipeline and gets its replies. */
  readonly warmupRounds: number;
  readonly countedRounds: number;
}

const KEY = "key:{n}";
const VALUE = "x".repeat(64);
const SCRIPT =
  "local old = redis.call('GET', KEYS[1]) redis.call('SET', KEYS[1], ARGV[1]) return old";
/** Changes a small hash, a long list and a large sorted set, as the script of a job queue does. */
const QUEUE_SCRIPT =
  "redis.call('HSET', KEYS[1], 'data', ARGV[1]) redis.call('LPUSH', 'waiting', KEYS[1]) " +
  "redis.call('ZADD', 'delayed', redis.call('INCR', 'id'), KEYS[1]) return 1";
const HSET = ["HSET", "hash", "field:{n}", VALUE];

function job(command: readonly string[], pipeline: number, more: Partial<LoadJob> = {}): LoadJob {
  const keys = { keyCount: 20_000, valueBytes: VALUE.length, seed: 1 };
  const unused = { ports: [], warmupMs: 0, durationMs: 0 };
  return { kind: "command", command, connections: 50, pipeline, ...keys, ...unused, ...more };
}

const ROUNDS = { warmupRounds: 400, countedRounds: 60 };
const PIPELINED_ROUNDS = { warmupRounds: 30, countedRounds: 6 };
const LARGE_BYTES = 100 * 1024;

export const WORKLOADS: Readonly<Record<string, Workload>> = {
  get: { job: job(["GET", KEY], 1), ...ROUNDS },
  "get-p16": {
    job: job(["GET", KEY], 16),
    ...PIPELINED_ROUNDS,
  },
  "get-expiring-p16": {
    job: job(["GET", KEY], 16),
    fill: ["SET", KEY, VALUE, "EX", "86400"],
    ...PIPELINED_ROUNDS,
  },
  set: { job: job(["SET", KEY, VALUE], 1), ...ROUNDS },
  "set-p16": { job: job(["SET", KEY, VALUE], 16), ...PIPELINED_ROUNDS },
  "hset-p16": {
    job: job(HSET, 16),
    fill: HSET,
    ...PIPELINED_ROUNDS,
  },
  multi: {
    job: job(["SET", KEY, VALUE], 5, { transaction: true }),
    warmupRounds: 80,
    countedRounds: 12,
  },
  evalsha: {
    job: job(["EVALSHA", hash("sha1", SCRIPT), "1", KEY, VALUE], 1),
    prepare: ["SCRIPT", "LOAD", SCRIPT],
    warmupRounds: 160,
    countedRounds: 30,
  },
  "multi-hset": {
    job: job(HSET, 5, { transaction: true }),
    fill: HSET,
    warmupRounds: 80,
    countedRounds: 10,
  },
  "evalsha-queue": {
    job: job(["EVALSHA", hash("sha1", QUEUE_SCRIPT), "1", KEY, VALUE], 1),
    prepare: ["SCRIPT", "LOAD", QUEUE_SCRIPT],
    fill: ["EVALSHA", hash("sha1", QUEUE_SCRIPT), "1", KEY, VALUE],
    warmupRounds: 40,
    countedRounds: 12,
  },
  "set-100kb": {
    job: job(["SET", KEY, "x".repeat(LARGE_BYTES)], 1, {
      connections: 10,
      keyCount: 1000,
      valueBytes: LARGE_BYTES,
    }),
    warmupRounds: 100,
    countedRounds: 30,
  },
};

/** The job that creates the workload's keys. */
export function fillJob({ job: measured, fill }: Workload): LoadJob {
  const command = fill ?? ["SET", KEY, "x".repeat(measured.valueBytes)];
  const pipeline = measured.valueBytes === LARGE_BYTES ? 1 : 16;
  return { ...measured, kind: "fill", command, pipeline, transaction: false };
}
