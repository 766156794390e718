import { describe, expect, test } from "vitest";
import { LuaRuntime } from "../../../src/engine/lua/index.ts";
import { errorOf, run } from "./running.ts";

const small = new LuaRuntime({ stepsMax: 50_000, bytesMax: 16 << 20, stringBytesMax: 4 << 20 });
small.protect();
const narrow = new LuaRuntime({ bytesMax: 2 << 20, stringBytesMax: 1 << 20 });
narrow.protect();

describe("a script that never terminates", () => {
  test.each([
    "while true do end",
    "repeat until false",
    "for i = 1, math.huge do end",
    "for i = 1, 2, 0 do end for i = 2, 1, 0 do end while true do end",
    "local function f() return f() end f()",
    "while true do pcall(error) end",
    "while true do pcall(function() while true do end end) end",
    "local function f() return pcall(f) end while true do f() end",
    "xpcall(function() while true do end end, function() while true do end end)",
    "local t = setmetatable({}, {__index = function(t, k) return 1 end}) while t.x do end",
    "coroutine.wrap(function() while true do end end)()",
    "local co = coroutine.wrap(function() while true do coroutine.yield() end end) while true do co() end",
    "for _ in function() return 1 end do end",
    "string.find(('a'):rep(100000), ('.-'):rep(50) .. 'b')",
    "string.find(('a'):rep(30), ('a?'):rep(30) .. ('a'):rep(30) .. 'b')",
    "string.rep('x', 1000000):gsub('.', function() end)",
    "while true do ('x'):rep(4000) end",
    "local t = {} for i = 1, 1000 do t[i] = i end while true do table.sort(t) end",
    "local t = {} while true do table.insert(t, 1, 1) end",
    "table.insert({}, -2000000000, 1)",
    "table.concat({}, ',', 1, -1) table.concat(setmetatable({}, {}), '', 1, 0) while true do next({}) end",
    "load(function() return 'x ' end)",
    "local s = ('x'):rep(100000) local t = {} while true do t[s] = 1 end",
    "while true do local x = 1.1 ^ 1.1 end",
    "while true do math.sin(1) end",
    "while true do cjson.decode('[1,2,3]') end",
    "while true do cmsgpack.pack({1, 2, 3}) end",
    "while true do struct.pack('i', 1) end",
    "while true do loadstring('return 1') end",
    "while true do unpack({}, 1, 7000) end",
    "local function f(...) return ... end while true do f(unpack({}, 1, 7000)) end",
  ])("is stopped: %s", (script) => {
    const error = errorOf(script, small);
    expect(error.limit).toMatch(/^(interpreter steps|lua-memory-limit)$/);
    expect(error.value).toBe(`script reached the limit ${error.limit}`);
  });
});

describe("a script that allocates without bound", () => {
  test.each([
    "local s = 'x' while true do s = s .. s end",
    "local t = {} local s = ('x'):rep(900000) for i = 1, 100 do t[i] = s .. i end",
    "return ('x'):rep(5000000)",
    "return ('x'):rep(1e9)",
    "local t = {} for i = 1, 1e9 do t[i] = i end",
    "local t = {} for i = 1, 1e9 do t[i] = {} end",
    "local t = {} for i = 1, 1e9 do t['k' .. i] = i end",
    "local s = ('x'):rep(100000) return s:gsub('x', ('%0'):rep(50))",
    "local t = {} for i = 1, 100 do t[i] = ('x'):rep(100000) end return table.concat(t)",
    "local s = ('x'):rep(600000) return string.format('%s%s%s', s, s, s)",
    "local s = ('\\\\'):rep(200000) local t = {s, s, s, s, s, s, s, s, s} return cjson.encode(t)",
  ])("is stopped: %s", (script) => {
    expect(errorOf(script, narrow).limit).toBe("lua-memory-limit");
  });
});

test("the runtime works for the next script after a limit was hit", () => {
  errorOf("coroutine.wrap(function() pcall(function() while true do end end) end)()", small);
  expect(run("return pcall(function() return coroutine.running() end)", small)).toEqual([
    true,
    undefined,
  ]);
});

describe("a limit other than the step and memory limits", () => {
  test.each([
    ["local function f() return 1 + f() end f()", "stack overflow"],
    ["local function f() string.gsub('x', 'x', f) end f()", "C stack overflow"],
    ["string.find(('a'):rep(300), ('a?'):rep(300))", "pattern too complex"],
    ["string.find(('a'):rep(40), ('(a)'):rep(33))", "too many captures"],
    ["unpack({}, 1, 8000)", "too many results to unpack"],
    ["string.byte(('x'):rep(9000), 1, -1)", "stack overflow (string slice too long)"],
    [
      "cjson.decode(('['):rep(1001))",
      "Found too many nested data structures (1001) at character 1001",
    ],
    ["cmsgpack.unpack(('\\145'):rep(1001))", "use unpack_one or unpack_limit instead.)"],
  ])("raises an error that pcall can catch: %s", (script, text) => {
    expect(errorOf(script).value).toContain(text);
    expect(run(`return pcall(function() ${script} end)`)[0]).toBe(false);
  });

  test.each([
    [`return ${"(".repeat(250)}1${")".repeat(250)}`, "chunk has too many syntax levels"],
    [`${"do ".repeat(250)}${"end ".repeat(250)}`, "chunk has too many syntax levels"],
    [`return ${"'x' .. ".repeat(250)}'x'`, "chunk has too many syntax levels"],
    [
      Array.from({ length: 201 }, (_, index) => `local v${index}`).join("\n"),
      "main function has more than 200 local variables",
    ],
    [`f(${"1, ".repeat(300)}1)`, "function or expression too complex near"],
  ])("of the compiler causes an error that names the limit (case %#)", (source, text) => {
    expect(errorOf(source).value).toContain(text);
  });

  test("does not keep a long source without deep nesting from compiling", () => {
    expect(run(`return ${"1 + ".repeat(10_000)}1`)).toEqual([10_001]);
    expect(run(`local t = {${"1, ".repeat(10_000)}} return #t`)).toEqual([10_000]);
    expect(run(`local a = 1 return a${" and a".repeat(50_000)}`)).toEqual([1]);
  });
});
