/**
 * Replaying a log record of an earlier release must store the same data as that release did. At feature level 12 (release 0.4),
 * records behave as in Redis 8.8.
 */
import { expect, it } from "vitest";
import { encodeWords } from "../../../../../test/compat/requests.ts";
import { LEVEL_0_3, LEVEL_0_4, LEVEL_0_5 } from "../../../src/engine/feature-level.ts";
import { olderRedisOf } from "../../../src/engine/replay/older-redis.ts";
import { Evaluator } from "../commands/evaluator.ts";

function nodeAt(featureLevel: number): Evaluator {
  const node = new Evaluator({ nowMs: () => 1000 });
  node.featureLevel = featureLevel;
  return node;
}

function ask(node: Evaluator, ...words: string[]): string {
  return node.run(encodeWords(words)).toString().replaceAll("\r\n", " ");
}

const GROUP = "call('XGROUP', 'CREATE', 's', 'g', 0, 'MKSTREAM')";

it.each([
  ["return redis.REDIS_VERSION", "7.0.15", "8.8.0"],
  ["call('SET', 'k', 0.1) return call('GET', 'k')", "0.10000000000000001", "$3 0.1 "],
  [
    "call('ZADD', 'z', '0.1', 'm') return call('ZSCORE', 'z', 'm')",
    "0.10000000000000001",
    "$3 0.1 ",
  ],
  ["call('ZADD', 'z', '0.1', 'm') return call('ZSCAN', 'z', 0)", "0.10000000000000001", "$3 0.1 "],
  [
    "call('GEOADD', 'g', 1, 2, 'm') return call('GEOPOS', 'g', 'm')",
    "0.99999994039535522",
    "0.9999999403953552 ",
  ],
  [
    `${GROUP} call('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 's', '>') return #call('XINFO', 'CONSUMERS', 's', 'g')`,
    ":0",
    ":1",
  ],
  [`${GROUP} return #call('XINFO', 'STREAM', 's')`, ":20", ":32"],
  [
    `${GROUP} call('XGROUP', 'SETID', 's', 'g', 0, 'ENTRIESREAD', 9) return call('XINFO', 'GROUPS', 's')[1][10]`,
    ":9",
    ":0",
  ],
  [
    "call('XADD', 's', 5, 'a', 1) call('XDEL', 's', 5) return call('XSETID', 's', 1)",
    "+OK",
    "smaller",
  ],
  ["return call('XREAD', 'BLOCK', 0, 'STREAMS', 's', 0)", "not allowed", "$-1"],
  ["call('RPUSH', 'l', '') return call('SORT', 'l', 'STORE', 'to')", ":1", "can't be converted"],
  ["return call('LREM', 'l', '-9223372036854775808', 'a')", ":0", "out of range"],
  ["return call('HSCAN', 'h', '')", "*2", "invalid cursor"],
  ["return call('BITCOUNT', 'missing', 1)", ":0", "syntax error"],
  [
    "call('HSET', 'h', 'f', 1) return call('HEXPIRE', 'h', 9, 'FIELDS', 1, 'f', 'NX')",
    "-ERR",
    "*1 :1",
  ],
  ["return call('VADD', 'v', 'REDUCE', 3, 'VALUES', 2, 1, 1, 'e')", ":1", "invalid vector"],
  ["return type(os)", "nonexistent global", "table"],
  ["return server == redis", "nonexistent global", ":1"],
  ["return type(cjson.new().decode_array_with_array_mt)", "nil", "function"],
  ["return cjson.encode(setmetatable({}, {__is_cjson_array = true}))", "{}", "[]"],
])(
  "a script gives the old result at the feature level of release 0.3, and the Redis 8.8 result at that of release 0.4: %s",
  (code, older, current) => {
    const script = `local call = redis.call ${code}`;
    expect(ask(nodeAt(LEVEL_0_3), "EVAL", script, "0")).toContain(older);
    expect(ask(nodeAt(LEVEL_0_4), "EVAL", script, "0")).toContain(current);
  },
);

it("follows the Redis version in a record's mark only below the feature level of release 0.4", () => {
  expect(olderRedisOf(LEVEL_0_3, 806)).toMatchObject({ version: "8.6.0", hasLongDoubles: false });
  expect(olderRedisOf(LEVEL_0_4, 806)).toMatchObject({ version: "8.8.0" });
  expect(olderRedisOf(LEVEL_0_5, 806)).toBeUndefined();
});

it("reloads a function library when the feature level rises, as a restarted node does", () => {
  const library =
    "#!lua name=l\nlocal version = redis.REDIS_VERSION redis.register_function('f', function() return version end)";
  const node = nodeAt(LEVEL_0_3);
  ask(node, "FUNCTION", "LOAD", library);
  expect(ask(node, "FCALL", "f", "0")).toBe("$6 7.0.15 ");
  node.featureLevel = LEVEL_0_4;
  const restarted = nodeAt(LEVEL_0_4);
  restarted.scripts.restore(node.scripts.record());
  for (const each of [node, restarted]) expect(ask(each, "FCALL", "f", "0")).toBe("$5 8.8.0 ");
});

it("lets a function library use the global name `server` from feature level 12 on", () => {
  const library =
    "#!lua name=l\nserver.register_function('f', function() return server.call('INCR', 'n') end)";
  expect(ask(nodeAt(LEVEL_0_3), "FUNCTION", "LOAD", library)).toContain("nonexistent global");
  const node = nodeAt(LEVEL_0_4);
  expect(ask(node, "FUNCTION", "LOAD", library)).toBe("$1 l ");
  expect(ask(node, "FCALL", "f", "0")).toBe(":1 ");
});
