/** Compares Ferrite's conditional writes, digests and newer bit operations with those of redis-server. */
import { expect, test } from "vitest";
import { scaled } from "../depth.ts";
import { Prng } from "./prng.ts";
import { missingRedis, startRedis } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";
import { TableTarget } from "./table-target.ts";

const missing = missingRedis();
const random = new Prng(8);
const key = (): string => random.pick(["a", "a", "b", "c", "list"]);
const bytes = (length: number): string =>
  String.fromCharCode(...Array.from({ length }, () => random.below(256)));
const value = (): string => random.pick(["1", "1", "2", "", bytes(random.below(12))]);
const expiry = (): string[] => random.pick([[], ["EXAT", "4102444800"], ["KEEPTTL"], ["EX", "0"]]);
const several = (make: () => string[]): string[][] =>
  Array.from({ length: 1 + random.below(3) }, make);

function condition(): string[] {
  // The first two values are the correct digest of "1", in lower and upper case.
  const digest = random.pick(["65cd25028f98f158", "65CD25028F98F158", "0123456789abcdef"]);
  return random.pick([
    [],
    ["NX"],
    ["XX"],
    ["IFEQ", value()],
    ["IFNE", value()],
    ["IFDEQ", digest],
    ["IFDNE", digest],
    ["IF", "1"],
  ]);
}

function request(): string[] {
  const pairs = several(() => [key(), value()]);
  return random.pick([
    ["SET", key(), value(), ...condition(), ...expiry(), ...random.pick([[], ["GET"]])],
    ["DELEX", key(), ...condition()],
    ["DELEX", key(), "IFDEQ", "short"],
    [
      "MSETEX",
      random.oneIn(8) ? random.pick(["0", "x", "9"]) : String(pairs.length),
      ...pairs.flat(),
      ...condition(),
      ...expiry(),
    ],
    [
      "BITOP",
      random.pick(["DIFF", "diff1", "ANDOR", "ONE", "AND"]),
      key(),
      ...several(() => [key()]).flat(),
    ],
    ["RPUSH", "list", "1"],
    ["DIGEST", key()],
  ]);
}

test.skipIf(missing !== null)(
  "redis-server 8 and Ferrite give the same replies to conditional SET, DELEX, MSETEX, DIGEST and the newer BITOP operations",
  async () => {
    // DIGEST uses the XXH3 hash, which has separate code for several ranges of input length and works in blocks of 1,024 bytes. These
    // lengths cover each case.
    const lengths = [...Array.from({ length: 330 }).keys(), 1023, 1024, 1025, 2048, 2049, 50_000];
    const words = [
      ...lengths.flatMap((length) => [
        ["SET", "a", bytes(length)],
        ["DIGEST", "a"],
      ]),
      ...Array.from({ length: scaled(10_000) }, () => [
        request(),
        ["MGET", "a", "b", "c"],
        ["EXPIRETIME", key()],
      ]).flat(),
    ];
    const redis = await startRedis();
    try {
      const theirs = await redis.target.open(2);
      const ours = await new TableTarget().open(2);
      const requests = words.map(encodeWords);
      const expected = await theirs.exchange(requests);
      const actual = await ours.exchange(requests);
      await theirs.close();
      const at = expected.findIndex((reply, index) => !reply.equals(actual[index]));
      expect(
        actual[at]?.toString("latin1"),
        words.slice(Math.max(0, at - 3), at + 1).join("; "),
      ).toBe(expected[at]?.toString("latin1"));
    } finally {
      await redis.stop();
    }
  },
);
