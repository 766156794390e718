import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../test/depth.ts";
import { ruleGlob } from "../src/compiled-user.ts";
import { redisGlob } from "./support/redis-glob.ts";

function matches(pattern: string, text: string): boolean {
  const bytes = Buffer.from(`<${text}>`, "latin1");
  return ruleGlob(pattern).matches(bytes, 1, bytes.length - 1);
}

describe("the glob pattern of an ACL rule", () => {
  it.each([
    ["", "", true],
    ["", "a", false],
    ["a", "", false],
    ["abc", "abc", true],
    ["abc", "abcd", false],
    ["app:*", "app:", true],
    ["app:*", "app:1", true],
    ["app:*", "ap", false],
    ["app:*", "application", false],
    ["*", "x", true],
    ["**", "x", true],
    // As in Redis, the empty string matches only the empty pattern, so it does not even match "*".
    ["*", "", false],
    ["**", "", false],
    ["a*", "a", true],
    ["a**", "a", true],
    ["*a", "ba", true],
    ["*a", "ab", false],
    ["a*b", "ab", true],
    ["a*b", "axxb", true],
    ["a*b", "axxbc", false],
    ["a*b*c", "abc", true],
    ["a*bc*c", "abc", false],
    ["ab*ba", "aba", false],
    ["*aab*", "aaab", true],
    ["?", "x", true],
    ["??", "x", false],
    ["a?c", "a\nc", true],
    ["[abc]", "b", true],
    ["[abc]", "d", false],
    ["[a-c]x", "bx", true],
    ["[c-a]x", "bx", true],
    ["[^a]", "b", true],
    ["[^a]", "a", false],
    ["[^]", "x", true],
    ["[]x", "]x", false],
    ["[", "[", false],
    ["[abc", "b", true],
    ["[^abc", "b", false],
    ["[a-", "-", true],
    ["[a-]", "b", false],
    ["[a-]", "^", true],
    ["[\\]]", "]", true],
    ["[\\", "\\", true],
    ["[a\\-z]", "b", false],
    ["[a\\-z]", "-", true],
    ["\\*", "*", true],
    ["\\*", "x", false],
    ["\\", "\\", true],
    ["a\\", "a\\", true],
    ["key\n*", "key\nx", true],
    ["$", "$", true],
    ["a$", "a", false],
    ["[\x80-\xff]", "\x90", true],
    // Redis compares bytes as signed chars, so 0xff is -1 and this range runs from -1 to "a". It includes "B" but not "b".
    ["[a-\xff]", "b", false],
    ["[a-\xff]", "B", true],
  ])(
    "given as %j and matched against %j yields %s, as in Redis (S11, D10)",
    (pattern, text, expected) => {
      expect(matches(pattern, text)).toBe(expected);
      expect(redisGlob(pattern, text)).toBe(expected);
    },
  );

  it("gives the same result as Redis's recursive matching algorithm for random patterns and texts", async () => {
    const letters = (alphabet: string): fc.Arbitrary<string> =>
      fc
        .array(fc.constantFrom(...alphabet.split("")), { maxLength: 10 })
        .map((parts) => parts.join(""));
    const property = fc.property(letters("aab*?[]^-\\"), letters("aaab]-"), (pattern, text) => {
      expect(matches(pattern, text)).toBe(redisGlob(pattern, text));
    });
    await fc.assert(property, { numRuns: scaled(20_000) });
  });

  it("needs, for each byte of the key, no more comparisons than the length of the pattern's longest star-free part (S11)", () => {
    const stars = ruleGlob(`${"a*".repeat(400)}b`);
    expect(stars.matches(Buffer.alloc(1_000_000, "a"), 0, 1_000_000)).toBe(false);
    expect(stars.looks).toBeLessThanOrEqual(401 + 1_000_000);
    const run = ruleGlob(`*${"a".repeat(50)}b*`);
    expect(run.matches(Buffer.alloc(1_000, "a"), 0, 1_000)).toBe(false);
    expect(run.looks).toBeLessThanOrEqual(51 + 51 * 1_000);
  });

  it("with 500 stars is matched against a 1 MB key within 2 s of CPU time, although a recursive matcher would take exponential time (S11)", () => {
    const key = Buffer.alloc(1_000_000, 0x61);
    const pattern = ruleGlob(`${"a*".repeat(500)}b`);
    // Measures this thread's CPU time, because wall-clock time on a busy machine includes other work.
    const before = process.threadCpuUsage();
    expect(pattern.matches(key, 0, key.length)).toBe(false);
    const behind = ruleGlob(`${"*a".repeat(500)}b*`);
    expect(behind.matches(key, 0, key.length)).toBe(false);
    const { user, system } = process.threadCpuUsage(before);
    expect((user + system) / 1000).toBeLessThan(2_000);
  });
});
