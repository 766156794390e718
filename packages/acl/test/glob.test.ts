import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { scaled } from "../../../test/depth.ts";
import { Glob, GLOB_BYTES_MAX } from "../src/glob.ts";

function matches(pattern: string, text: string, ignoreCase = false): boolean {
  const bytes = Buffer.from(`<${text}>`, "latin1");
  return new Glob(Buffer.from(pattern, "latin1"), { ignoreCase }).matches(
    bytes,
    1,
    bytes.length - 1,
  );
}

describe("A glob pattern", () => {
  test.each([
    ["", "", true],
    ["", "a", false],
    // As in Redis, the empty string matches only the empty pattern, so it does not even match "*".
    ["*", "", false],
    ["*", "a", true],
    ["a*", "a", true],
    ["*a", "ba", true],
    ["*a*b*", "xxaxxbxx", true],
    ["a?c", "abc", true],
    ["a?c", "ac", false],
    ["[abc]", "b", true],
    ["[^abc]", "b", false],
    ["[a-c]x", "bx", true],
    ["[c-a]x", "bx", true],
    ["[a\\]b]", "]", true],
    ["[a", "a", true],
    ["[", "a", false],
    ["[^", "a", true],
    ["[]", "a", false],
    ["[]a]", "a", false],
    ["\\*", "*", true],
    ["\\*", "a", false],
    ["a\\", "a\\", true],
    ["[\x80-\xff]", "\x90", true],
    // As in Redis, bytes are compared as signed numbers: 0xff is -1, so this range is -1 to 97 and includes "A" but not "b".
    ["[a-\xff]", "b", false],
    ["[a-\xff]", "A", true],
  ] as const)("given as %j and matched against %j yields %s", (pattern, text, expected) => {
    expect(matches(pattern, text)).toBe(expected);
  });

  test("ignores case only with the ignoreCase option", () => {
    expect(matches("GeT*", "getrange")).toBe(false);
    expect(matches("GeT*", "getrange", true)).toBe(true);
    expect(matches("[A-C]*", "bx", true)).toBe(true);
    expect(matches("[X]", "x", true)).toBe(true);
  });

  test("reports matchesAll only if it is a single *", () => {
    expect(new Glob(Buffer.from("*")).matchesAll).toBe(true);
    expect(new Glob(Buffer.from("**")).matchesAll).toBe(false);
  });

  test("may be GLOB_BYTES_MAX bytes long, and throws a RangeError if it is longer (S11)", () => {
    expect(() => new Glob(Buffer.alloc(GLOB_BYTES_MAX, "a"))).not.toThrow();
    expect(() => new Glob(Buffer.alloc(GLOB_BYTES_MAX + 1, "a"))).toThrow(RangeError);
  });

  test.each([
    ["app:*", "app:12", 6],
    ["app:*", "app:", 5],
    ["app:*", "ap", 2],
    ["app:*", "apx:1", 3],
    ["app", "apple", 4],
    ["*ab", "xxab", 6],
    ["a[bc]", "ac", 4],
  ])(
    "given as %s and matched against %s counts %i comparisons, a number that must stay the same between versions because scripts are charged for it",
    (pattern, text, looks) => {
      const glob = new Glob(Buffer.from(pattern));
      glob.matches(Buffer.from(text), 0, text.length);
      expect(glob.looks).toBe(looks);
    },
  );

  test("with 200 stars is matched in a number of steps bounded by the pattern length times the text length (S11)", () => {
    let steps = 0;
    const counted = new Proxy(Buffer.from("a*".repeat(200) + "b"), {
      get: (target, name) => {
        if (typeof name === "string" && /^\d+$/.test(name)) steps++;
        const value: unknown = Reflect.get(target, name, target);
        return typeof value === "function" ? (value.bind(target) as unknown) : value;
      },
    });
    const text = Buffer.alloc(2000, "a");
    expect(new Glob(counted).matches(text, 0, text.length)).toBe(false);
    // A naive recursive matcher would need an exponential number of steps for this pattern.
    expect(steps).toBeLessThan(401 * 2000 * 4);
  });
});

/** A naive recursive matcher that serves as the reference. It supports literals, `?` and `*`, and may take exponential time. */
function matchesSlowly(pattern: string, text: string): boolean {
  if (pattern === "") return text === "";
  if (pattern[0] === "*") {
    return (
      matchesSlowly(pattern.slice(1), text) ||
      (text !== "" && matchesSlowly(pattern, text.slice(1)))
    );
  }
  return (
    text !== "" &&
    (pattern[0] === "?" || pattern[0] === text[0]) &&
    matchesSlowly(pattern.slice(1), text.slice(1))
  );
}

test("A glob pattern of *, ? and letters agrees with the slow reference matcher", async () => {
  const pattern = fc.string({ unit: fc.constantFrom("a", "b", "*", "?"), maxLength: 8 });
  const text = fc.string({ unit: fc.constantFrom("a", "b"), minLength: 1, maxLength: 10 });
  await fc.assert(
    fc.property(pattern, text, (one, other) => {
      expect(matches(one, other)).toBe(matchesSlowly(one, other));
    }),
    { numRuns: scaled(3000) },
  );
});

test.each([
  ["doc:one:*", "doc:", "doc:one:"],
  ["doc:*", "doc:one:", "doc:one:"],
  ["*:one", "doc:", "doc:"],
  ["d?c:[ab]*", "doc:a", "doc:a"],
  ["d?c:[ab]*", "doc:c", null],
  ["doc:one:*", "pay:", null],
  ["do", "doc:", null],
  ["doc:1", "", "doc:1"],
])(
  "The texts that match the glob pattern %s and start with %s share the prefix %s (null if there are none)",
  (pattern, prefix, narrowed) => {
    expect(new Glob(Buffer.from(pattern)).narrow(prefix)).toBe(narrowed);
  },
);
