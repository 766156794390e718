/**
 * The command workloads, each on a small and a large input. A step leaves the data about as large as it was, and a write
 * changes something, so that Redis syncs it too. `wide` times them, and `cost` counts their instructions.
 */
import { hash } from "node:crypto";
import { pipelineOf, type Pipeline, type Words } from "./pipelined.ts";

export interface Workload {
  readonly name: string;
  readonly sizes: readonly [small: number, large: number];
  readonly fill?: (size: number) => Iterable<Words>;
  /** The commands of step number `n`. */
  readonly step: (size: number, n: number) => readonly Words[];
  /** Whether the workload writes. Redis then gets a `WAIT 1` after each pipeline. */
  readonly writes?: true;
  /**
   * Set if a step's time grows with the input size, so that pipelines must be shorter. The value is the input size that counts as
   * one element.
   */
  readonly grows?: number;
}

const STEPS_MAX = 100;
/** A pipeline of a workload that grows with its size covers about this many elements. */
const PIPELINE_ELEMENTS = 20_000;
const PREPARED_BYTES_MAX = 32 * 1024 * 1024;
const PREPARED_PIPELINES_MAX = 200;

export function stepsPerPipeline({ grows = Infinity }: Workload, size: number): number {
  return Math.min(Math.ceil((PIPELINE_ELEMENTS * grows) / size), STEPS_MAX);
}

/** The pipelines that a client sends in a cycle. Each has `length` steps and then the commands of `suffix`. */
export function* pipelinesOf(
  workload: Workload,
  size: number,
  length: number,
  suffix: readonly Words[] = [],
): Generator<Pipeline> {
  for (let at = 0, bytes = 0; bytes < PREPARED_BYTES_MAX && at < PREPARED_PIPELINES_MAX; at++) {
    const steps = Array.from({ length }, (_, step) => workload.step(size, at * length + step));
    const pipeline = pipelineOf([...steps.flat(), ...suffix]);
    bytes += pipeline.bytes.length;
    yield pipeline;
  }
}

const FILL_PART = 500;
const FEW = [20, 100_000] as const;
const WHOLE = [20, 10_000] as const;
const BYTES = [1000, 2_000_000] as const;

/** A fixed pseudo-random number below `limit`. */
const drawn = (n: number, limit: number): number => (Math.imul(n + 1, 0x9e3779b1) >>> 0) % limit;
const member = (n: number): string => `member:${n}`;
const noise = (length: number, seed: number): string =>
  hash("shake128", `${seed}`, { outputEncoding: "latin1", outputLength: length });
const times = <T>(length: number, make: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at));

function* add(head: Words, size: number, element: (n: number) => Words): Generator<Words> {
  for (let from = 0; from < size; from += FILL_PART)
    yield [...head, ...times(Math.min(FILL_PART, size - from), (at) => element(from + at)).flat()];
}

const keys = (size: number) => add(["MSET"], size, (n) => [`key:${n}`, "x".repeat(64)]);
const fields = (size: number) => add(["HSET", "h"], size, (n) => [member(n), `value:${n}`]);
const list = (size: number) => add(["RPUSH", "l"], size, (n) => [drawn(n, 1e6)]);
const sets = (size: number, names = ["a", "b"]) =>
  names.flatMap((key, at) => [...add(["SADD", key], size, (n) => [member(n + (at * size) / 2)])]);
const oneSet = (size: number) => sets(size, ["a"]);
const ranks = (size: number, names = ["a", "b"]) =>
  names.flatMap((key, at) => [
    ...add(["ZADD", key], size, (n) => [drawn(n, 1e6), member(n + (at * size) / 2)]),
  ]);
const oneRanking = (size: number) => ranks(size, ["a"]);
const coordinates = (n: number): Words => [10 + drawn(n, 9973) / 5000, 50 + drawn(n, 9967) / 5000];
const geoMembers = (size: number) =>
  add(["GEOADD", "g"], size, (n) => [...coordinates(n), member(n)]);
const bitmaps = (size: number): Words[] =>
  ["a", "b"].map((key, at) => ["SET", key, noise(size, at)]);
const counters = (size: number, names = ["a", "b", "c"]) =>
  names.flatMap((key) => [...add(["PFADD", key], size, (n) => [key + n])]);
const oneCounter = (size: number) => counters(size, ["a"]);
const stream = (size: number): Words[] => [
  ...times(size, (n) => ["XADD", "s", `${n + 1}-0`, "user", n, "event", "click"]),
  ["XGROUP", "CREATE", "s", "group", "$"],
];

function read(
  name: string,
  sizes: Workload["sizes"],
  fill: Workload["fill"] & {},
  command: (size: number, n: number) => Words,
): Workload {
  return { name, sizes, fill, step: (size, n) => [command(size, n)] };
}

function write(
  name: string,
  sizes: Workload["sizes"],
  fill: Workload["fill"] & {},
  step: Workload["step"],
): Workload {
  return { name, sizes, fill, step, writes: true };
}

const whole = (workload: Workload, grows = 1): Workload => ({ ...workload, grows });
const nothing = (): Words[] => [];

/** The script gets the size in `ARGV[1]`, and writes, so that every node runs it. */
function script(name: string, body: string): Workload {
  const text = `local n = tonumber(ARGV[1]) local r ${body} return redis.call('SET', KEYS[1], r)`;
  const sha = hash("sha1", text);
  const load = (): Words[] => [["SCRIPT", "LOAD", text]];
  return whole(write(name, [10, 1000], load, (size) => [["EVALSHA", sha, 1, "k", size]]));
}

const RECORDS =
  "local t = {} for i = 1, n do t[i] = {id = i, name = 'user' .. i, score = i / 4} end";

export const WORKLOADS: readonly Workload[] = [
  read("get", FEW, keys, (size, n) => ["GET", `key:${drawn(n, size)}`]),
  write("set", FEW, keys, (size, n) => [["SET", `key:${drawn(n, size)}`, n, "EX", 1000]]),
  read("mget", FEW, keys, (size, n) => [
    "MGET",
    ...times(10, (at) => `key:${drawn(n * 10 + at, size)}`),
  ]),
  whole(
    read("get-bytes", [10_000, 100_000], bitmaps, () => ["GET", "a"]),
    100,
  ),
  whole(
    write("set-bytes", [100_000, 1_000_000], nothing, (size, n) => [
      ["SET", `k${n % 50}`, noise(size, n)],
    ]),
    50,
  ),
  write("incr", FEW, nothing, (size, n) => [["INCR", `n:${drawn(n, size)}`]]),
  write("incrbyfloat", FEW, nothing, (size, n) => [["INCRBYFLOAT", `n:${drawn(n, size)}`, "0.37"]]),
  write("expire", FEW, keys, (size, n) => [["PEXPIRE", `key:${drawn(n, size)}`, 1e7 + n]]),
  write("multi", FEW, keys, (size, n) => [
    ["MULTI"],
    ["INCR", "n"],
    ["SET", `key:${drawn(n, size)}`, n],
    ["EXEC"],
  ]),
  read("scan", [1000, 100_000], keys, () => ["SCAN", 0, "MATCH", "key:1*", "COUNT", 100]),
  read("info", FEW, keys, () => ["INFO"]),
  whole(
    read("publish", [20, 10_000], nothing, (size) => ["PUBLISH", "channel", "x".repeat(size)]),
    50,
  ),

  whole(
    read("bitcount", BYTES, bitmaps, () => ["BITCOUNT", "a"]),
    100,
  ),
  whole(
    write("bitop", BYTES, bitmaps, () => [["BITOP", "XOR", "c", "a", "b"]]),
    100,
  ),
  write("setbit", BYTES, bitmaps, (size, n) =>
    [0, 1].map((bit) => ["SETBIT", "a", drawn(n, size * 8), bit]),
  ),
  write("pfadd", FEW, oneCounter, (_size, n) => [
    ["PFADD", "a", member(n)],
    ["INCR", "n"],
  ]),
  {
    ...read("pfcount-several", [200, 100_000], counters, () => ["PFCOUNT", "a", "b", "c"]),
    grows: 100,
  },

  read("hget", FEW, fields, (size, n) => ["HGET", "h", member(drawn(n, size))]),
  write("hset", FEW, fields, (size, n) => [["HSET", "h", member(drawn(n, size)), n]]),
  write("hexpire", FEW, fields, (size, n) => [
    ["HEXPIRE", "h", 1e4 + n, "FIELDS", 1, member(drawn(n, size))],
  ]),
  whole(read("hgetall", WHOLE, fields, () => ["HGETALL", "h"])),

  write("push-pop", FEW, list, (_size, n) => [
    ["LPUSH", "l", n],
    ["RPOP", "l"],
  ]),
  write("lmove-lrem", FEW, list, (_size, n) => [
    ["LPUSH", "l", "job"],
    ["LMOVE", "l", "active", "LEFT", "LEFT"],
    ["LREM", "active", 1, "job"],
    ["INCRBY", "n", n],
  ]),
  whole(read("lrange", WHOLE, list, () => ["LRANGE", "l", 0, -1])),
  whole(read("sort", WHOLE, list, () => ["SORT_RO", "l"])),

  read("sismember", FEW, oneSet, (size, n) => ["SISMEMBER", "a", member(drawn(n, 2 * size))]),
  write("sadd-srem", FEW, oneSet, (_size, n) =>
    ["SADD", "SREM"].map((name) => [name, "a", `new:${n}`]),
  ),
  whole(read("smembers", WHOLE, sets, () => ["SMEMBERS", "a"])),
  whole(read("sinter", WHOLE, sets, () => ["SINTER", "a", "b"])),
  whole(read("sunion", WHOLE, sets, () => ["SUNION", "a", "b"])),

  write("zadd", FEW, oneRanking, (size, n) => [
    ["ZINCRBY", "a", 1 + drawn(n, 1000), member(drawn(n, size))],
  ]),
  read("zrank", FEW, oneRanking, (size, n) => ["ZRANK", "a", member(drawn(n, size))]),
  whole(read("zrange", WHOLE, ranks, () => ["ZRANGE", "a", 0, -1, "WITHSCORES"])),
  write("zpopmin", FEW, oneRanking, (_size, n) => [
    ["ZADD", "a", -1, `new:${n}`],
    ["ZPOPMIN", "a"],
  ]),
  whole(
    write(
      "zremrangebyscore",
      [10, 1000],
      () => oneRanking(10_000),
      (size) => [
        ["ZADD", "a", ...times(size, (at) => [-1 - at, `new:${at}`]).flat()],
        ["ZREMRANGEBYSCORE", "a", "-inf", -1],
      ],
    ),
  ),
  whole(write("zunionstore", WHOLE, ranks, () => [["ZUNIONSTORE", "c", 2, "a", "b"]])),

  write("geoadd", FEW, geoMembers, (size, n) => [
    ["GEOADD", "g", ...coordinates(n + 7), member(drawn(n, size))],
    ["INCR", "n"],
  ]),
  read("geosearch", FEW, geoMembers, (_size, n) => [
    "GEOSEARCH",
    "g",
    "FROMLONLAT",
    ...coordinates(n),
    "BYRADIUS",
    2,
    "km",
    "ASC",
  ]),

  write("xadd", FEW, stream, (size, n) => [["XADD", "s", "MAXLEN", "~", size, "*", "user", n]]),
  whole(read("xrange", WHOLE, stream, () => ["XRANGE", "s", "-", "+"])),
  write("xreadgroup", FEW, stream, (size, n) => [
    ["XADD", "s", "MAXLEN", "~", size, "*", "user", n],
    ["XREADGROUP", "GROUP", "group", "worker", "NOACK", "STREAMS", "s", ">"],
  ]),

  script("lua-calls", "for i = 1, n do r = redis.call('HINCRBY', 'h', 'f' .. i % 20, 1) end"),
  script("lua-loop", "r = 0 for i = 1, n * 20 do r = (r + i * 3) % 1009 end"),
  script(
    "lua-strings",
    "for i = 1, n do r = string.format('%s:%d', 'job', i):upper():gsub(':', '-'):sub(2) r = r:match('%d+') end",
  ),
  script("lua-cjson", `${RECORDS} r = #cjson.decode(cjson.encode(t))`),
  script("lua-cmsgpack", `${RECORDS} r = #cmsgpack.unpack(cmsgpack.pack(t))`),
  script(
    "lua-sort",
    "local t = {} for i = 1, n do t[i] = i * 7919 % 1009 end table.sort(t) table.sort(t, function(a, b) return a > b end) r = t[1]",
  ),
];

const documentOf = (size: number): Words[] => [
  [
    "JSON.SET",
    "j",
    "$",
    JSON.stringify({ count: 0, items: times(size, (id) => ({ id, name: member(id) })) }),
  ],
];
const products = (size: number): Words[] => [
  "FT.CREATE products PREFIX 1 p: SCHEMA text TEXT tag TAG price NUMERIC".split(" "),
  ...times(size, (n) => [
    "HSET",
    `p:${n}`,
    "text",
    `word${n % 100} item${n}`,
    "tag",
    `t${n >> 3}`,
    "price",
    n,
  ]),
];
const vector = (n: number): Words => [
  "VALUES",
  16,
  ...times(16, (at) => drawn(n * 16 + at, 1009) / 1009),
];

/**
 * The tests' Redis server has no modules, so these workloads only report how Ferrite's time grows from the small input to one ten
 * times as large.
 */
export const GROWTH_WORKLOADS: readonly Workload[] = [
  whole(read("json-get", [100, 1000], documentOf, () => ["JSON.GET", "j", "$.items[7].name"])),
  whole(
    write("json-numincrby", [100, 1000], documentOf, () => [["JSON.NUMINCRBY", "j", "$.count", 1]]),
  ),
  read("search-tag", [2000, 20_000], products, (size, n) => [
    "FT.SEARCH",
    "products",
    `@tag:{t${drawn(n, size >> 3)}}`,
  ]),
  whole(
    read("search-text", [2000, 20_000], products, (_size, n) => [
      "FT.SEARCH",
      "products",
      `word${n % 100}`,
    ]),
    10,
  ),
  whole(
    read("aggregate", [2000, 20_000], products, () =>
      "FT.AGGREGATE products * GROUPBY 0 REDUCE AVG 1 @price".split(" "),
    ),
  ),
  write(
    "bloom",
    [10_000, 100_000],
    (size) => add(["BF.MADD", "f"], size, (n) => [n]),
    (_size, n) => [["BF.ADD", "f", member(n)]],
  ),
  whole(
    read(
      "vsim",
      [500, 5000],
      (size) => times(size, (n) => ["VADD", "v", ...vector(n), n]),
      (_size, n) => ["VSIM", "v", ...vector(n)],
    ),
  ),
];

/** The BullMQ workload: a producer adds this bulk again and again, and one worker completes the jobs. */
export const JOB_BULK = times(100, (id) => ({ name: "job", data: { id, to: "user" } }));
export const JOB_RESULT = "done";
export const WORKER_OPTIONS = { concurrency: 50, removeOnComplete: { count: 100 } } as const;
