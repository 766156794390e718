import { describe, expect, test } from "vitest";
import { comparable, readRecording, ShownScripts } from "./shown-scripts.ts";

describe("Lua scripts whose results were recorded from redis-server", () => {
  const recorded = readRecording();
  const scripts = new ShownScripts();

  test("give the same results in Ferrite", () => {
    expect(recorded.length).toBeGreaterThan(600);
    for (const { script, answer } of recorded) {
      expect(comparable(scripts.run(script)), script).toBe(comparable(answer));
    }
  });

  test("give the same results whatever order they run in, even where redis-server is not deterministic", () => {
    const others = new ShownScripts();
    const texts = [
      ...recorded.filter((_, index) => index % 10 === 0).map(({ script }) => script),
      "return tostring({}), math.random(), {[{}] = 1, [{}] = 2, [print] = 3, [{}] = 4}",
      "local t = {} for i = 1, 50 do t[{}] = i t[function() end] = -i end return t",
      "return math.sin(1e300), math.exp(1.1), 1.1 ^ 1.1, math.cosh(10), tostring(string.len)",
    ];
    const backwards = texts.toReversed().map((script) => others.run(script));
    expect(texts.map((script) => scripts.run(script))).toEqual(backwards.toReversed());
  });
});
