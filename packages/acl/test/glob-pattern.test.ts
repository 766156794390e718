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
    // As in Redis, an empty text is matched only by the empty pattern.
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
    // Characters are signed in C: 0xff is -1, so this range covers 0xff and everything up to "a".
    ["[a-\xff]", "b", false],
    ["[a-\xff]", "B", true],
  ])("%j matches the text %j: %s (S11, D10)", (pattern, text, expected) => {
    expect(matches(pattern, text)).toBe(expected);
    expect(redisGlob(pattern, text)).toBe(expected);
  });

  it("agrees with the recursive matcher for any pattern and text", async () => {
    const letters = (alphabet: string): fc.Arbitrary<string> =>
      fc
        .array(fc.constantFrom(...alphabet.split("")), { maxLength: 10 })
        .map((parts) => parts.join(""));
    const property = fc.property(letters("aab*?[]^-\\"), letters("aaab]-"), (pattern, text) => {
      expect(matches(pattern, text)).toBe(redisGlob(pattern, text));
    });
    await fc.assert(property, { numRuns: scaled(20_000) });
  });

  it("needs at most as many comparisons per key byte as its longest literal run has bytes (S11)", () => {
    const stars = ruleGlob(`${"a*".repeat(400)}b`);
    expect(stars.matches(Buffer.alloc(1_000_000, "a"), 0, 1_000_000)).toBe(false);
    expect(stars.looks).toBeLessThanOrEqual(401 + 1_000_000);
    const run = ruleGlob(`*${"a".repeat(50)}b*`);
    expect(run.matches(Buffer.alloc(1_000, "a"), 0, 1_000)).toBe(false);
    expect(run.looks).toBeLessThanOrEqual(51 + 51 * 1_000);
  });

  it("is fast where the recursive matcher takes exponential time (S11)", () => {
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
