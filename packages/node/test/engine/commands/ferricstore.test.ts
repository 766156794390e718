/** Tests the commands for locks, rate limits and compare-and-swap that Ferrite offers for compatibility with FerricStore. */
import { beforeEach, describe, expect, test } from "vitest";
import {
  COMPUTE_MS,
  COMPUTED_KEYS_BYTES_MAX,
  Computations,
} from "../../../src/engine/commands/computations.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { Evaluator } from "./evaluator.ts";
import { SPILLS_ALL } from "./spill-all.ts";

const START_MS = 1_800_000_000_000;
const NOT_A_COUNT = "-ERR value is not an integer or out of range";

let nowMs = START_MS;
let evaluator: Evaluator;
beforeEach(() => {
  nowMs = START_MS;
  evaluator = new Evaluator({ nowMs: () => nowMs });
});

/** Runs a command and returns its RESP reply, with spaces in place of line breaks. */
function ask(...words: readonly string[]): string {
  return evaluator.run(encodeRequest(words)).toString().trimEnd().replaceAll("\r\n", " ");
}

describe("CAS", () => {
  test("sets the value if it matches, and keeps the expiry unless a new one is given", () => {
    expect(ask("CAS", "k", "old", "new")).toBe("$-1");
    ask("SET", "k", "old", "PX", "5000");
    expect(ask("CAS", "k", "other", "new")).toBe(":0");
    expect(ask("CAS", "k", "old", "newer")).toBe(":1");
    expect([ask("GET", "k"), ask("PTTL", "k")]).toEqual(["$5 newer", ":5000"]);
    expect(ask("CAS", "k", "newer", "12", "EX", "60")).toBe(":1");
    expect([ask("CAS", "k", "12", "13"), ask("GET", "k"), ask("TTL", "k")]).toEqual([
      ":1",
      "$2 13",
      ":60",
    ]);
    nowMs += 60_001;
    expect(ask("CAS", "k", "13", "14")).toBe("$-1");
  });

  test("refuses a wrong type and invalid arguments", () => {
    ask("LPUSH", "list", "x");
    ask("SET", "k", "old");
    expect(ask("CAS", "list", "x", "y")).toMatch(/^-WRONGTYPE/);
    expect(ask("CAS", "k", "old", "new", "EX")).toBe("-ERR syntax error");
    for (const seconds of ["0", "-1", "abc", "1.5", "9007199254740993"]) {
      expect(ask("CAS", "k", "old", "new", "EX", seconds)).toBe(NOT_A_COUNT);
    }
    expect(ask("GET", "k")).toBe("$3 old");
  });
});

describe("locks", () => {
  test("have one owner, which may reacquire, extend and release them", () => {
    expect(ask("LOCK", "l", "ann", "1000")).toBe("+OK");
    expect(ask("LOCK", "l", "bob", "1000")).toBe("-DISTLOCK lock is held by another owner");
    expect(ask("LOCK", "l", "ann", "2000")).toBe("+OK");
    expect([ask("GET", "l"), ask("PTTL", "l")]).toEqual(["$3 ann", ":2000"]);
    expect(ask("EXTEND", "l", "bob", "9000")).toBe("-DISTLOCK caller is not the lock owner");
    expect(ask("EXTEND", "l", "ann", "9000")).toBe(":1");
    expect(ask("PTTL", "l")).toBe(":9000");
    expect(ask("UNLOCK", "l", "bob")).toBe("-DISTLOCK caller is not the lock owner");
    expect(ask("UNLOCK", "l", "ann")).toBe(":1");
    expect([ask("UNLOCK", "l", "ann"), ask("EXISTS", "l")]).toEqual([":0", ":0"]);
    expect(ask("EXTEND", "l", "ann", "1")).toBe("-DISTLOCK lock does not exist or has expired");
  });

  test("expire after their TTL", () => {
    ask("LOCK", "l", "ann", "1000");
    nowMs += 1001;
    expect(ask("EXTEND", "l", "ann", "1000")).toMatch(/has expired$/);
    expect(ask("LOCK", "l", "bob", "1000")).toBe("+OK");
  });

  test("return an increasing fencing token with the FENCING option, and refuse invalid arguments and keys of another type", () => {
    const tokens = ["ann", "bob", "ann"].map((owner) => {
      const token = ask("LOCK", "l", owner, "1000", "FENCING");
      ask("UNLOCK", "l", owner);
      return Number(token.slice(1));
    });
    expect(tokens.every((token, at) => at === 0 || token > tokens[at - 1])).toBe(true);
    expect(ask("LOCK", "l", "ann", "1000", "FENCED")).toBe("-ERR syntax error");
    expect(ask("LOCK", "l", "ann", "0")).toBe(NOT_A_COUNT);
    ask("SADD", "s", "x");
    expect(ask("LOCK", "s", "ann", "1000")).toMatch(/^-WRONGTYPE/);
  });
});

describe("RATELIMIT.ADD", () => {
  const add = (...words: readonly string[]): string =>
    ask("RATELIMIT.ADD", "r", "1000", "10", ...words);

  test("allows requests up to the limit, and counts only allowed ones", () => {
    expect(add()).toBe("*4 $7 allowed :1 :9 :1000");
    nowMs += 400;
    expect(add("9")).toBe("*4 $7 allowed :10 :0 :600");
    expect(add()).toBe("*4 $6 denied :10 :0 :600");
    expect(ask("PTTL", "r")).toBe(":1600");
  });

  test("weights the previous window by its overlap with the sliding window", () => {
    add("10");
    nowMs += 1000;
    expect(add()).toBe("*4 $6 denied :10 :0 :1000");
    nowMs += 1;
    // The denied request stored nothing, so the window still has its full 1000 ms: only an allowed request starts a window.
    expect(add()).toBe("*4 $6 denied :10 :0 :1000");
    ask("SET", "r", `${nowMs} 0 10`);
    nowMs += 750;
    expect(add("5")).toBe("*4 $7 allowed :8 :2 :250");
    nowMs += 2000;
    expect(add()).toBe("*4 $7 allowed :1 :9 :1000");
  });

  test("refuses invalid arguments, and a key that holds something other than a rate limit", () => {
    for (const words of [
      ["0", "5"],
      ["x", "5"],
      ["1000", "0"],
      ["1000", "5", "-1"],
    ]) {
      expect(ask("RATELIMIT.ADD", "r", ...words)).toBe(NOT_A_COUNT);
    }
    ask("SET", "r", "text");
    expect(add()).toBe("-WRONGTYPE the key holds a string that RATELIMIT.ADD has not written");
  });
});

test("FERRICSTORE.KEY_INFO reports a key's type, size, TTL and storage status", () => {
  ask("SET", "k", "value", "PX", "700");
  const status = SPILLS_ALL ? "$4 cold" : "$3 hot";
  const facts = `*10 $4 type $6 string $10 value_size $1 5 $6 ttl_ms $3 700 $16 hot_cache_status ${status} $16 last_write_shard $1 0`;
  expect(ask("FERRICSTORE.KEY_INFO", "k")).toBe(facts);
  expect(ask("KEYINFO", "k")).toBe(facts);
  expect(ask("KEYINFO", "none")).toContain("$4 none $10 value_size $1 0 $6 ttl_ms $2 -2");
});

describe("FETCH_OR_COMPUTE computations", () => {
  test("are granted to only one caller per key until they time out or fail, and this state can be saved and restored", () => {
    const computations = new Computations();
    expect(computations.begin("k", 0)).toBe(true);
    expect(computations.begin("k", COMPUTE_MS - 1)).toBe(false);
    expect(computations.begin("other", 1)).toBe(true);
    expect(computations.begin("k", COMPUTE_MS)).toBe(true);
    expect(computations.fail("k", "no", COMPUTE_MS)).toBe(true);
    expect(computations.errorOf("k")).toBe("no");
    expect(computations.begin("k", COMPUTE_MS)).toBe(true);
    const copy = new Computations();
    copy.restore(computations.record());
    expect(copy.record()).toEqual(computations.record());
    expect(copy.begin("k", COMPUTE_MS + 1)).toBe(false);
  });

  test("are not deduplicated once the tracked keys reach COMPUTED_KEYS_BYTES_MAX", () => {
    const computations = new Computations();
    const long = "x".repeat(COMPUTED_KEYS_BYTES_MAX);
    expect([computations.begin(long, 0), computations.begin(long, 0)]).toEqual([true, false]);
    expect([computations.begin("k", 0), computations.begin("k", 0)]).toEqual([true, true]);
    // Expired computations free their space.
    expect([computations.begin("k", COMPUTE_MS), computations.begin("k", COMPUTE_MS)]).toEqual([
      true,
      false,
    ]);
  });
});
