/** Collections, with the commands of redis-benchmark's default list and some that applications use most. */
import { hash } from "node:crypto";
import type { LoadKind } from "../load/job.ts";
import { runLoad } from "../load/run-load.ts";
import type { PeerName } from "../peers/peer-set.ts";
import { respCall } from "../peers/resp-call.ts";
import type { Measurement, Round, Row, Side } from "./row.ts";

const CONNECTIONS = 50;
/** Elements per command when a collection is filled. */
const FILL_PART = 1000;
/**
 * The range of random elements, large enough that duplicates are rare. Adding an existing element changes nothing, so Redis would
 * reply without a sync.
 */
const NEW_ELEMENTS = 1_000_000_000;
/** An upper bound on the elements that even a fast machine pops per millisecond. */
const POPPED_PER_MS = 60;
const SCRIPT =
  "local old = redis.call('GET', KEYS[1]) redis.call('SET', KEYS[1], ARGV[1]) return old";

interface Load {
  readonly id: string;
  readonly title: string;
  /** See `LoadJob.command`. */
  readonly command: readonly string[];
  /** The commands to send before each measurement. `popped` is an upper bound on the elements that it removes. */
  readonly prepare?: (popped: number) => Iterable<readonly string[]>;
  readonly isRead?: true;
  /** The range from which `{n}` is drawn. The default is the key count of the other rows. */
  readonly numberCount?: number;
}

function side(label: string, peer: PeerName, kind: LoadKind, load: Load): Side {
  return {
    label,
    peer,
    measure: async (round: Round): Promise<Measurement> => {
      const { ports } = await round.peers.get(peer);
      const { warmupMs, durationMs, keyCount, valueBytes } = round.settings;
      // Reads rotate over the nodes by round. Warm-up rounds have negative numbers.
      const node = load.isRead === true ? Math.abs(round.number) % ports.length : 0;
      const popped = POPPED_PER_MS * (warmupMs + durationMs);
      for (const words of load.prepare?.(popped) ?? []) await respCall(ports[0], ...words);
      const result = await runLoad({
        kind,
        command: load.command,
        ports: [ports[node]],
        connections: CONNECTIONS,
        pipeline: 1,
        keyCount: load.numberCount ?? keyCount,
        valueBytes,
        warmupMs,
        durationMs,
        seed: round.number + 1,
      });
      const { operationsPerSecond, latencyP50Ms, latencyP99Ms, latencyMaxMs, generatorLoad } =
        result;
      return {
        value: operationsPerSecond,
        details: { node, latencyP50Ms, latencyP99Ms, latencyMaxMs, generatorLoad },
      };
    },
  };
}

function* filling(
  command: string,
  key: string,
  count: number,
  element: (number: number) => readonly string[],
): Generator<readonly string[]> {
  yield ["DEL", key];
  for (let from = 0; from < count; from += FILL_PART) {
    const part = Array.from({ length: Math.min(FILL_PART, count - from) }, (_, at) => from + at);
    yield [command, key, ...part.flatMap(element)];
  }
}

const named = (number: number): readonly string[] => [
  `element:${String(number).padStart(12, "0")}`,
];
const scored = (number: number): readonly string[] => [String(number), ...named(number)];
const listOf = (count: number): Iterable<readonly string[]> =>
  filling("RPUSH", "bench:list", count, named);

const writes: readonly Load[] = [
  { id: "lpush", title: "LPUSH", command: ["LPUSH", "bench:lpush", "element:{n}"] },
  { id: "rpush", title: "RPUSH", command: ["RPUSH", "bench:rpush", "element:{n}"] },
  { id: "lpop", title: "LPOP", command: ["LPOP", "bench:list"], prepare: listOf },
  { id: "rpop", title: "RPOP", command: ["RPOP", "bench:list"], prepare: listOf },
  {
    id: "sadd",
    title: "SADD",
    command: ["SADD", "bench:sadd", "element:{n}"],
    numberCount: NEW_ELEMENTS,
  },
  {
    id: "hset",
    title: "HSET",
    command: ["HSET", "bench:hset", "element:{n}", "x".repeat(64)],
  },
  {
    id: "spop",
    title: "SPOP",
    command: ["SPOP", "bench:set"],
    prepare: (popped) => filling("SADD", "bench:set", popped, named),
  },
  {
    id: "zadd",
    title: "ZADD",
    command: ["ZADD", "bench:zadd", "{n}", "element:{n}"],
    numberCount: NEW_ELEMENTS,
  },
  {
    id: "zpopmin",
    title: "ZPOPMIN",
    command: ["ZPOPMIN", "bench:zset"],
    prepare: (popped) => filling("ZADD", "bench:zset", popped, scored),
  },
  {
    id: "mset",
    title: "MSET of 10 keys",
    command: ["MSET", ..."abcdefghij".split("").flatMap((name) => [`${name}:{n}`, "x".repeat(64)])],
  },
  {
    id: "evalsha",
    title: "EVALSHA of a script that gives GET and SET",
    command: ["EVALSHA", hash("sha1", SCRIPT), "1", "key:{n}", "x".repeat(64)],
    prepare: () => [["SCRIPT", "LOAD", SCRIPT]],
  },
  { id: "xadd", title: "XADD", command: ["XADD", "bench:xadd", "*", "field", "element:{n}"] },
];

const reads: readonly Load[] = [
  ...[100, 300, 600].map((count) => ({
    id: `lrange-${count}`,
    title: `LRANGE of ${count}`,
    command: ["LRANGE", "bench:list", "0", String(count - 1)],
    prepare: () => listOf(FILL_PART),
  })),
  {
    id: "hgetall",
    title: "HGETALL of 10 fields",
    command: ["HGETALL", "bench:hash"],
    prepare: () =>
      filling("HSET", "bench:hash", 10, (number) => [`field:${number}`, "x".repeat(20)]),
  },
  {
    id: "zrange",
    title: "ZRANGE of 100",
    command: ["ZRANGE", "bench:zset", "0", "99"],
    prepare: () => filling("ZADD", "bench:zset", FILL_PART, scored),
  },
  {
    id: "sinter",
    title: "SINTER of two sets of 1,000, of which 500 are in both",
    command: ["SINTER", "bench:set", "bench:set2"],
    prepare: function* () {
      yield* filling("SADD", "bench:set", 1000, named);
      yield* filling("SADD", "bench:set2", 1000, (number) => named(number + 500));
    },
  },
];

function writeRow(load: Load): Row {
  return {
    id: load.id,
    title: `${load.title}, ${CONNECTIONS} clients`,
    unit: "op/s",
    ours: side("ferrite", "ferrite", "command", load),
    theirs: side("redis, AOF always, and WAIT 1", "replicatedRedis", "commandWait", load),
    floor: 1.25,
    goal: 1.7,
    moreIsBetter: true,
    once: false,
  };
}

function readRow(read: Load): Row {
  const load: Load = { ...read, isRead: true };
  return {
    id: load.id,
    title: `${load.title}, any node, ${CONNECTIONS} clients`,
    unit: "op/s",
    ours: side("ferrite", "ferrite", "command", load),
    theirs: side("redis, no persistence", "memoryRedis", "command", load),
    floor: 0.75,
    goal: 1,
    moreIsBetter: true,
    once: false,
  };
}

export const collectionRows: readonly Row[] = [...writes.map(writeRow), ...reads.map(readRow)];
