/** Names of Object.prototype members are parsed like any other word. */
import { expect, it } from "vitest";
import { SETTINGS } from "../../src/config/schema.ts";

it.each([
  ["constructor", "instructor"],
  ["__proto__", "__other__"],
])("every setting parses %s like %s", (word, usual) => {
  const differing = Object.values(SETTINGS).filter(
    ({ kind }) =>
      JSON.stringify(kind.parse(word)).replaceAll(word, usual) !==
      JSON.stringify(kind.parse(usual)),
  );
  expect(differing.map(({ name }) => name)).toEqual([]);
});
