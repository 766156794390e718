import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { LuaRuntime, LuaTable, nativeFunction } from "../../../src/engine/lua/index.ts";
import { Op } from "../../../src/engine/lua/source/opcodes.ts";
import { errorOf, run } from "./running.ts";

describe("a script", () => {
  test("calls host functions and gets their results", () => {
    const runtime = new LuaRuntime();
    const redis = new LuaTable();
    redis.set(
      "call",
      nativeFunction((call) => [call.count, call.string(1)]),
    );
    runtime.globals.set("redis", redis);
    runtime.protect();
    expect(run("return redis.call('GET', 'k')", runtime)).toEqual([2, "GET"]);
    expect(errorOf("redis.call()", runtime).value).toBe(
      "user_script:1: bad argument #1 to 'call' (string expected, got no value)",
    );
  });

  test("reports the source line of an error", () => {
    const error = errorOf("local t = {}\nreturn t.a.b");
    expect(error.value).toBe("user_script:2: attempt to index field 'a' (a nil value)");
    expect([error.source, error.line]).toEqual(["@user_script", 2]);
  });

  test("starts from the same state, whatever ran before", () => {
    const runtime = new LuaRuntime();
    runtime.protect();
    const look = (): unknown => {
      runtime.globals.set("KEYS", new LuaTable());
      return run(
        "return math.random(1000), tostring({}), tostring(KEYS), cjson.encode(0.1)",
        runtime,
      );
    };
    const first = look();
    run(
      "math.randomseed(7) cjson.encode_number_precision(1) for i = 1, 100 do local t = {} end",
      runtime,
    );
    new LuaRuntime().protect();
    expect(look()).toEqual(first);
  });
});

test("powers and transcendental functions are correctly rounded", () => {
  const script = `return math.sin(1e22), math.cos(3), math.tan(1.5), math.exp(1.5), math.exp(-745), math.log(3), math.log10(1000),
    math.atan2(-1, -2), math.asin(0.7), math.acos(-0.2), math.sinh(700), math.cosh(-700), math.tanh(0.1), 3 ^ 34, 10 ^ -5,
    2 ^ 1023.5, 5e-324 ^ 0.25, 1.0000001 ^ 1e9`;
  // The expected values were computed with Python's mpmath to 60 digits and then rounded to doubles.
  expect(run(script)).toEqual([
    -0.8522008497671888, -0.9899924966004454, 14.101419947171719, 4.4816890703380645, 5e-324,
    1.0986122886681098, 3, -2.677945044588987, 0.775397496610753, 1.7721542475852274,
    5.0711602736750225e303, 5.0711602736750225e303, 0.09966799462495582, 1.6677181699666568e16,
    1e-5, 1.2711610061536464e308, 1.4908919308538355e-81, 2.6881038582144647e43,
  ]);
});

test("the opcode numbers in the interpreter match the Op table", () => {
  const source = ["interpreter", "instructions"]
    .map((name) => new URL(`../../../src/engine/lua/machine/${name}.ts`, import.meta.url))
    .map((file) => readFileSync(fileURLToPath(file), "utf8"))
    .join("");
  const cases = [...source.matchAll(/case (\d+):(?: \{)?\s*\/\/ (\w+)/g)];
  const found = new Set(cases.map(([, number, name]) => `${name} ${number}`));
  expect(found).toEqual(new Set(Object.entries(Op).map((entry) => entry.join(" "))));
});
