/** Every function call must find its library in the state that it had right after loading, whatever has run on the node before. */
import { afterEach, expect, it, vi } from "vitest";
import { encodeWords } from "../../../../../../test/compat/requests.ts";
import { Runtimes } from "../../../../src/engine/state-machine/scripts/runtimes.ts";
import { Evaluator } from "../../commands/evaluator.ts";

afterEach(() => void vi.restoreAllMocks());

const REFUSED: unknown = expect.stringMatching(/^-ERR the function changed a variable or table/);

function load(code: string): (...words: string[]) => string {
  const node = new Evaluator({ nowMs: () => 1 });
  const run = (...words: string[]): string => node.run(encodeWords(words)).toString("latin1");
  expect(run("FUNCTION", "LOAD", `#!lua name=l\n${code}`)).toBe("$1\r\nl\r\n");
  return run;
}

function callThrice(around: string, body: string): { replies: string[]; loads: number } {
  const run = load(`${around}\nredis.register_function('f', function() ${body} end)`);
  const loading = vi.spyOn(Runtimes.prototype, "loading");
  const replies = new Set([1, 2, 3].map(() => run("FCALL", "f", "0")));
  return { replies: [...replies], loads: loading.mock.calls.length };
}

it.each([
  ["a variable", "local n = 0", "n = n + 1 return n"],
  ["an element", "local t = {0}", "t[1] = t[1] + 1 return t[1]"],
  ["a list that grows", "local t = {0}", "table.insert(t, 5) return #t - 1"],
  ["an empty table", "local t = {}", "t[#t + 1] = 5 t.n = (t.n or 0) + 1 return t.n * #t"],
  ["a field that is removed", "local t = {n = 1}", "local n = t.n t.n = nil t.m = 2 return n"],
  [
    "a table that contains itself",
    "local t = {a = {n = 0}} t.t = t",
    "t.a.n = t.t.a.n + 1 return t.a.n",
  ],
  [
    "a table that is a key",
    "local t = {[{0}] = 1}",
    "local k = next(t) k[1] = k[1] + 1 return k[1]",
  ],
  [
    "a metatable",
    "local t = {}",
    "local n = t.n or 1 setmetatable(t, {__index = {n = 2}}) return n",
  ],
  ["a module", "local M, n = {}, 0 function M.up() n = n + 1 return n end", "return M.up()"],
  ["a variable before an error", "local n = 0", "n = n + 1 error('at ' .. n)"],
])("a function that changes %s fails, and the library is not reloaded", (_what, around, body) => {
  expect(callThrice(around, body)).toEqual({ replies: [REFUSED], loads: 0 });
});

it.each([
  ["reads built-in objects", "local r, log = redis, redis.log", "return log and r.LOG_VERBOSE"],
  ["assigns the same value", "local n, t = 0/0, {1}", "n = 0/0 t[1] = 1 return 1"],
  ["reverts its changes", "local t = {}", "t.a = 1 t[1] = 2 t.a = nil t[1] = nil return 1"],
  ["changes its own variables", "", "local n = 0 local function up() n = n + 1 end up() return n"],
])("a function that %s succeeds", (_what, around, body) => {
  expect(callThrice(around, body)).toEqual({ replies: [":1\r\n"], loads: 0 });
});

it("a call that tries to modify its library's state is refused, and the state stays unchanged", () => {
  const run = load(`local n, t = 0, {0}
redis.register_function('up', function() n = 1 t[1] = 1 end)
redis.register_function('get', function() return n + t[1] end)`);
  expect(run("FCALL", "up", "0")).toEqual(REFUSED);
  expect(run("FCALL", "get", "0")).toBe(":0\r\n");
});

it.each([
  ["a gmatch iterator", "local digit = ('123'):gmatch('.')", "return digit() + 0"],
  [
    "a table far larger than its code",
    "local t = {} for i = 1, 5000 do t[i] = i end",
    "return table.remove(t, 1)",
  ],
])(
  "a function that changes %s fails, even though its library is reloaded for each call",
  (_what, around, body) => {
    expect(callThrice(around, body)).toEqual({ replies: [REFUSED], loads: 3 });
  },
);

it.each([
  ["a large table", "local t = {} for i = 1, 5000 do t[i] = i end", "return t[1]"],
  ["a long string", "local s = ('x'):rep(1e5)", "return #s / 1e5"],
  [
    "a long chain of functions",
    "local f for i = 1, 5e4 do local g = f f = function() return g end end",
    "return f and 1",
  ],
])("a library that holds %s is reloaded for each call", (_what, around, body) => {
  expect(callThrice(around, body)).toEqual({ replies: [":1\r\n"], loads: 3 });
});

it("a library of 20,000 functions can be loaded, replaced and called", () => {
  const code =
    "local function f() return 1 end for i = 1, 2e4 do redis.register_function('f' .. i, f) end";
  const run = load(code);
  expect(run("FUNCTION", "LOAD", "REPLACE", `#!lua name=l\n${code}`)).toBe("$1\r\nl\r\n");
  expect(run("FCALL", "f20000", "0")).toBe(":1\r\n");
});
