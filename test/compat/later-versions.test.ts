/** Generated requests to redis-server 7.4 and 8.6, and to our command table announcing the same version. COMPAT_SEEDS=n runs more. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { REDIS_7_4, REDIS_8_6 } from "../../packages/node/src/engine/resp/redis-versions.ts";
import { scaled } from "../depth.ts";
import { CommandGenerator, type Profile } from "./command-generator.ts";
import { compareSequences, type Explain } from "./differential.ts";
import { CORRECTED_LAG, explainDifference } from "./explained.ts";
import { Prng } from "./prng.ts";
import { binaryOf, startRedis, type RedisServer } from "./redis-server.ts";
import { TableTarget } from "./table-target.ts";

const SEEDS = Number(process.env["COMPAT_SEEDS"] ?? scaled(40));
const FIRST_SEED = Number(process.env["COMPAT_FIRST_SEED"] ?? 1);
const REQUESTS_PER_SEED = 200;
const SHARED: readonly Profile[] = [
  "mixed",
  "floats",
  "patterns",
  "subsequences",
  "hashes",
  "sets",
  "lists",
  "bitmaps",
  "hyperloglogs",
  "sortedSets",
  "geo",
  "types",
];

/** Requests that would leave different data, because Ferrite keeps the behaviour of 7.0 on purpose. */
function isLeftOut(words: readonly string[]): boolean {
  // Later versions cut the index to 32 bits, and so overwrite an element that was not meant.
  if (/^lset$/i.test(words[0])) return Math.abs(Number(words[2])) >= 2 ** 31;
  // Later versions refuse the one count that they cannot negate.
  if (/^lrem$/i.test(words[0])) return words[2] === "-9223372036854775808";
  // Redis 8 no longer reads hexadecimal floats, or those with leading spaces.
  return /^(z|geo)/i.test(words[0]) && words.some((word) => /0x|^\(? /i.test(word));
}

function withShortestNumbers(reply: Buffer): string {
  return reply
    .toString("latin1")
    .replaceAll(/(?:\$\d+\r\n|,)(-?\d+\.\d+(?:e[+-]\d+)?)(?=\r\n)/g, (whole, text: string) =>
      text.length > 15 ? String(Number(text)) : whole,
    );
}

const explain: Explain = (words, theirs, ours, earlier) => {
  const reason = explainDifference(words, theirs, ours, earlier);
  if (reason !== null) return reason;
  const refusal =
    /^-ERR (invalid cursor|syntax error|value is not an integer|Invalid (number of )?arguments|Invalid command|The command has no key)/;
  if (
    /^([hsz]?scan|bitcount|bitpos|z(rev)?rank|command)$/i.test(words[0]) &&
    refusal.test(theirs.toString())
  ) {
    return "malformed arguments are checked as in 7.0";
  }
  if (
    /^object$/i.test(words[0]) &&
    theirs.includes("listpack") &&
    /hashtable|quicklist/.test(ours.toString())
  )
    return "encodings have the names of 7.0";
  return withShortestNumbers(theirs) === withShortestNumbers(ours)
    ? "two texts of 16 or 17 digits can be the same double"
    : null;
};

for (const { release, version, profiles } of [
  { release: "7.4.7", version: REDIS_7_4, profiles: [...SHARED, "sort", "streams"] },
  { release: "8.6.2", version: REDIS_8_6, profiles: [...SHARED, "redis-8-streams"] },
] as const) {
  const binary = binaryOf(release);
  if (binary === null) process.stderr.write(`skipped: there is no redis-server ${release}\n`);

  describe.skipIf(binary === null)(`redis-server ${release} and Ferrite`, () => {
    let redis: RedisServer;
    beforeAll(async () => {
      redis = await startRedis(0, null, 16, [], binary!);
    });
    afterAll(() => redis.stop());

    test.each(profiles.flatMap((profile) => [[profile, 2] as const, [profile, 3] as const]))(
      "give the same replies (%s, RESP%d)",
      async (profile, protocol) => {
        const sequences = Array.from({ length: SEEDS }, (_, index) => {
          const seed = FIRST_SEED + index + (protocol - 2) * 1_000_000;
          const generator = new CommandGenerator(new Prng(seed), profile);
          const requests = Array.from({ length: REQUESTS_PER_SEED }, () => generator.next());
          return { seed, requests: requests.filter((words) => !isLeftOut(words)) };
        });
        const theirs = await redis.target.open(protocol);
        const ours = await new TableTarget(version).open(protocol);
        const result = await compareSequences(theirs, ours, { sequences, explain });
        await theirs.close();
        expect(result.differences).toEqual([]);
        expect(result.compared).toBeGreaterThan(SEEDS * REQUESTS_PER_SEED * 0.8);
        // Redis 7.4 has only some of the corrections.
        expect(version === REDIS_8_6 && result.explained.has(CORRECTED_LAG)).toBe(false);
      },
    );
  });
}
