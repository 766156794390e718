/** Sample data for transactions, scripts and probabilistic structures. */
import type { Redis } from "ioredis";

type Command = readonly [name: string, ...words: string[]];

const LIBRARY = `#!lua name=shop
local function sell(keys, words)
  return redis.call('DECRBY', keys[1], words[1])
end
redis.register_function('sell', sell)
redis.register_function{function_name='stock', callback=function(keys) return redis.call('GET', keys[1]) end, flags={'no-writes'}}
`;
const SCRIPT = "return redis.call('INCRBY', KEYS[1], ARGV[1])";
/** SHA-1 of SCRIPT, and a hash that no script has. */
export const SCRIPT_HASHES = [
  "8cd00688c05c46bde4a2e60658ef20a2e5c0b248",
  "0000000000000000000000000000000000000000",
] as const;

const WORDS = Array.from({ length: 40 }, (_, at) => `word ${at}`);

/** Enough items for each structure to outgrow its initial size. */
const SKETCHES: readonly Command[] = [
  ["BF.RESERVE", "bloom", "0.01", "20", "EXPANSION", "2"],
  ["BF.MADD", "bloom", ...WORDS],
  ["CF.RESERVE", "cuckoo", "16", "BUCKETSIZE", "2"],
  ["CF.INSERT", "cuckoo", "ITEMS", ...WORDS, "word 1"],
  ["CMS.INITBYDIM", "count-min", "50", "4"],
  ["CMS.INCRBY", "count-min", "word 0", "7", "word 1", "3"],
  ["TOPK.RESERVE", "top-k", "3", "20", "4", "0.9"],
  ["TOPK.ADD", "top-k", "a", "b", "a", "c", "a", "b", "d"],
  ["TDIGEST.CREATE", "t-digest", "COMPRESSION", "20"],
  ["TDIGEST.ADD", "t-digest", ...WORDS.map((_, at) => `${at * at}`)],
];

const CHANGES: readonly Command[] = [
  ["BF.ADD", "bloom", "behind"],
  ["CF.DEL", "cuckoo", "word 1"],
  ["CMS.INCRBY", "count-min", "word 1", "4"],
  ["TOPK.INCRBY", "top-k", "d", "9"],
  ["TDIGEST.ADD", "t-digest", "-1.5"],
  ["TOPK.RESERVE", "worn-down", "2", "1", "2", "0.9"],
  ["TOPK.INCRBY", "worn-down", "a", "40", "b", "5000"],
  ["TDIGEST.CREATE", "largest", "COMPRESSION", "1"],
  ["TDIGEST.ADD", "largest", ...WORDS.map((_, at) => (at % 2 === 0 ? "1e308" : "-1e308"))],
  ["FCALL", "sell", "1", "stock", "2"],
  ["EVALSHA", SCRIPT_HASHES[0], "1", "by-script", "2"],
  ["EVAL", "redis.call('SET', KEYS[1], redis.call('INFO'))", "1", "info-by-script"],
];

export async function writeApplications(client: Redis): Promise<void> {
  for (const [name, ...words] of SKETCHES) await client.call(name, ...words);
  await client.call("FUNCTION", "LOAD", LIBRARY);
  await client.call("SET", "stock", "10");
  await client.call("EVAL", SCRIPT, "1", "by-script", "40");
  await transact(client, ["moved", "to the other side"]);
}

/** Changes the data after the snapshot. */
export async function changeApplications(client: Redis): Promise<void> {
  for (const [name, ...words] of CHANGES) await client.call(name, ...words);
  await transact(client, ["moved", "and back"]);
}

async function transact(client: Redis, words: readonly string[]): Promise<void> {
  await client.watch("in a transaction");
  await client
    .multi()
    .rpush("in a transaction", ...words)
    .incr("transactions")
    .exec();
}
