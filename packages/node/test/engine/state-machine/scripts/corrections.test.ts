/** Tests two edge cases in which scripts must behave as in Redis, at the feature level of release 0.1. */
import { expect, it } from "vitest";
import { encodeWords } from "../../../../../../test/compat/requests.ts";
import { LEVEL_0_1 } from "../../../../src/engine/feature-level.ts";
import { Evaluator } from "../../commands/evaluator.ts";

function nodeAt(featureLevel: number): (...words: string[]) => string {
  const evaluator = new Evaluator({ nowMs: () => 1 });
  evaluator.featureLevel = featureLevel;
  return (...words) => evaluator.run(encodeWords(words)).toString("latin1");
}

it("In a script, SORT BY a constant returns a set in sorted order, as in Redis", () => {
  const members = ["b", "a", "c", "10", "9", "x", "y", "z", "aa"];
  const sorted = "10 9 a aa b c x y z";
  const asked = (level: number, ...options: string[]): string[] => {
    const run = nodeAt(level);
    run("SADD", "k", ...members);
    return ["SORT", "SORT_RO"].map((command) => {
      const script = `return table.concat(redis.call('${command}', unpack(ARGV)), ' ')`;
      const reply = run("EVAL", script, "0", "k", "BY", "nosort", ...options);
      return reply.split("\r\n")[1];
    });
  };
  expect(asked(LEVEL_0_1)).toEqual([sorted, sorted]);
  const descending = sorted.split(" ").toReversed().join(" ");
  expect(asked(LEVEL_0_1, "DESC")).toEqual([descending, descending]);
  expect(asked(LEVEL_0_1, "LIMIT", "1", "3")).toEqual(["9 a aa", "9 a aa"]);
});

it("A running function cannot register other functions, as in Redis", () => {
  const library = `#!lua name=l
local register = redis.register_function
register('f', function() register('g', function() end) return 'done' end)
register('caught', function() local _, told = pcall(register, 1) return told end)`;
  const asked = (level: number): string[] => {
    const run = nodeAt(level);
    run("FUNCTION", "LOAD", library);
    const replies = [run("FCALL", "f", "0"), run("FCALL", "caught", "0")];
    // The refused registration does not block a later library load.
    expect(run("FUNCTION", "LOAD", "REPLACE", library)).toBe("$1\r\nl\r\n");
    return replies;
  };
  const refusal = "ERR redis.register_function can only be called on FUNCTION LOAD command";
  expect(asked(LEVEL_0_1)).toEqual([
    `-${refusal} script: f, on @user_function:3.\r\n`,
    `$${refusal.length}\r\n${refusal}\r\n`,
  ]);
});
