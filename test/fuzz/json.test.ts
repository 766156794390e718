/** Mutated JSON texts and paths. Each is either accepted with the right meaning or refused with a JsonError. */
import { isUtf8 } from "node:buffer";
import { beforeAll, expect, test } from "vitest";
import {
  JsonError,
  parseJson,
  parsePath,
  printJson,
  selectValues,
  type JsonValue,
} from "../../packages/node/src/engine/json/index.ts";
import { announceSeed, roundName, roundRandom, rounds } from "./fuzz-seed.ts";
import { mutateStream } from "./mutate.ts";

const TEXTS = [
  '{"a":[1,-2.5e3,true,null,{"a":"x"}],"b":{"c":"é\\n\\ud83d\\ude00","1":18446744073709551615}}',
  " [ 0.1 , -0 , 1E-7 , 123456789012345678 , [] , {} ] ",
  `[${"-0.012345678, 1.5e-3,".repeat(4)}0.5]`,
  '"text"',
  "12.5",
];
const TEXT_TOKENS = [...'{}[]",:\\-+.e019 \n'.split(""), "null", "\\u", "\\udc00", "1e308", "[[[["];

const PATHS = [
  "$.a[0,-1]..a",
  "$..*[1:4:2]",
  "b['c',\"1\"]",
  "$..[?(@.a == 'x' || !(@ > $.a[0] && @ != null))]",
  String.raw`$..[?(@ =~ "(?i)^(x|[^a-c\d]{1,3})+.*$")]`,
];
const PATH_TOKENS = [
  ..."$@.*[]()?!:,'\"\\|-019{}".split(""),
  "..",
  "&&",
  "=~",
  "<=",
  "[?(@",
  "{9999}",
];
const STEPS_MAX = 1_000_000;

/**
 * Matches the errors for JSON that is valid but that Ferrite refuses: unpaired surrogates, numbers outside the range of a double,
 * and documents that exceed a limit.
 */
const STRICTER = /invalid escape|out of range|at most|limit/;

type Parse = (bytes: Buffer) => JsonValue;

function attempt<Result>(run: () => Result, expected: new (text: string) => Error): Result | Error {
  try {
    return run();
  } catch (error) {
    if (error instanceof expected) return error;
    throw error;
  }
}

/** Checks that `parse` agrees with JSON.parse on the text, and returns whether `parse` accepted the text. */
function checkText(bytes: Buffer, parse: Parse, name: string): boolean {
  const value = attempt(() => parse(bytes), JsonError);
  const expected = attempt((): unknown => JSON.parse(bytes.toString()), SyntaxError);
  const isValid = isUtf8(bytes) && !(expected instanceof Error);
  if (value instanceof Error) {
    if (isValid) expect(value.message, name).toMatch(STRICTER);
    return false;
  }
  expect(isValid, name).toBe(true);
  const printed = printJson(value);
  expect(JSON.parse(printed.toString()), name).toEqual(expected);
  expect(printJson(parse(printed)).equals(printed), name).toBe(true);
  return true;
}

function valuesIn(value: JsonValue): JsonValue[] {
  const isContainer = Array.isArray(value) || value instanceof Map;
  return [value, ...(isContainer ? [...value.values()].flatMap(valuesIn) : [])];
}

beforeAll(() => announceSeed("JSON"));

test("the parser accepts the same texts as JSON.parse, apart from its stricter limits, and returns the same value", () => {
  const count = rounds(40_000);
  let accepted = 0;
  for (let round = 0; round < count; round++) {
    const random = roundRandom(round);
    const bytes = mutateStream(Buffer.from(random.pick(TEXTS)), random, TEXT_TOKENS);
    if (checkText(bytes, parseJson, roundName(round))) accepted += 1;
  }
  expect(accepted).toBeGreaterThan(count / 50);
});

test("canary: the comparison with JSON.parse detects a parser that accepts invalid text, refuses valid text or returns a wrong value", () => {
  const refuse: Parse = () => {
    throw new JsonError("expected value");
  };
  expect(() => checkText(Buffer.from("1,"), () => 1, "canary")).toThrow("canary");
  expect(() => checkText(Buffer.from("1"), refuse, "canary")).toThrow("canary");
  expect(() => checkText(Buffer.from("1"), () => 2, "canary")).toThrow("canary");
});

test("a mutated JSON path selects only values of the document, counts them against the work limit, and leaves the document unchanged", () => {
  const root = parseJson(Buffer.from(TEXTS[0]));
  const before = printJson(root);
  const parts = new Set(valuesIn(root));
  const count = rounds(40_000);
  let matched = 0;
  for (let round = 0; round < count; round++) {
    const random = roundRandom(round);
    const text = mutateStream(Buffer.from(random.pick(PATHS)), random, PATH_TOKENS);
    let steps = 0;
    const charge = (more: number): void => {
      steps += more;
      if (steps > STEPS_MAX) throw new JsonError("too much work");
    };
    const values = attempt(
      () => selectValues(parsePath(text.toString("latin1")), root, charge),
      JsonError,
    );
    if (values instanceof Error) continue;
    expect(
      values.filter((value) => !parts.has(value)),
      roundName(round),
    ).toEqual([]);
    expect(steps, roundName(round)).toBeGreaterThanOrEqual(values.length - 1);
    if (values.length > 0) matched += 1;
  }
  expect(matched).toBeGreaterThan(count / 200);
  expect(printJson(root)).toEqual(before);
});
