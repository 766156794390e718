import { assert, constantFrom, double, integer, property, string } from "fast-check";
import { describe, expect, test } from "vitest";
import { scaled } from "../../../../../../test/depth.ts";
import { compileFilter } from "../../../../src/engine/commands/vector-set/filter.ts";
import {
  EXPRESSION_BYTES_MAX,
  FIELDS_MAX,
  STEPS_MAX,
} from "../../../../src/engine/commands/vector-set/filter/limits.ts";
import { power } from "../../../../src/engine/commands/vector-set/filter/power.ts";
import { power as exactPower } from "../../../../src/engine/lua/numbers/elementary.ts";
import { answerOf, readRecording } from "./recorded-filters.ts";

function matches(expression: string, attribute: object | string): boolean | string {
  const filter = compileFilter(Buffer.from(expression));
  const json = Buffer.from(typeof attribute === "string" ? attribute : JSON.stringify(attribute));
  return typeof filter === "string" ? filter : filter.matches(json, 0, json.length);
}

test("VSIM filter expressions match the same elements, and give the same errors, as recorded from redis-server 8", () => {
  const recorded = readRecording();
  expect(recorded.length).toBeGreaterThan(500);
  for (const { expression, answer } of recorded) {
    expect(answerOf(expression), JSON.stringify(expression)).toBe(answer);
  }
});

describe("A filter expression is limited in", () => {
  const SHORT_ERROR = /^ERR FILTER expression /;

  test("its length in bytes", () => {
    const longest = `.a == 1${" ".repeat(EXPRESSION_BYTES_MAX - 7)}`;
    expect(matches(longest, { a: 1 })).toBe(true);
    expect(matches(`${longest} `, { a: 1 })).toMatch(SHORT_ERROR);
  });

  test("its number of values and operators", () => {
    const longest = `!${".a + ".repeat(STEPS_MAX / 2 - 1)}1`;
    expect(matches(longest, { a: 1 })).toBe(true);
    expect(matches(`!(${longest}`, { a: 1 })).toMatch(SHORT_ERROR);
  });

  test("its nesting, so an expression that consists only of opening parentheses is refused", () => {
    expect(matches("(".repeat(EXPRESSION_BYTES_MAX), {})).toMatch(SHORT_ERROR);
  });

  test("its number of fields", () => {
    const names = Array.from({ length: FIELDS_MAX + 1 }, (_, index) => `f${index}`);
    const attribute = Object.fromEntries(names.map((name) => [name, 1]));
    const sum = (count: number): string =>
      `${names
        .slice(0, count)
        .map((name) => `.${name}`)
        .join(" + ")} == ${count}`;
    expect(matches(sum(FIELDS_MAX), attribute)).toBe(true);
    expect(matches(sum(FIELDS_MAX + 1), attribute)).toMatch(SHORT_ERROR);
  });
});

test("A filter handles arrays nested 100,000 levels deep in an attribute", () => {
  const depth = 100_000;
  const deep = `{"a":${"[".repeat(depth)}1${"]".repeat(depth)},"b":2}`;
  expect(matches(".b in [2] and 0 in .a", deep)).toBe(true);
  expect(matches(".b == 2 and .a", deep.replace("]", ""))).toBe(false);
});

test("The `in` operator searches long texts for a substring in less than quadratic time", () => {
  const length = 200_000;
  const whole = "a".repeat(2 * length);
  // Measure this thread's CPU time, because wall-clock time is unreliable on a busy machine.
  const before = process.threadCpuUsage();
  expect(matches(".part in .whole", { whole, part: `${"a".repeat(length)}b` })).toBe(false);
  expect(matches(".part in .whole", { whole, part: "a".repeat(length) })).toBe(true);
  // A naive search would compare 40,000,000,000 bytes, which would take far longer than these two seconds.
  const { user, system } = process.threadCpuUsage(before);
  expect((user + system) / 1000).toBeLessThan(2000);
});

test("The `in` operator on strings agrees with String.includes", async () => {
  const letters = (lengthMax: number) =>
    string({ unit: constantFrom("a", "b"), maxLength: lengthMax });
  await assert(
    property(letters(400), letters(3), integer({ min: 1, max: 60 }), (whole, part, times) => {
      const wanted = part.repeat(times);
      expect(matches(".part in .whole", { whole, part: wanted })).toBe(whole.includes(wanted));
    }),
  );
});

test("The power operator is accurate to one unit in the last place", async () => {
  const magnitude = double({ min: 1e-300, max: 1e300, noNaN: true });
  await assert(
    property(magnitude, double({ min: -40, max: 40, noNaN: true }), (x, y) => {
      const exact = exactPower(x, y);
      const isNormal = exact > 2 ** -1022 && exact < Infinity;
      if (isNormal) expect(Math.abs(power(x, y) / exact - 1)).toBeLessThanOrEqual(2 ** -52);
      else expect(power(x, y)).toBeCloseTo(exact, 300);
    }),
    { numRuns: scaled(2000) },
  );
  const special: readonly (readonly [number, number, number])[] = [
    [-2, 65, -(2 ** 65)],
    [-2, 66, 2 ** 66],
    [-8, 1 / 3, NaN],
    [2, 1e300, Infinity],
    [2, -1e300, 0],
    [-2, 1e300, Infinity],
    [1 + 2 ** -52, 1e300, Infinity],
    [5e-324, 0.25, Math.SQRT1_2 * 2 ** -268],
    [2, -1074, 5e-324],
    [2, 1023.5, Math.SQRT2 * 2 ** 1023],
    [-1, 1001, -1],
    [1, NaN, 1],
  ];
  for (const [x, y, expected] of special) expect([x, y, power(x, y)]).toEqual([x, y, expected]);
});
