/**
 * Calls random commands from Lua scripts in redis-server and in Ferrite, to compare how each converts replies to Lua values and
 * back. COMPAT_SEEDS=n runs more seeds, and COMPAT_FIRST_SEED=n sets the first seed. A failure message includes the seed.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import { CommandGenerator, type Profile } from "./command-generator.ts";
import { compareSequences, type Explain, type Sequence } from "./differential.ts";
import { explainDifference } from "./explained.ts";
import { Prng } from "./prng.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";
import { TableTarget } from "./table-target.ts";

const SEEDS = Number(process.env["COMPAT_SEEDS"] ?? scaled(20));
const FIRST_SEED = Number(process.env["COMPAT_FIRST_SEED"] ?? 1);
const REQUESTS_PER_SEED = 100;
const SCRIPTS = [
  "return redis.pcall(unpack(ARGV))",
  "redis.setresp(3) return redis.pcall(unpack(ARGV))",
  "return redis.call(unpack(ARGV))",
  "local answer = redis.pcall(unpack(ARGV)) return {type(answer), answer}",
];
const WORDS_BEFORE = 3;

/** Removes the wrapper that the last of SCRIPTS puts around the reply. */
function unwrapped(reply: Buffer): Buffer {
  const [wrapping] = /^\*2\r\n\$\d\r\n(?:table|number|string|boolean)\r\n/.exec(
    reply.toString("latin1"),
  ) ?? [""];
  return reply.subarray(wrapping.length);
}

/**
 * Accepts the known differences. A script must give the same result on all nodes, so it may not call COMMAND, whose reply depends
 * on the node's version, or read a key's access statistics.
 */
const explain: Explain = (words, theirs, ours) => {
  const command = words.slice(WORDS_BEFORE);
  if (command[0].toLowerCase() === "command") return "COMMAND is refused in scripts";
  if (/^object (idletime|freq)$/i.test(command.slice(0, 2).join(" "))) {
    return "access statistics are local to each node, so scripts cannot read them";
  }
  return explainDifference(command, unwrapped(theirs), unwrapped(ours));
};

function sequence(seed: number, profile: Profile): Sequence {
  const prng = new Prng(seed);
  const generator = new CommandGenerator(prng, profile);
  const requests = Array.from({ length: REQUESTS_PER_SEED }, () => [
    "EVAL",
    SCRIPTS[prng.below(SCRIPTS.length)],
    "0",
    ...generator.next(),
  ]);
  return { seed, requests };
}

describe.skipIf(missingRedis() !== null)("redis-server and Ferrite", () => {
  let redis: RedisServer;
  beforeAll(async () => {
    redis = await startRedis();
  });
  afterAll(async () => {
    await redis.stop();
  });

  test.each([
    ["mixed", 2],
    ["mixed", 3],
    ["hashes", 3],
    ["sets", 3],
    ["lists", 2],
    ["sortedSets", 2],
    ["sortedSets", 3],
    ["streams", 2],
  ] as const)(
    "give the same replies to commands called from scripts (%s, RESP%d)",
    async (profile, protocol) => {
      const theirs = await redis.target.open(protocol);
      const ours = await new TableTarget().open(protocol);
      const sequences = Array.from({ length: SEEDS }, (_, at) =>
        sequence(FIRST_SEED + at, profile),
      );
      const result = await compareSequences(theirs, ours, { sequences, explain });
      await theirs.close();
      expect(result.differences).toEqual([]);
      expect(result.compared).toBe(SEEDS * REQUESTS_PER_SEED);
    },
  );
});
