import { describe, expect, it } from "vitest";
import { encodeWords } from "../../../../../../test/compat/requests.ts";
import { LEVEL_0_4 } from "../../../../src/engine/feature-level.ts";
import { NESTED_GENERATIONS_MAX } from "../../../../src/engine/lua/values/limits.ts";
import { collectGarbage } from "../../../../src/platform/os/full-gc.ts";
import { Evaluator } from "../../commands/evaluator.ts";

const MIB = 1024 * 1024;
const OUT_OF_MEMORY = "its limit (request-memory-limit)";
/** Defines `waste(n)`, which makes n MB of garbage, and `text(n, i)`, a distinct string of about n KB. */
const HELPERS = `local function text(n, i) return ('x'):rep(n * 1000) .. i end
  local function waste(n) for i = 1, n * 10 do local s = ('w'):rep(1e5) end end `;

function prepared(limitBytes?: number) {
  const node = new Evaluator({ nowMs: () => 1_800_000_000_000 });
  if (limitBytes !== undefined)
    node.settings.current = { ...node.settings.current, requestMemoryBytesMax: limitBytes };
  const run = (...words: string[]): string => node.run(encodeWords(words)).toString("latin1");
  return { node, run, evaluate: (script: string) => run("EVAL", HELPERS + script, "0") };
}

const JOIN = `local s = '' for i = 1, 1000 do s = s .. ('v'):rep(1024) end return #s`;

describe.each([
  ["default settings", Infinity],
  ["a small maxmemory", 24 * MIB],
])("With %s, a script may", (_, ceilingBytes) => {
  it.each([
    ["join 1,000 values of 1 KB", JOIN, 1_024_000],
    [
      "build 500 strings of 1 MB",
      "for i = 1, 500 do local s = string.rep('x', 1048576) .. i end return 1",
      1,
    ],
    [
      "read more than the limit in a SCAN loop",
      `for i = 1, 50 do redis.call('SET', i, text(100, '')) end
       local total, cursor = 0, '0'
       for round = 1, 90 do repeat
         local page = redis.call('SCAN', cursor) cursor = page[1]
         for _, key in ipairs(page[2]) do total = total + #redis.call('GET', key) end
       until cursor == '0' end
       return total`,
      450_000_000,
    ],
  ])("%s", (_name, script, result) => {
    const { node, evaluate } = prepared();
    node.ceilingBytes = ceilingBytes;
    expect(evaluate(script)).toBe(`:${result}\r\n`);
  });
});

describe("A script's garbage", () => {
  it("still counts towards the memory limit in logs of release 0.3.0", () => {
    const { node, evaluate } = prepared();
    node.featureLevel = LEVEL_0_4 - 1;
    expect(evaluate(JOIN)).toContain(OUT_OF_MEMORY);
  });

  it("does not count towards the memory limit in a read-only script", () => {
    expect(prepared().run("EVAL_RO", JOIN, "0")).toBe(":1024000\r\n");
  });

  it.each([
    ["a reply", "return #redis.call('GET', 'long')", ":1000000\r\n"],
    ["a reply with many elements", "return #redis.call('LRANGE', 'list', 0, -1)", ":5000\r\n"],
    ["a command's own memory", "return redis.call('SORT', 'list', 'STORE', 'to')", ":5000\r\n"],
    ["the result", "return kept", `$500000\r\n${"x".repeat(500_000)}\r\n`],
  ])("is collected to free memory for %s", (_, last, reply) => {
    const { run, evaluate } = prepared(4 * MIB);
    run("SET", "long", "x".repeat(1e6));
    run("RPUSH", "list", ...Array.from({ length: 5000 }, (_, at) => String(at)));
    const fill = `local kept = ('x'):rep(5e5)
      while collectgarbage('count') < 4096 - 80 do local s = ('w'):rep(1e4) end `;
    expect(evaluate(fill + last)).toBe(reply);
  });

  it.each([
    [
      "the locals of a finished call",
      `local function f() local a, b, c, d, e, f, g, h, i, j, k, l local s = ('x'):rep(3e6) end
       f() local s = ('y'):rep(3e6)`,
    ],
    ["calls inside pcall", "assert(pcall(waste, 20))"],
    ["a callback of gsub", "string.gsub('abc', '.', function() waste(5) end)"],
    ["a comparator", "table.sort({ 3, 1, 2 }, function(a, b) waste(5) return a < b end)"],
    ["a coroutine", "coroutine.wrap(waste)(20)"],
    ["cycles", "for i = 1, 1e5 do local t = {} t.t = t end"],
    ["compiled chunks", "for i = 1, 100 do loadstring('--' .. text(10, i)) end"],
    [
      "copies of a reference",
      "local s, t = text(500, 1), {} for i = 1, 100 do t[i] = s end waste(20)",
    ],
    ["a long linked list", "local l for i = 1, 12000 do l = { l } end waste(20)"],
  ])("is not mistaken for live memory: %s", (_, script) => {
    expect(prepared(4 * MIB).evaluate(`${script} return 1`)).toBe(":1\r\n");
  });

  it("leaves collectgarbage('count') between the size of the live data and the memory limit", () => {
    const script = "local s = text(1000, 1) waste(20) return collectgarbage('count')";
    const kilobytes = Number(
      prepared(4 * MIB)
        .evaluate(script)
        .slice(1),
    );
    expect(kilobytes).toBeGreaterThan(976);
    expect(kilobytes).toBeLessThan(4096);
  });

  it("cannot be produced forever, because the work limit stops the script", () => {
    const script = "local s = text(1000, 1) while true do local t = s .. 'x' end";
    expect(prepared().evaluate(script)).toContain("its limit (request-work-limit)");
  });
});

describe("A script gets the memory error if it holds too much memory", () => {
  it.each([
    ["in values", "t[i] = text(100, i)"],
    ["in keys", "t[text(100, i)] = true"],
    ["in tables", "for j = 1, 500 do t = { t } end"],
    ["in metatables", "t = setmetatable({}, { t, text(100, i) })"],
    ["in closed upvalues", "local s = text(100, i) t[i] = function() return s end"],
    [
      "in open upvalues of a dropped coroutine",
      `t[i] = coroutine.wrap(function()
         local n, s = 1, text(100, i) coroutine.yield(function() return n end) end)()`,
    ],
    [
      "in suspended coroutines",
      "t[i] = coroutine.wrap(function(s) coroutine.yield() end) t[i](text(100, i))",
    ],
    ["in iterators", "t[i] = text(100, i):gmatch('.')"],
    ["in compiled functions", "t[i] = loadstring('return function() end --' .. text(6, i))()"],
    ["in the names of chunks", "t[i] = loadstring('', text(100, i))"],
    ["in ARGV", "ARGV[i] = text(100, i)"],
    ["in replies", "redis.call('SET', 'k', text(100, i)) t[i] = redis.call('GET', 'k')"],
  ])("%s", (_, keep) => {
    const loop = (count: number): string =>
      `local t = {} for i = 1, ${count} do waste(1) ${keep} end return 1`;
    const { evaluate } = prepared(4 * MIB);
    expect(evaluate(loop(15))).toBe(":1\r\n");
    expect(evaluate(loop(60))).toContain(OUT_OF_MEMORY);
  });

  it.each([
    ["gsub", "('x'):rep(60):gsub('.', function() waste(1) return text(100, 1) end)"],
    ["load", "load(function() waste(1) return text(100, 1) end)"],
    ["table.concat", "local s = text(1000, 1) table.concat({ s, s, s, s, s, s })"],
    ["cjson.decode", "cjson.decode('[' .. ('[],'):rep(5e4) .. '1]')"],
    [
      "redis.call",
      "for i = 1, 6 do redis.call('SETRANGE', i, 1e6, 'x') end redis.call('MGET', 1, 2, 3, 4, 5, 6)",
    ],
  ])("in the result that %s is building", (_, script) => {
    expect(prepared(4 * MIB).evaluate(`waste(6); ${script} return 1`)).toContain(OUT_OF_MEMORY);
  });

  it("and reaches that error with little garbage collection work, even if its memory grows slowly", () => {
    const { node, evaluate } = prepared(16 * MIB);
    const script = "local t for i = 1, 1e9 do t = { t } local a, b, c = {}, {}, {} end";
    expect(evaluate(script)).toContain(OUT_OF_MEMORY);
    expect(node.budget.workNs).toBeLessThan(1e9);
  });

  it("or if garbage collections interrupt more than NESTED_GENERATIONS_MAX nested calls that are still running", () => {
    const nested = (levels: number): string =>
      `local function f(n) waste(5) if n > 1 then pcall(f, n - 1) end end f(${levels}) return 1`;
    const { evaluate } = prepared(4 * MIB);
    expect(evaluate(nested(NESTED_GENERATIONS_MAX))).toBe(":1\r\n");
    expect(evaluate(nested(NESTED_GENERATIONS_MAX + 1))).toContain(OUT_OF_MEMORY);
  });
});

describe("A garbage collection", () => {
  it("changes no value, wherever it interrupts the script", () => {
    const script = `local list, sum = {}, 0
      for i = 1, 300 do list[i] = text(0, 1e14 - i) end
      local function old(...) return arg.n + #arg[arg.n] end
      local function deep(n, ...) if n == 0 then return select('#', ...) end return 1 + deep(n - 1, ...) end
      for i = 1, 400 do
        local all = { unpack(list) }
        assert(all[300] == list[300])
        local co = coroutine.wrap(function(...) return deep(3, coroutine.yield(...)) end)
        sum = sum + old(unpack(all)) + co(co(unpack(all, 1, i % 300 + 1)))
        for word in (list[1] .. ' b'):gmatch('%w+') do sum = sum + #word end
      end return sum`;
    const expected = prepared().evaluate(script);
    expect(expected).toMatch(/^:\d+/);
    for (let extra = 0; extra < 8; extra++)
      expect(prepared(MIB + extra * 3001).evaluate(script)).toBe(expected);
  });

  it.each([
    ["substrings", 80, "ARGV[i] = text(1000, i):sub(-20)"],
    ["captures", 80, "ARGV[i] = text(1000, i):match('.*', -20)"],
    ["concatenations", 800, "local s = '' for j = 1, 800 do s = s .. 'x' end ARGV[i] = s .. i"],
  ])("frees the V8 memory that %s would otherwise retain", (_, count, keep) => {
    const { evaluate } = prepared(8 * MIB);
    const heapBytes = (): number => {
      collectGarbage();
      return process.memoryUsage().heapUsed;
    };
    const before = heapBytes();
    // The script stores the strings in ARGV, which stays alive until the next script runs, so that they are still on the heap when
    // it is measured.
    const reply = evaluate(`for i = 1, ${count} do ${keep} end return #ARGV`);
    expect(reply).toBe(`:${count}\r\n`);
    expect(heapBytes() - before).toBeLessThan(10 * MIB);
    expect(evaluate("return 1")).toBe(":1\r\n");
  });

  it("leaves the same memory count and work cost, even after another script has run or the scripts were restored from a snapshot", () => {
    const body = "local t = {} for i = 1, 30 do t[i] = text(20, i) waste(1) end";
    const count = "return tostring(collectgarbage('count'))";
    const library = `#!lua name=l\n${HELPERS} local kept = { 'a string of the library' }
      redis.register_function('f', function() local both = { kept, text(50, 1) } ${body} ${count} end)`;
    const { node, run, evaluate } = prepared(4 * MIB);
    run("FUNCTION", "LOAD", library);
    const hash = run("SCRIPT", "LOAD", `${HELPERS} ${body} ${count}`).split("\r\n")[1];
    const outcomes = () =>
      [
        ["EVALSHA", hash, "0"],
        ["FCALL", "f", "0"],
      ].map((words) => [run(...words), node.budget.workNs]);
    const first = outcomes();
    for (const [reply] of first) expect(reply).toMatch(/^\$\d+\r\n\d/);
    evaluate(`ARGV[1] = text(500, 1)
      local function f(n) local s = text(30, n) waste(1) pcall(error) return 1 + f(n + 1) end f(1)`);
    expect(outcomes()).toEqual(first);
    node.scripts.restore(node.scripts.record());
    expect(outcomes()).toEqual(first);
  });
});
