import { describe, expect, it } from "vitest";
import { encodeWords } from "../../../../../../test/compat/requests.ts";
import { LIBRARY_BYTES_MAX } from "../../../../src/engine/state-machine/scripts/libraries.ts";
import {
  EVALUATED_BYTES_MAX,
  EVALUATED_SCRIPTS_MAX,
  LOADED_BYTES_MAX,
  LOADED_SCRIPTS_MAX,
  SCRIPT_BYTES_MAX,
} from "../../../../src/engine/state-machine/scripts/script-cache.ts";
import { sha1 } from "../../../../src/platform/os/sha1.ts";
import { LEVEL_0_2 } from "../../../../src/engine/feature-level.ts";
import { Evaluator } from "../../commands/evaluator.ts";

const STEP_LIMIT_ERROR =
  /^-ERR the script has reached its limit \(interpreter steps\) and was ended/;

/**
 * Creates an evaluator at a feature level from before request budgets. Old log entries are replayed with the step and memory limits
 * that this file tests. Request budgets are tested in `../budget`.
 */
function withoutBudget(): Evaluator {
  const evaluator = new Evaluator({ nowMs: () => 1_800_000_000_000 });
  evaluator.featureLevel = LEVEL_0_2 - 1;
  return evaluator;
}

function prepared(): (...words: string[]) => string {
  const evaluator = withoutBudget();
  return (...words) => evaluator.run(encodeWords(words)).toString("latin1");
}

/** A script of `length` bytes. */
function long(length: number, name: string): string {
  const script = `return 1 --${name}`;
  return script + "-".repeat(length - script.length);
}

const hashOf = (script: string): string => sha1(Buffer.from(script)).toString("hex");

describe("A script that never terminates", () => {
  it("is stopped by the step limit, and keeps its writes", () => {
    const run = prepared();
    const script = "redis.call('SET', 'k', 'written') while true do end";
    expect(run("EVAL", script, "0")).toMatch(STEP_LIMIT_ERROR);
    expect(run("GET", "k")).toBe("$7\r\nwritten\r\n");
  });

  it("cannot catch the step limit", () => {
    const script = "while true do pcall(function() while true do end end) end";
    expect(prepared()("EVAL", script, "0")).toMatch(STEP_LIMIT_ERROR);
  });

  it("is charged for the elements that its commands read", () => {
    const run = prepared();
    run("EVAL", "for i = 1, 1000 do redis.call('RPUSH', 'l', i) end", "0");
    const script = "while true do redis.call('INCR', 'n') redis.call('SORT', 'l') end";
    expect(run("EVAL", script, "0")).toMatch(STEP_LIMIT_ERROR);
    const sorted = Number(run("GET", "n").split("\r\n")[1]);
    expect(sorted).toBeGreaterThan(40);
    expect(sorted).toBeLessThan(100);
  });

  it("is charged for the keys of other databases that FLUSHDB and RANDOMKEY have to skip", () => {
    const run = prepared();
    const fill =
      "redis.call('SELECT', 1) for i = 1, 10000 do redis.call('SET', ARGV[1] .. i, 1) end";
    for (const part of ["a", "b"]) run("EVAL", fill, "0", part);
    for (const command of ["FLUSHDB", "RANDOMKEY"]) {
      const script = `while true do
        redis.call('SELECT', 2) redis.call('SET', 'k', 1) redis.call('${command}')
        redis.call('SELECT', 1) redis.call('INCR', '${command}') end`;
      expect(run("EVAL", script, "0")).toMatch(STEP_LIMIT_ERROR);
      const read = `redis.call('SELECT', 1) return redis.call('GET', '${command}')`;
      const calls = Number(run("EVAL", read, "0").split("\r\n")[1]);
      expect(calls).toBeGreaterThan(40);
      expect(calls).toBeLessThan(100);
    }
  });

  it.each(["pcall('EXISTS', long)", "pcall('nosuch', long)", "acl_check_cmd('GET', long)"])(
    "is charged for long arguments: %s",
    (call) => {
      const evaluator = withoutBudget();
      const script = `local long = string.rep('k', 1e6) for i = 1, 400 do redis.${call} end return 1`;
      const run = (): string => evaluator.run(encodeWords(["EVAL", script, "0"])).toString();
      expect(run()).toMatch(STEP_LIMIT_ERROR);
    },
  );

  it("is charged for SWAPDB", () => {
    const run = prepared();
    const script = "while true do redis.call('SWAPDB', 2, 3) redis.call('INCR', 'calls') end";
    expect(run("EVAL", script, "0")).toMatch(STEP_LIMIT_ERROR);
    const calls = Number(run("GET", "calls").split("\r\n")[1]);
    expect(calls).toBeGreaterThan(100);
    expect(calls).toBeLessThan(10_000);
  });

  it("is charged for the keys, fields and members that it scans, even if none matches", () => {
    const run = prepared();
    const fill = `for i = 1, 5000 do redis.call('SET', ARGV[1] .. i, 1) redis.call('HSET', 'h', ARGV[1] .. i, 1)
      redis.call('SADD', 's', ARGV[1] .. i) redis.call('ZADD', 'z', i, ARGV[1] .. i) end`;
    for (const part of ["a", "b"]) run("EVAL", fill, "0", part);
    for (const words of ["'SCAN'", "'HSCAN', 'h'", "'SSCAN', 's'", "'ZSCAN', 'z'"]) {
      const script = `redis.call('SET', 'calls', 0) while true do redis.call('INCR', 'calls')
        redis.call(${words}, 0, 'MATCH', 'no*', 'COUNT', 1000000) end`;
      expect(run("EVAL", script, "0")).toMatch(STEP_LIMIT_ERROR);
      const calls = Number(run("GET", "calls").split("\r\n")[1]);
      expect(calls).toBeGreaterThan(40);
      expect(calls).toBeLessThan(1000);
    }
  });

  it("is stopped by the memory limit", () => {
    const script = "local s = 'x' while true do s = s .. s end";
    expect(prepared()("EVAL", script, "0")).toContain("its limit (lua-memory-limit)");
  });
});

describe("Closures that a script creates", () => {
  const names = Array.from({ length: 60 }, (_, at) => `v${at}`).join(", ");
  /** 50,000 closures are charged as 170 MB, but take only a few hundred thousand steps to create. */
  const closures = (count: number): string =>
    `for i = 1, ${count} do local ${names} local f = function() return ${names} end end`;
  const library = `#!lua name=l\n${closures(50_000)} redis.register_function('f', function() return 7 end)`;

  it("count towards the script's memory limit", () => {
    const run = prepared();
    expect(run("EVAL", `${closures(1000)} return 1`, "0")).toBe(":1\r\n");
    expect(run("EVAL", closures(50_000), "0")).toContain("its limit (lua-memory-limit)");
  });

  it("count towards the memory limit while a library is being loaded", () => {
    expect(prepared()("FUNCTION", "LOAD", library)).toMatch(/^-ERR .*lua-memory-limit/);
  });
});

describe("The script cache", () => {
  it("evicts the least recently used EVAL scripts, and never a script from SCRIPT LOAD", () => {
    const run = prepared();
    const scripts = Array.from({ length: EVALUATED_SCRIPTS_MAX + 1 }, (_, at) => `return ${at}`);
    run("SCRIPT", "LOAD", "return 'loaded'");
    for (const script of scripts.slice(0, -1)) run("EVAL", script, "0");
    run("EVALSHA", hashOf(scripts[0]), "0");
    run("EVAL", scripts.at(-1)!, "0");
    const known = ["return 'loaded'", scripts[0], scripts[1], scripts[2]].map(hashOf);
    expect(run("SCRIPT", "EXISTS", ...known)).toBe("*4\r\n:1\r\n:1\r\n:0\r\n:1\r\n");
  });

  it("limits the total bytes of EVAL scripts", () => {
    const run = prepared();
    const count = EVALUATED_BYTES_MAX / SCRIPT_BYTES_MAX;
    const scripts = Array.from({ length: count + 1 }, (_, at) => long(SCRIPT_BYTES_MAX, `${at}`));
    for (const script of scripts) expect(run("EVAL", script, "0")).toBe(":1\r\n");
    const known = scripts.slice(0, 2).map(hashOf);
    expect(run("SCRIPT", "EXISTS", ...known)).toBe("*2\r\n:0\r\n:1\r\n");
    expect(run("EVAL", `${scripts[0]}-`, "0")).toContain(`can have ${SCRIPT_BYTES_MAX} bytes`);
  });

  it("refuses SCRIPT LOAD once the number or total size of loaded scripts reaches its limit", () => {
    const run = prepared();
    for (let at = 0; at < LOADED_SCRIPTS_MAX; at++) run("SCRIPT", "LOAD", `return ${at}`);
    expect(run("SCRIPT", "LOAD", "return 'more'")).toContain("SCRIPT FLUSH forgets all");
    expect(run("SCRIPT", "LOAD", "return 1")).toContain(hashOf("return 1"));
    run("SCRIPT", "FLUSH");
    for (let at = 0; at < LOADED_BYTES_MAX / SCRIPT_BYTES_MAX; at++) {
      expect(run("SCRIPT", "LOAD", long(SCRIPT_BYTES_MAX, `${at}`))).toMatch(/^\$40/);
    }
    expect(run("SCRIPT", "LOAD", "return 1")).toContain("SCRIPT FLUSH forgets all");
  });

  it("limits the total bytes of libraries", () => {
    const run = prepared();
    const library = (name: string): string => {
      const code = `#!lua name=${name}\nredis.register_function('${name}', function() end) --`;
      return code + "-".repeat(LIBRARY_BYTES_MAX / 8 - code.length);
    };
    for (const name of "abcdefgh") expect(run("FUNCTION", "LOAD", library(name))).toContain(name);
    expect(run("FUNCTION", "LOAD", library("i"))).toContain("FUNCTION DELETE makes room");
    run("FUNCTION", "DELETE", "a");
    expect(run("FUNCTION", "LOAD", library("i"))).toBe("$1\r\ni\r\n");
  });
});
