import { execFileSync } from "node:child_process";
import { describe, expect, test } from "vitest";
import { run } from "./running.ts";

/** Recurses `depth` times and then calls `then`. */
function descend(depth: number, then: () => unknown): unknown {
  return depth === 0 ? then() : descend(depth - 1, then);
}

function deepest(): number {
  let reached = 0;
  const count = (): unknown => {
    reached++;
    return descend(0, count);
  };
  try {
    count();
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  return reached;
}

/**
 * STEPS lists the ways in which a Lua script can re-enter the interpreter from JavaScript. ENDS lists library calls that need much
 * stack, and are made at the deepest level of the recursion.
 */
const STEPS = {
  gsub: "string.gsub('x', 'x', function() return f(n + 1) end)",
  pcall: "select(2, pcall(f, n + 1))",
  index: "setmetatable({}, {__index = function() return f(n + 1) end}).x",
  coroutine: "coroutine.wrap(function() return f(n + 1) end)()",
  foreach: "table.foreach({1}, function() return f(n + 1) end)",
  // The sort is recursive, and its 1,026th comparison happens at its deepest level, so the script recurses from there.
  sort: `(function() local left, found = 1026 table.sort(sorted, function(a, b)
    left = left - 1 if left == 0 then found = f(n + 1) end return a < b end) return found end)()`,
};
const ENDS = {
  encode: "cjson.encode(deep)",
  decode: "cjson.decode(('['):rep(999) .. (']'):rep(999))",
  unpack: "cmsgpack.unpack(('\\145'):rep(990) .. '\\1')",
  unpackLong: "cmsgpack.unpack(('\\222\\0\\1\\1'):rep(999) .. '\\1')",
  find: "not pcall(string.find, ('a'):rep(500), ('a?'):rep(250) .. 'b')",
};

function scriptOf(step: string, last: string): string {
  return `local deep = {} for i = 1, 990 do deep = {deep} end
    local sorted = {} for i = 1, 511 do sorted[i] = i end
    local function f(n) if n >= 196 then return (${last}) and 'reached' end return (${step}) end return f(1)`;
}

describe("Even with a sixth of the JavaScript stack already in use, the most deeply nested script", () => {
  const used = Math.floor(deepest() / 6);
  const cases = Object.entries(STEPS).flatMap(([name, step]) =>
    Object.entries(ENDS).map(([end, last]) => [name, end, step, last] as const),
  );
  test.each(cases)(
    "completes when it recurses through %s and then calls %s",
    (_name, _end, step, last) => {
      expect(descend(used, () => run(scriptOf(step, last))[0])).toBe("reached");
    },
  );
});

test("Three quarters of the JavaScript stack suffice for the most deeply nested scripts, even in the unoptimized code of a node that has just started", () => {
  const scripts = Object.values(STEPS).map((step) => scriptOf(step, ENDS.unpackLong));
  const program = `import { run } from "${new URL("running.ts", import.meta.url).href}";
    for (const script of ${JSON.stringify(scripts)}) console.log(run(script)[0]);`;
  const flags = ["--stack-size=738", "--no-opt", "--no-maglev", "--conditions=@ferrite/source"];
  const words = [...flags, "--no-warnings", "--input-type=module", "--eval", program];
  const printed = execFileSync(process.execPath, words, { encoding: "utf8" });
  expect(printed).toBe("reached\n".repeat(scripts.length));
});
