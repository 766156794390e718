/** One or two keys of each type, with which a round of requests begins. They share a slot, which belongs to the first shard. */
import type { CommandSpec } from "../../../../packages/node/src/engine/commands/command.ts";

export const HASH_TAG = "{b}";

const MANY = Array.from({ length: 140 }, (_, index) => index);

/** For each group of commands or prefix of their names, the requests that create its keys. `@` stands for the hash tag. */
const SAMPLES: Readonly<Record<string, readonly string[]>> = {
  string: [
    "SET @string a",
    "SET @number 7 PXAT 4102444800000",
    "SET @highest 9223372036854775807",
    `SET @text ${"text".repeat(80)}`,
  ],
  bitmap: ["SETBIT @bits 70 1", "SET @bytes abc"],
  hyperloglog: ["PFADD @sparse a b c", "PFADD @dense a d", "PFDEBUG TODENSE @dense"],
  list: ["RPUSH @list a b c a 1 2", "RPUSH @numbers 7 1 2.5 2"],
  hash: [
    "HSET @hash a 1 b x c 2.5 d 4",
    "HPEXPIREAT @hash 4102444800000 FIELDS 2 a d",
    `HSET @long-hash a 1 b ${"x".repeat(70)} 7 7`,
  ],
  set: ["SADD @set a b c 1", "SADD @integers 1 2 7", `SADD @long-set a ${MANY.join(" ")}`],
  "sorted-set": [
    "ZADD @scores 0.1 a 1 b 2.5 c 1e20 d inf 7",
    `ZADD @long-scores 0.3 a 2 b ${MANY.map((index) => `${index / 7} ${index}`).join(" ")}`,
  ],
  geo: ["GEOADD @places 13.36 38.11 a 15.08 37.5 b 13.4 38.1 c 15 37 d"],
  stream: [
    ...["1-1", "2-0", "3-0", "4-0", "5-0"].map((id) => `XADD @stream ${id} a ${id}`),
    "XGROUP CREATE @stream g 0",
    "XGROUP CREATE @stream h $",
    "XREADGROUP GROUP g a COUNT 3 STREAMS @stream >",
    "XDEL @stream 2-0",
    "XADD @full-stream 18446744073709551615-18446744073709551615 a 1",
    "XGROUP CREATE @empty-stream g 0 MKSTREAM",
  ],
  json: [
    'JSON.SET @document $ {"n":1,"large":1e308,"s":"x","flag":true,"list":[1,2.5,"x",[3]],"o":{"n":2,"list":[]}}',
    "JSON.SET @array $ [1,[2,[3]],null]",
  ],
  "vector-set": [
    'VADD @vectors VALUES 2 1 2 a SETATTR {"year":1984}',
    "VADD @vectors VALUES 2 3 -1 b",
    "VADD @vectors VALUES 2 0 1 c",
  ],
  bf: ["BF.MADD @bloom a b", "BF.INSERT @full-bloom CAPACITY 2 NONSCALING ITEMS a b"],
  cf: ["CF.INSERT @cuckoo CAPACITY 10 ITEMS a b b"],
  cms: ["CMS.INITBYDIM @sketch 10 2", "CMS.INCRBY @sketch a 2 b 1"],
  topk: ["TOPK.RESERVE @top 2", "TOPK.ADD @top a b a c"],
  tdigest: ["TDIGEST.CREATE @digest", "TDIGEST.ADD @digest 0.1 1 2 7"],
  ferrite: ["LOCK @lock a 100000", "SET @value a", "RATELIMIT.ADD @rate 100000 5"],
};

const MISSING_KEY = `${HASH_TAG}missing`;

export function requestsOf(lines: readonly string[]): string[][] {
  return lines.map((line) => line.replaceAll("@", HASH_TAG).split(" "));
}

function keysOf(requests: readonly string[][]): string[] {
  return [...new Set(requests.flat().filter((word) => word.startsWith(HASH_TAG)))];
}

export const SAMPLE_REQUESTS: readonly string[][] = requestsOf(Object.values(SAMPLES).flat());
export const SAMPLE_KEYS: readonly string[] = [...keysOf(SAMPLE_REQUESTS), MISSING_KEY];

const KEYS_OF_FAMILY = new Map(
  Object.entries(SAMPLES).map(([family, lines]) => {
    const keys = keysOf(requestsOf(lines));
    return [family, [...keys, ...keys, MISSING_KEY]];
  }),
);

/** The keys whose type fits the command, and a missing one. */
export function keysFor({ name, group }: CommandSpec): readonly string[] {
  return KEYS_OF_FAMILY.get(name.split(".")[0]) ?? KEYS_OF_FAMILY.get(group) ?? SAMPLE_KEYS;
}
