/** A parser that looked words up in a plain object would find the inherited members of Object.prototype. */
import { expect, it } from "vitest";
import { SETTINGS } from "../../src/config/schema.ts";

it.each([
  ["constructor", "instructor"],
  ["__proto__", "__other__"],
])(
  "every setting parses %s, a property of Object.prototype, like the ordinary word %s",
  (word, usual) => {
    const differing = Object.values(SETTINGS).filter(
      ({ kind }) =>
        JSON.stringify(kind.parse(word)).replaceAll(word, usual) !==
        JSON.stringify(kind.parse(usual)),
    );
    expect(differing.map(({ name }) => name)).toEqual([]);
  },
);
