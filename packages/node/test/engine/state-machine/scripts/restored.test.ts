import { expect, it } from "vitest";
import { encodeWords } from "../../../../../../test/compat/requests.ts";
import { EVALUATED_SCRIPTS_MAX } from "../../../../src/engine/state-machine/scripts/script-cache.ts";
import { Evaluator } from "../../commands/evaluator.ts";

const LIBRARY = "#!lua name=l\nredis.register_function('f', function(keys) return keys[1] end)";

it("A node that begins with a snapshot has the scripts and functions, and forgets them in the same order", () => {
  const nodes = [new Evaluator({ nowMs: () => 1 }), new Evaluator({ nowMs: () => 1 })];
  const [old, young] = nodes;
  const run = (node: Evaluator, ...words: string[]): string =>
    node.run(encodeWords(words)).toString("latin1");
  expect(old.scripts.digest()).toBeNull();
  for (let at = 0; at < EVALUATED_SCRIPTS_MAX; at++) run(old, "EVAL", `return ${at}`, "0");
  run(old, "EVAL", "return 0", "0");
  run(old, "SCRIPT", "LOAD", "return 'loaded'");
  run(old, "FUNCTION", "LOAD", LIBRARY);

  young.scripts.restore(old.scripts.record());
  expect(young.scripts.digest()).toBe(old.scripts.digest());
  for (const words of [
    ["FCALL", "f", "1", "k"],
    ["FUNCTION", "LIST", "WITHCODE"],
    ["EVAL", "return 'new'", "0"],
    ["SCRIPT", "EXISTS", ...[...old.scripts.cache.hashes()].flat()],
  ]) {
    expect(run(young, ...words)).toBe(run(old, ...words));
    expect(young.scripts.digest()).toBe(old.scripts.digest());
  }
  run(young, "EVAL", "return 1", "0");
  expect(young.scripts.digest()).not.toBe(old.scripts.digest());
});
