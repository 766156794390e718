/**
 * Tests the access counters of the LFU eviction policies. As in redis-server 7.0 with `lfu-log-factor 0`, a counter starts at 5 and
 * each access adds one.
 */
import { Keyspace } from "@ferrite/storage";
import { expect, it } from "vitest";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { Evaluator } from "./evaluator.ts";

const NOW_MS = 1_800_000_000_000;
const LONG = "v".repeat(500);
const READ_THRICE = ["SET from v", "GET from", "GET from", "GET from"];

it.each([
  ["a value of the same length", ["SET key a", "SET key b"], 6],
  ["a longer value", ["SET key a", `SET key ${LONG}`], 6],
  ["a value with an expiry", ["SET key a", "SETEX key 100 a"], 6],
  ["a value that replaces a list", ["RPUSH key a", "MSET key a"], 6],
  ["RENAME", [...READ_THRICE, "RENAME from key"], 9],
  ["RENAME over another key", ["SET key v", ...READ_THRICE, "RENAME from key"], 9],
  ["RENAMENX", [...READ_THRICE, "RENAMENX from key"], 9],
  ["COPY", [...READ_THRICE, "COPY from key"], 5],
])(
  "a key's LFU counter has the same value as in Redis after a write (%s)",
  (_, requests, frequency) => {
    const evaluator = new Evaluator({ nowMs: () => NOW_MS });
    const keyspace = new Keyspace({ hashSeed: 1, useCounting: { logFactor: 0, decayMinutes: 0 } });
    keyspace.countsUses = true;
    evaluator.keyspace = keyspace;
    for (const request of requests)
      evaluator.run(encodeRequest(request.split(" ").map((word) => Buffer.from(word))));
    const key = Buffer.from("key");
    expect(keyspace.frequency(keyspace.find(key, 0, key.length, NOW_MS), NOW_MS)).toBe(frequency);
  },
);
