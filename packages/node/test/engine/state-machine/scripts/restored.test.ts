import { expect, it } from "vitest";
import { encodeWords } from "../../../../../../test/compat/requests.ts";
import { EVALUATED_SCRIPTS_MAX } from "../../../../src/engine/state-machine/scripts/script-cache.ts";
import { Evaluator } from "../../commands/evaluator.ts";

const LIBRARY = "#!lua name=l\nredis.register_function('f', function(keys) return keys[1] end)";

it("A node restored from a snapshot has the same scripts and functions as the original, and evicts scripts in the same order", () => {
  const nodes = [new Evaluator({ nowMs: () => 1 }), new Evaluator({ nowMs: () => 1 })];
  const [original, restored] = nodes;
  const run = (node: Evaluator, ...words: string[]): string =>
    node.run(encodeWords(words)).toString("latin1");
  expect(original.scripts.digest()).toBeNull();
  for (let at = 0; at < EVALUATED_SCRIPTS_MAX; at++) run(original, "EVAL", `return ${at}`, "0");
  run(original, "EVAL", "return 0", "0");
  run(original, "SCRIPT", "LOAD", "return 'loaded'");
  run(original, "FUNCTION", "LOAD", LIBRARY);

  restored.scripts.restore(original.scripts.record());
  expect(restored.scripts.digest()).toBe(original.scripts.digest());
  for (const words of [
    ["FCALL", "f", "1", "k"],
    ["FUNCTION", "LIST", "WITHCODE"],
    ["EVAL", "return 'new'", "0"],
    ["SCRIPT", "EXISTS", ...[...original.scripts.cache.hashes()].flat()],
  ]) {
    expect(run(restored, ...words)).toBe(run(original, ...words));
    expect(restored.scripts.digest()).toBe(original.scripts.digest());
  }
  run(restored, "EVAL", "return 1", "0");
  expect(restored.scripts.digest()).not.toBe(original.scripts.digest());
});
