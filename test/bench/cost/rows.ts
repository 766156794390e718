/** The rows of the benchmark, and the warm-up that they have in common. */
import { hash } from "node:crypto";
import { BenchError } from "../errors.ts";
import type { LoadJob } from "../load/job.ts";
import { keysDrawn, keysInOrder, type KeySequence } from "../load/key-sequence.ts";
import { RequestUnit } from "../load/request.ts";
import * as wide from "../wide/commands.ts";
import { fillPipelines, pipelineOf, type Words } from "../wide/pipelined.ts";
import { busyQueue, idleQueue } from "./bullmq.ts";
import { alone, type Round, type Script } from "./script.ts";
import { fillJob, WORKLOADS, type Workload } from "./workloads.ts";

export interface Row {
  readonly name: string;
  /** Whether it is a command workload of `wide`, and so a part of the geometric mean. */
  readonly isCommand: boolean;
  /** Whether its requests reach the followers. */
  readonly isReplicated: boolean;
  /** What each reply must match, if it cannot equal that of Redis. */
  readonly replyPattern?: RegExp | undefined;
  /** The warm-up is `warmupFactor` times as long as usual. */
  script(warmupFactor: number): Script | Promise<Script>;
}

/**
 * The pipelines in the warm-up of each command workload, for its small and its large input. They are about 300 million instructions,
 * or more if V8 needs that to optimize the code of a request.
 */
const WARMUP_PIPELINES: Readonly<Record<string, readonly [small: number, large: number]>> = {
  get: [400, 400],
  set: [240, 240],
  mget: [120, 120],
  "get-bytes": [400, 800],
  "set-bytes": [160, 160],
  incr: [240, 240],
  incrbyfloat: [96, 96],
  expire: [240, 240],
  multi: [80, 80],
  scan: [40, 40],
  info: [40, 40],
  publish: [240, 120],
  bitcount: [240, 32],
  bitop: [120, 64],
  setbit: [120, 120],
  pfadd: [120, 120],
  "pfcount-several": [24, 24],
  hget: [400, 240],
  hset: [240, 160],
  hexpire: [80, 64],
  hgetall: [160, 32],
  "push-pop": [120, 120],
  "lmove-lrem": [64, 64],
  lrange: [240, 64],
  sort: [80, 12],
  sismember: [400, 240],
  "sadd-srem": [120, 80],
  smembers: [240, 48],
  sinter: [80, 16],
  sunion: [64, 12],
  zadd: [120, 80],
  zrank: [240, 120],
  zrange: [120, 24],
  zpopmin: [80, 64],
  zremrangebyscore: [24, 16],
  zunionstore: [24, 8],
  geoadd: [80, 64],
  geosearch: [120, 24],
  xadd: [120, 120],
  xrange: [64, 16],
  xreadgroup: [56, 56],
  "lua-calls": [32, 24],
  "lua-loop": [32, 24],
  "lua-strings": [24, 16],
  "lua-cjson": [24, 16],
  "lua-cmsgpack": [24, 16],
  "lua-sort": [24, 16],
};
const WARMUP_PER_COUNTED = 8;
/** One step of these rows takes millions of instructions, so shorter pipelines than in `wide` save time and change little. */
const SHORT_PIPELINES = /^(?:lua-\w+\/1000|zremrangebyscore\/1000|zunionstore\/10000)$/;

/**
 * In these rows, a pipeline finds other data when it is sent again, and so runs other code. Their cycle of pipelines is shorter, so that
 * the warm-up covers it twice.
 */
const SHORT_CYCLES =
  /^(?:(?:incrbyfloat|multi|hset|hexpire|zadd)\/100000|setbit\/2000000|(?:pfadd|geoadd)\/\d+)$/;

const REPLY_PATTERNS: Readonly<Record<string, RegExp>> = {
  info: /^# Server.*# Keyspace\r\ndb0:keys=/s,
  scan: /^\[\d+ \[(key:1\d* ?)+\]\]$/,
  xadd: /^\d+-\d+$/,
  xreadgroup: /^\d+-\d+$|^\[\[\[\[\d+-\d+ \[\d+ user\]\]\] s\]\]$/,
};

const times = <T>(length: number, make: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at));

function commandRow(workload: wide.Workload, size: number): Row {
  const name = `${workload.name}/${size}`;
  const warmup = WARMUP_PIPELINES[workload.name][workload.sizes.indexOf(size)];
  const counted = Math.ceil(warmup / WARMUP_PER_COUNTED);
  const cycleMax = SHORT_CYCLES.test(name) ? warmup / 2 : warmup;
  const steps = SHORT_PIPELINES.test(name) ? 1 : wide.stepsPerPipeline(workload, size);
  return {
    name,
    isCommand: true,
    isReplicated: workload.writes === true || workload.name === "publish",
    replyPattern: REPLY_PATTERNS[workload.name],
    script(warmupFactor) {
      const length = warmup * warmupFactor + counted;
      // As in `wide`, the counted pipelines have been sent before.
      const cycle = wide.pipelinesOf(workload, size, steps).take(cycleMax).toArray();
      const rounds = times(length, (at) => alone(cycle[at % cycle.length]));
      return {
        setup: [...fillPipelines(workload.fill?.(size) ?? [])].map((each) => alone(each)),
        warmup: rounds.slice(0, -counted),
        counted: rounds.slice(-counted),
        requests: counted * steps,
      };
    },
  };
}

/** In each round, every client sends one pipeline. */
function clientRounds(count: number, job: LoadJob, keys: KeySequence): Round[] {
  const unit = new RequestUnit(job);
  return times(count, () =>
    times(job.connections, (connection) => {
      for (let at = 0; at < job.pipeline; at++) unit.setKey(at, keys.next());
      return { connection, bytes: Buffer.from(unit.bytes), count: unit.replyCount };
    }),
  );
}

function clientsRow(name: string, workload: Workload): Row {
  const { job, prepare, warmupRounds, countedRounds } = workload;
  return {
    name,
    isCommand: false,
    isReplicated: job.command?.[0] !== "GET",
    script(warmupFactor) {
      const fill = fillJob(workload);
      const fillRounds = job.keyCount / (fill.connections * fill.pipeline);
      const keys = keysDrawn(job.keyCount, job.seed);
      return {
        setup: [
          ...(prepare === undefined ? [] : [alone(pipelineOf([prepare]))]),
          ...clientRounds(fillRounds, fill, keysInOrder(job.keyCount)),
        ],
        warmup: clientRounds(warmupRounds * warmupFactor, job, keys),
        counted: clientRounds(countedRounds, job, keys),
        requests: countedRounds * job.connections * job.pipeline,
      };
    },
  };
}

export const ROWS: readonly Row[] = [
  { name: "bullmq", isCommand: false, isReplicated: true, script: busyQueue },
  { name: "bullmq-idle", isCommand: false, isReplicated: true, script: idleQueue },
  ...Object.entries(WORKLOADS).map(([name, workload]) => clientsRow(name, workload)),
  ...wide.WORKLOADS.flatMap((workload) => workload.sizes.map((size) => commandRow(workload, size))),
];

function matchingRows(pattern: string): Row[] {
  try {
    return ROWS.filter(({ name }) => new RegExp(pattern).test(name));
  } catch (error) {
    throw new BenchError((error as SyntaxError).message);
  }
}

/** Each selector is the name of a row or else a regular expression. Without any, all rows are selected. */
export function selectRows(selectors: readonly string[]): readonly Row[] {
  const selected = selectors.flatMap((selector) => {
    const named = ROWS.filter(({ name }) => name === selector);
    const rows = named.length > 0 ? named : matchingRows(selector);
    if (rows.length === 0)
      throw new BenchError(`no row matches ${selector}; --list names the rows`);
    return rows;
  });
  return selectors.length === 0 ? ROWS : ROWS.filter((row) => selected.includes(row));
}

const COMMON_ROUNDS = 2400;
const COMMON_SCRIPT = "return redis.call('INCRBY', KEYS[1], ARGV[1] + 1)";

/**
 * Many small batches of mixed commands. Afterwards the code that runs once per batch is optimized, which a row with expensive requests
 * would never achieve. The code that all commands share has seen several of them, as in any real node.
 */
export function commonWarmup(): Round[] {
  const sha = hash("sha1", COMMON_SCRIPT);
  const steps = (n: number, key: string): readonly (readonly Words[])[] => [
    [
      ["SET", key, n],
      ["GET", key],
    ],
    [
      ["GET", key],
      ["EXISTS", key],
    ],
    [
      ["HSET", "hash", key, n],
      ["HGET", "hash", key],
    ],
    [
      ["LPUSH", "list", n],
      ["LRANGE", "list", 0, 1],
      ["RPOP", "list"],
    ],
    [["MULTI"], ["INCR", "counter"], ["SADD", "set", key], ["EXEC"]],
    [["EVALSHA", sha, 1, "counter", n]],
    [["SET", key, "x".repeat(64), "EX", 1000]],
    [
      ["ZADD", "ranks", n, key],
      ["DEL", key],
    ],
    [
      ["SCARD", "set"],
      ["ZSCORE", "ranks", key],
      ["TTL", key],
    ],
  ];
  const commands = (n: number): readonly Words[] => {
    const all = steps(n, `key:${n % 20}`);
    return all[n % all.length];
  };
  const rounds = times(COMMON_ROUNDS, (n): Round => {
    // The rare kinds of rounds begin early, because V8 discards optimized code that meets a new case.
    if (n % 600 === 10) return alone(pipelineOf([["FLUSHALL"]]));
    if (n % 200 === 20)
      return alone(
        pipelineOf([
          ["SET", "large", "x".repeat(n % 400 === 20 ? 1e6 : 1e5)],
          ["GET", "large"],
        ]),
      );
    if (n % 200 === 30)
      return alone(pipelineOf(times(40, () => ["SET", "large", "x".repeat(10_000)])));
    if (n % 50 === 40) return alone(pipelineOf(times(50, (at) => commands(n + at)).flat()));
    if (n % 50 === 41) return alone(pipelineOf(times(50, (at) => commands(n + 9 * at)).flat()));
    return times(1 + (n % 2), (connection) => ({
      ...pipelineOf(commands(n + connection)),
      connection,
    }));
  });
  return [
    alone(pipelineOf([["SCRIPT", "LOAD", COMMON_SCRIPT]])),
    ...rounds,
    alone(pipelineOf([["FLUSHALL"]])),
  ];
}
