import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { parseJson, parsePath, printJson, selectValues } from "../../../src/engine/json/index.ts";
import { NO_CHARGE } from "../../../src/engine/json/limits.ts";
import { Regex } from "../../../src/engine/json/regex.ts";

const DOCUMENT = parseJson(
  Buffer.from(`{
    "n": [0, 1, 2, 3, 4], "limit": 9, "é": 1, "a-b": 2, "it's": 3, "7": 4, "pattern": "^B",
    "books": [
      {"id": 1, "title": "Alpha 1", "price": 8.5, "tags": ["x"], "isNew": true},
      {"id": 2, "title": "Beta", "price": 9.0, "tags": ["x"], "note": null},
      {"id": 3, "title": "Gamma", "price": 9007199254740993}
    ]
  }`),
);

const bytesOf = (text: string): string => Buffer.from(text).toString("latin1");

function select(path: string): unknown {
  const values = selectValues(parsePath(bytesOf(path)), DOCUMENT, NO_CHARGE);
  return JSON.parse(printJson(values).toString());
}

describe("a JSONPath", () => {
  it.each([
    ["$.n[-1]", [4]],
    ["$.n.[3, 0, 9]", [3, 0]],
    ["$.n[1:-1]", [1, 2, 3]],
    ["$.n[::2]", [0, 2, 4]],
    ["$.n[-9:1]", [0]],
    ["$.n[3:1]", []],
    ["$.é", [1]],
    ["$.a-b", [2]],
    ["$.7", [4]],
    [String.raw`$["\u00e9", 'it\'s']`, [1, 3]],
    ["$..id", [1, 2, 3]],
    ["$..[0].id", [1]],
    ["$.books.*.tags[*]", ["x", "x"]],
    ["books[1].id", [2]],
    ['["limit"]', [9]],
    ["$.n[?(@>2)]", [3, 4]],
    ["$.limit[?(@>2)]", [9]],
    ["$..[?(@==4)]", [4, 4]],
  ])("%s selects %j", (path, expected) => {
    expect(select(path)).toEqual(expected);
  });

  it.each([
    ["@.price < 9", [1]],
    ["@.price == $.limit", [2]],
    ["@.price > 9007199254740992.0", [3]],
    ["@.title >= 'Beta'", [2, 3]],
    ["@.title < 5", []],
    ["@.note", [2]],
    ["!@.note", [1, 3]],
    ["@.note == null", [2]],
    ["@.isNew != true", [2, 3]],
    ["@.tags == $.books[0].tags", [1, 2]],
    ["@.id == 1 || @.id == 2 && @.note", [1, 2]],
    ["(@.id == 1 || @.id == 2) && @.note", [2]],
    ["@.tags[?(@ == 'x')]", [1, 2]],
    [String.raw`@.title =~ "(?i)^alpha \d$"`, [1]],
    ["@.title =~ $.pattern", [2]],
  ])("with the filter %s selects %j", (filter, expected) => {
    expect(select(`$.books[?(${filter})].id`)).toEqual(expected);
  });

  it("is treated as a legacy path unless it begins with the root `$`", () => {
    const paths = [".", "a", "..a", "$a", "$", "$.a", "$[0]"];
    expect(paths.filter((path) => parsePath(path).isLegacy)).toEqual(paths.slice(0, 4));
  });

  it.each([
    ["", "position 1: expected a member name"],
    ["$.n[1", "position 6: expected `]`"],
    ["$.n[::0]", "must be positive"],
    ["$['n", "does not end"],
    ["$[?(length(@) > 1)]", "the function length() is not supported"],
    ["$[?(@.id in [1])]", "the operator in is not supported"],
    [`$[?${"(".repeat(33)}`, "at most 32 levels"],
    ["a".repeat(65_537), "limit of 65536 bytes"],
  ])("is refused, with the reason, if it is invalid or unsupported (case %#)", (path, reason) => {
    expect(() => parsePath(path)).toThrow(reason);
  });
});

describe("a regular expression in a JSONPath filter", () => {
  it("matches the same strings as JavaScript's RegExp", async () => {
    const atoms = ["a", "B", "é", ".", "\\d", "\\W", "\\.", "[a-c1]", "[^a\\s]", "[\\D-]"];
    const repetition = fc.constantFrom("", "", "*", "+", "?", "*?", "{2}", "{0,2}", "{2,}");
    const { pattern } = fc.letrec<{ pattern: string; piece: string }>((tie) => ({
      piece: fc.oneof(
        { maxDepth: 2 },
        fc.tuple(fc.constantFrom(...atoms), repetition).map((parts) => parts.join("")),
        fc.constantFrom("^", "$", "|"),
        fc.tuple(tie("pattern"), repetition).map(([inner, count]) => `(${inner})${count}`),
      ),
      pattern: fc.array(tie("piece"), { maxLength: 4 }).map((pieces) => pieces.join("")),
    }));
    const subject = fc.string({ unit: fc.constantFrom(..."aabB1é. \n".split("")), maxLength: 6 });
    const property = fc.property(pattern, subject, fc.boolean(), (source, text, ignoresCase) => {
      const regex = new Regex(bytesOf(ignoresCase ? `(?i)${source}` : source), NO_CHARGE);
      const expected = new RegExp(source, ignoresCase ? "i" : "").test(text);
      expect(regex.test(bytesOf(text), NO_CHARGE)).toBe(expected);
    });
    await fc.assert(property, { numRuns: scaled(5000) });
  });

  it("takes a linear number of steps on input for which backtracking would take exponentially many", () => {
    let steps = 0;
    const isMatch = new Regex("(a+)+$", NO_CHARGE).test(`${"a".repeat(1000)}!`, (count) => {
      steps += count;
    });
    expect(isMatch).toBe(false);
    expect(steps).toBeLessThan(20_000);
  });

  it.each([
    ["(a{101}){100}", "limit of 10000 states"],
    ["(".repeat(34), "at most 32 levels"],
    ["(?=a)", "lookaround"],
    [String.raw`\p{L}`, String.raw`\p is not supported`],
    ["[b-a]", "range"],
    ["[a", "ends unexpectedly"],
    ["a)", "closes no group"],
  ])("is refused if it is invalid, unsupported or too large: %s", (source, reason) => {
    expect(() => new Regex(source, NO_CHARGE)).toThrow(reason);
  });
});
