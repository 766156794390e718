/**
 * The error of a script that a limit has stopped. The scripts in this file take few interpreter steps, but without a work limit
 * they could block every node for minutes or hours.
 */
import { Keyspace } from "@ferrite/storage";
import { describe, expect, it } from "vitest";
import { encodeWords } from "../../../../../../test/compat/requests.ts";
import { restored, snapshotOf } from "../../../../../storage/test/keyspace/snapshot-taking.ts";
import { LEVEL_0_1 } from "../../../../src/engine/feature-level.ts";
import { Evaluator } from "../../commands/evaluator.ts";

const ENDED =
  /^-ERR the script has reached its limit \((?:interpreter steps|lua-memory-limit)\) and was ended/;
/** The work limit is WORK_PER_STEP (32) times the step limit, so this allows 3.2 million units of work. */
const STEPS_MAX = 100_000;

function newNode(): Evaluator {
  const node = new Evaluator({ nowMs: () => 1_800_000_000_000 });
  // Uses the same hash seed as the `restored` helper, because all nodes of a cluster share one seed.
  node.keyspace = new Keyspace({ hashSeed: 7 });
  return node;
}

function run(node: Evaluator, ...words: string[]): string {
  return node.run(encodeWords(words)).toString("latin1");
}

function limited(node: Evaluator, featureLevel: number): Evaluator {
  node.featureLevel = featureLevel;
  node.settings.current = { ...node.settings.current, scriptStepsMax: STEPS_MAX };
  return node;
}

const LONG = "local s = string.rep('a', 1e6)";
const EMPTIED = "local t = {} for i = 1, 1e4 do t[i] = 1 end for i = 1, 1e4 do t[i] = nil end";
const FAILING = `local f = loadstring('local b, t = ... return function() ' .. string.rep('b=t ', 2000) .. 'return t.x end')`;

/** Each case has a description, the setup code, a repeat count and the repeated code. */
const LUA_CASES: readonly (readonly [string, string, number, string])[] = [
  ["empty slots of a table", EMPTIED, 2000, "next(t)"],
  ["long strings that are equal", `${LONG} local u = string.rep('a', 1e6)`, 500, "rawequal(s, u)"],
  [
    "a long substring that almost matches",
    "local s = string.rep('a', 1e5) local w = string.rep('a', 99) .. 'b'",
    1,
    "s:find(w, 1, true)",
  ],
  ["a long pattern", LONG, 1000, "string.match('', s)"],
  [
    "a long set in a pattern",
    "local p = '[' .. string.rep('b', 1e4) .. ']'",
    1,
    "string.rep('a', 400):find(p)",
  ],
  ["a long replacement", "local r = string.rep('%1', 1e4)", 100, "string.gsub('', '(b?)', r)"],
  [
    "a format string full of escaped percent signs",
    "local f = string.rep('%%', 1e4)",
    20,
    "string.format(f)",
  ],
  ["a piece of a long string", LONG, 300, "string.format('%.1s', s)"],
  ["an unterminated string", "local s = string.rep('a', 2e6)", 210, "pcall(struct.unpack, 's', s)"],
  [
    "huge numbers that are converted to strings",
    "local t = {} for i = 1, 1000 do t[i] = 1e300 end",
    20,
    "table.concat(t)",
  ],
  [
    "huge numbers as arguments",
    "local t = {} for i = 1, 1000 do t[i] = 1e300 end",
    7,
    "redis.pcall('nosuch', unpack(t))",
  ],
  [
    "many elements",
    "local t = {} for i = 1, 5000 do t[i] = 1 end",
    11,
    "redis.call('SADD', 'k', unpack(t))",
  ],
  ["a long number", "local s = string.rep('0', 1e6) .. '2'", 30, "redis.setresp(s)"],
  [
    "results that are passed up the call stack",
    "local function f(n) if n > 0 then return 1, f(n - 1) end end",
    1,
    "f(6000)",
  ],
  [
    "a chain of __index tables",
    "local t = {} for i = 1, 90 do t = setmetatable({}, { __index = t }) end",
    5000,
    "local x = t.a",
  ],
  ["instructions before an error", `${FAILING}(1)`, 600, "coroutine.resume(coroutine.create(f))"],
  ["long errors", LONG, 140, "pcall(error, s)"],
  ["long errors for the client", LONG, 140, "redis.error_reply(s)"],
  [
    "long lines for the log",
    "local s = string.rep('a', 5e6)",
    1,
    `redis.log(0${", s".repeat(14)})`,
  ],
];

describe("A script is stopped because it is charged for the work caused by", () => {
  it.each(LUA_CASES)("%s", (_, first, count, repeated) => {
    const script = `${first} for i = 1, ${count} do ${repeated} end return 1`;
    expect(run(limited(newNode(), LEVEL_0_1), "EVAL", script, "0")).toMatch(ENDED);
  });
});

const many = (count: number, words: string): string => `for i = 1, ${count} do call(${words}) end`;
const big = (words: string): string => `${LONG} call(${words})`;
const PENDING = `${many(5000, "'XADD', 'k', i, 'f', i")} call('XGROUP', 'CREATE', 'k', 'g', 0)
  call('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 'k', '>')`;

/** Each case has a description, the code that stores the data, and the repeated commands. */
const COMMAND_CASES: readonly (readonly [string, string, string])[] = [
  ["a hash that is copied", many(20_000, "'HSET', 'k', i, i"), "COPY k c REPLACE"],
  [
    "one long element among many",
    `${big("'HSET', 'k', 'f', s")} ${many(2000, "'HSET', 'k', i, i")}`,
    "COPY k c REPLACE",
  ],
  ["a string that is renamed", big("'SET', 'k', s"), "RENAME k c, RENAME c k"],
  ["a string that is moved", big("'SET', 'k', s"), "MOVE k 1, SELECT 1, MOVE k 0, SELECT 0"],
  ["a string that grows", "", "BITFIELD k SET u8 8000000 1, DEL k"],
  [
    "long members that are compared",
    `${big("'SADD', 'k', s")} call('SADD', 'k', 'b')`,
    "SINTERCARD 2 k k",
  ],
  [
    "a value that has grown, and is sorted",
    `${big("'SET', 'w1', s")} call('APPEND', 'w1', 'b') call('RPUSH', 'k', 1)`,
    "SORT k BY w* ALPHA",
  ],
  ["long key names", big("'SET', s:sub(-1e5), 1"), "KEYS *b"],
  ["long set members", big("'SADD', 'k', s:sub(-1e5)"), "SSCAN k 0 MATCH *b"],
  [
    "geo members that are skipped",
    many(2000, "'GEOADD', 'k', i / 1e4, 0, i"),
    "GEOSEARCH k FROMMEMBER 1 BYRADIUS 99 km COUNT 1",
  ],
  ["pending entries that are skipped", PENDING, "XPENDING k g IDLE 999 - + 1"],
  ["pending entries that are not claimed", PENDING, "XAUTOCLAIM k g d 999 0 COUNT 50"],
  [
    "consumer groups that MEMORY USAGE measures",
    `call('XADD', 'k', 1, 'f', 1) ${many(1000, "'XGROUP', 'CREATE', 'k', i, 0")}`,
    "MEMORY USAGE k",
  ],
  ["a Bloom filter that is created", "", "BF.RESERVE k 0.01 1000000, DEL k"],
  ["rows of a sketch", "call('CMS.INITBYDIM', 'k', 1, 30000)", "CMS.INCRBY k a 1"],
  [
    "cuckoo filter insertions that find no free bucket",
    `call('CF.RESERVE', 'k', 4, 'MAXITERATIONS', 20000, 'EXPANSION', 0) ${many(9, "'CF.ADD', 'k', 'a'")}`,
    "CF.ADD k a",
  ],
  [
    "long attributes",
    `${LONG} call('VADD', 'k', 'VALUES', 1, 1, 'a', 'SETATTR', '{"a":"' .. s .. '"}')`,
    "VSIM k ELE a FILTER .b",
  ],
  ["a vector that is projected", "", "VADD k REDUCE 65536 VALUES 1 1 a"],
  ["numbers of thousands of digits", "", "INCRBYFLOAT k 1e4900, INCRBYFLOAT k 1e4900, DEL k"],
  ["a keyspace that is flushed", "", "FLUSHALL, FLUSHALL, FLUSHALL"],
];
/**
 * How often each script repeats its commands. The step limit alone would allow more iterations, so only the charge for the commands
 * can stop the script.
 */
const ROUNDS = 100;

describe.each(COMMAND_CASES)("A script's commands are charged for %s", (_, stored, repeated) => {
  const calls = repeated
    .split(", ")
    .map((words) => `redis.pcall('${words.replaceAll(" ", "', '")}')`);
  const script = `for i = 1, ${ROUNDS} do ${calls.join(" ")} redis.call('SET', 'rounds', i) end return 1`;
  function filled(): Evaluator {
    const node = newNode();
    expect(run(node, "EVAL", `local call = redis.pcall ${stored} return 1`, "0")).toBe(":1\r\n");
    return node;
  }

  it("and the script stops at the same point on a node restored from a snapshot", () => {
    const [old, young] = [filled(), newNode()];
    young.keyspace = restored(snapshotOf(old.keyspace));
    for (const node of [old, young]) {
      expect(run(limited(node, LEVEL_0_1), "EVAL", script, "0")).toMatch(ENDED);
    }
    expect(run(young, "GET", "rounds")).toBe(run(old, "GET", "rounds"));
  });
});

describe("A function library", () => {
  const library = `#!lua name=l
    local s = ('\\0'):rep(5e6) for i = 1, 5000 do local first = ('%.1s'):format(s) end
    redis.register_function('f', function() return 7 end)`;

  it("is refused if loading it exceeds the work limit", () => {
    expect(run(newNode(), "FUNCTION", "LOAD", library)).toMatch(/^-ERR .*interpreter steps/);
  });
});

describe.each([LEVEL_0_1])("At feature level %i", (level) => {
  function evaluated(script: string): string {
    const node = newNode();
    node.featureLevel = level;
    return run(node, "EVAL", script, "0");
  }

  it.each([
    "local t = {} t[1] = t t[2] = t return t",
    "local t = { map = {} } t.map[t] = t return t",
    "local t = { err = 1, ok = 1, double = '', verbatim_string = { string = '' } } t[1] = t t[2] = t return t",
    `${LONG} local t = {} for i = 1, 600 do t[i] = s end return t`,
    `${LONG} local t = {} for i = 1, 600 do t[i] = { ok = s } end return t`,
    `${EMPTIED} local u = { set = t } local v = {} for i = 1, 1e4 do v[i] = u end return v`,
  ])("a cyclic or huge return value gives an error: %s", (script) => {
    expect(evaluated(script)).toMatch(/^-ERR what the script returns would take more than 512 MiB/);
  });

  it.each([
    ["err = 'E x'", "-E x\r\n"],
    ["ok = 'x'", "+x\r\n"],
    ["double = 2", "$1\r\n2\r\n"],
    ["big_number = '2'", "$1\r\n2\r\n"],
    ["verbatim_string = { format = 'txt', string = 'x' }", "$1\r\nx\r\n"],
  ])("a table with %s is converted to a reply from that field alone", (field, reply) => {
    const script = `local t = {} t[1] = t t[2] = t return { ${field}, map = { t }, t }`;
    expect(evaluated(script)).toBe(reply);
  });

  it("table fields that are not part of the reply are ignored, even if they are cyclic", () => {
    expect(evaluated("local t = { 1 } t.a = t t.b = t return { t, t }")).toBe(
      "*2\r\n*1\r\n:1\r\n*1\r\n:1\r\n",
    );
  });

  it.each([
    `${LONG} return s:gsub('.*', string.rep('%0', 1000))`,
    `${LONG} load(function() return s end)`,
    `local s = string.rep('a', 6e7) redis.log(0${", s".repeat(12)})`,
  ])("a string too long for JavaScript stops the script: %s", (script) => {
    expect(evaluated(script)).toContain("its limit (lua-memory-limit)");
  });

  it("string.find finds a long substring after many near matches", () => {
    const script = `local w = string.rep('a', 99) .. 'b' local s = string.rep('a', 300) .. 'b'
      return { s:find(w, 1, true), s:find(w, 203, true) or 0, s:find(w .. 'c', 1, true) or 0 }`;
    expect(evaluated(script)).toBe("*3\r\n:202\r\n:0\r\n:0\r\n");
  });
});

it("A script gets the same key sizes on a node restored from a snapshot, because its writes may depend on them", () => {
  const [old, young] = [newNode(), newNode()];
  const fill = `redis.call('SETRANGE', 'long', 1e5, 'a') redis.call('APPEND', 'long', 'b')
    for i = 1, 9000 do redis.call('SET', i, 1) redis.call('RPUSH', 'list', string.rep('a', 500)) end
    for i = 2, 4000 do redis.call('DEL', i) redis.call('LPOP', 'list') end`;
  expect(run(old, "EVAL", `${fill} return 1`, "0")).toBe(":1\r\n");
  young.keyspace = restored(snapshotOf(old.keyspace));
  for (const words of ["'MEMORY', 'USAGE', 'long'", "'MEMORY', 'USAGE', 1", "'KEYINFO', 'list'"]) {
    const reported = (level: number): readonly string[] =>
      [old, young].map((node) =>
        run(limited(node, level), "EVAL", `return redis.call(${words})`, "0"),
      );
    expect(new Set(reported(LEVEL_0_1)).size, words).toBe(1);
  }
});
