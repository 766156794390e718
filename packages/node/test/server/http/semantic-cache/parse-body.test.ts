/** The custom body parser gives the same result as JSON.parse, except for digits beyond 32-bit precision. */
import {
  array,
  assert,
  constant,
  constantFrom,
  dictionary,
  double,
  integer,
  letrec,
  oneof,
  property,
} from "fast-check";
import { describe, expect, it } from "vitest";
import { parseBody } from "../../../../src/server/http/semantic-cache/parse-body.ts";

function parsed(text: string): unknown {
  return parseBody(Buffer.from(text));
}

/** Parses the body, and converts its embedding to the Float32Array that routes use. */
function plain(parse: (text: string) => unknown, text: string): unknown {
  let body: unknown;
  try {
    body = parse(text);
  } catch (error) {
    return (error as Error).name;
  }
  if (typeof body !== "object" || body === null || !("embedding" in body)) return body;
  const { embedding } = body;
  const isList = embedding instanceof Float32Array || Array.isArray(embedding);
  const isNumbers = isList && [...embedding].every((number) => typeof number === "number");
  return isNumbers ? { ...body, embedding: Float32Array.from(embedding as number[]) } : body;
}

function expectSame(text: string): void {
  expect(plain(parsed, text), text).toEqual(plain(JSON.parse, text));
}

describe("numbers in a request body", () => {
  it("are parsed into a Float32Array if they belong to the embedding", () => {
    const body = parsed('{"embedding" : [ 1, -0.5e1 ,0 ] , "k":[1]}') as object;
    expect(body).toEqual({ embedding: Float32Array.of(1, -5, 0), k: [1] });
  });

  it("follow the JSON grammar exactly", () => {
    const good = ["0", "-0", "10", "1.50", "1e5", "1E+05", "2.5e-3", "1e-60", "1e60", "1e999"];
    const long = [
      "123456789012345678901234567890",
      "0.000000000000000000000000000001234",
      "1e-999",
    ];
    const wrong = [
      "",
      "01",
      "-",
      "+1",
      ".5",
      "1.",
      "1e",
      "1e+",
      "--1",
      "0x1",
      "NaN",
      "1 2",
      "1,",
      "-01",
    ];
    const others = ["null", '"1"', "[1]", "{}", "true"];
    for (const number of [...good, ...long, ...wrong, ...others]) {
      expectSame(`{"embedding":[${number}]}`);
      expectSame(`{"embedding":[1,${number},2]}`);
    }
  });

  it("are accurate to 32-bit precision", async () => {
    const numbers = array(double({ noNaN: true, noDefaultInfinity: true }), { minLength: 1 });
    await assert(
      property(numbers, (embedding) => {
        const { embedding: read } = parsed(JSON.stringify({ embedding })) as {
          readonly embedding: Float32Array;
        };
        for (const [at, number] of embedding.entries()) {
          const exact = Math.fround(number);
          // The parser reads only nine significant digits, so a number near the midpoint of two 32-bit floats may round the other
          // way.
          const isNear =
            Math.abs(read[at] - exact) <= Math.max(Math.abs(exact) * 2 ** -23, 2 ** -149);
          expect(Object.is(read[at], exact) || isNear, `${number}: ${read[at]}`).toBe(true);
        }
      }),
    );
  });
});

describe("the body parser, given text that resembles an embedding,", () => {
  it.each([
    '{"a":{"embedding":[1,2]}}',
    '{"a":{"embedding":[1,2]},"embedding":[3]}',
    '{"embedding":[1],"embedding":[2]}',
    '{"embedding":[1],"embedding":"x"}',
    '{"embedding":[1],"\\u0065mbedding":[2]}',
    '{"\\"embedding":[1]}',
    '{"a":"\\"embedding\\":[1]"}',
    '{"a":"embedding","b":[1]}',
    '[{"embedding":[1]}]',
    '"embedding":[1]',
    '{"embedding":[1]',
    '{"embedding":[1]]}',
    '{"embedding":[1',
    '{"embedding":',
    '{"embedding"',
    '{"embedding":[]}',
    '{"embedding":[1],"__proto__":{"model_id":"m"}}',
    "null",
    "",
  ])("behaves like JSON.parse for: %s", expectSame);

  it("behaves like JSON.parse for randomly generated JSON", async () => {
    const name = constantFrom("embedding", '"embedding"', "a", '"embedding":[1]');
    const { tree } = letrec((tie) => ({
      tree: oneof(
        { maxDepth: 4 },
        // The integers have at most nine digits, because the parser reads only nine significant digits exactly.
        integer({ min: -999_999_999, max: 999_999_999 }),
        name,
        constant(null),
        array(tie("tree"), { maxLength: 3 }),
        dictionary(name, tie("tree"), { maxKeys: 3 }),
      ),
    }));
    await assert(property(tree, (value) => expectSame(JSON.stringify(value))));
  });

  it("behaves like JSON.parse for a list of more than 4096 numbers", () => {
    expectSame(JSON.stringify({ embedding: Array<number>(4097).fill(1) }));
  });
});
