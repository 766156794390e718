/**
 * Microbenchmark of reads with long replies, from the arguments to the bytes for the socket:
 * `node --conditions=@ferrite/source packages/node/bench/read.ts [reads]`, where reads is a list such as `hgetall,zrange`.
 * Prints the time of the fastest round, which other processes disturbed least.
 */
import { Keyspace } from "@ferrite/storage";
import { createCommandTable } from "../src/server/commands/all-commands.ts";
import type { WriteContext } from "../src/engine/commands/command.ts";
import { Argv } from "../src/engine/resp/argv.ts";
import { RespReply } from "../src/engine/resp/encoder.ts";

const ROUND_READS = 2000;
const ROUNDS = 100;

const thousand = (element: (number: number) => string[]): string[] =>
  Array.from({ length: 1000 }, (_, number) => element(number)).flat();
const named = (number: number): string => `element:${String(number).padStart(12, "0")}`;

const WRITES: readonly (readonly string[])[] = [
  ["SET", "string", "x".repeat(64)],
  ["RPUSH", "stemmed", ...thousand((number) => [named(number)])],
  ["RPUSH", "texts", ...thousand((number) => [`${named(number)}.jpg`])],
  ["RPUSH", "numbers", ...thousand((number) => [String(1_700_000_000 + number)])],
  ["HSET", "hash", ...thousand((number) => [`field:${number}`, "x".repeat(20)]).slice(0, 20)],
  ["ZADD", "zset", ...thousand((number) => [String(number), named(number)])],
];
const READS: Readonly<Record<string, readonly string[]>> = {
  get: ["GET", "string"],
  "lrange-stemmed": ["LRANGE", "stemmed", "0", "99"],
  "lrange-texts": ["LRANGE", "texts", "0", "99"],
  "lrange-numbers": ["LRANGE", "numbers", "0", "99"],
  hgetall: ["HGETALL", "hash"],
  zrange: ["ZRANGE", "zset", "0", "99"],
  "zrange-scores": ["ZRANGE", "zset", "0", "99", "WITHSCORES"],
};

const table = createCommandTable();
const keyspace = new Keyspace({ hashSeed: 1 });
const reply = new RespReply();

/** Returns a function that runs the command once. */
function prepare(words: readonly string[]): () => void {
  const argv = new Argv();
  argv.reset(Buffer.from(words.join("")));
  let at = 0;
  for (const word of words) argv.push(at, (at += word.length));
  const command = table.lookup(argv);
  if (command?.kind !== "read" && command?.kind !== "write") throw new Error(`no ${words[0]}`);
  const context = { argv, reply, keyspace, nowMs: 1, changed: () => undefined };
  return () => {
    command.run(context as unknown as WriteContext);
    if (reply.peekPending()[0] === "-".charCodeAt(0)) throw new Error(`${words[0]} failed`);
    reply.discard();
  };
}

for (const words of WRITES) prepare(words)();
const names = process.argv[2]?.split(",") ?? Object.keys(READS);
const reads = names.map((name) => prepare(READS[name]));
const bestMs = names.map(() => Infinity);
for (let round = 0; round < ROUNDS; round += 1) {
  for (const [at, read] of reads.entries()) {
    const sinceMs = performance.now();
    for (let count = 0; count < ROUND_READS; count += 1) read();
    bestMs[at] = Math.min(bestMs[at], performance.now() - sinceMs);
  }
}
for (const [at, name] of names.entries()) {
  const micros = (bestMs[at] * 1000) / ROUND_READS;
  process.stdout.write(`${name.padEnd(15)} ${micros.toFixed(2).padStart(6)} µs\n`);
}
