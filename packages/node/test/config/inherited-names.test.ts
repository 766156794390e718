/** Words that every object of JavaScript has a member for are words like any other. */
import { expect, it } from "vitest";
import { SETTINGS } from "../../src/config/schema.ts";

it.each([
  ["constructor", "instructor"],
  ["__proto__", "__other__"],
])("every setting makes of %s what it makes of %s", (word, usual) => {
  const otherwise = Object.values(SETTINGS).filter(
    ({ kind }) =>
      JSON.stringify(kind.parse(word)).replaceAll(word, usual) !==
      JSON.stringify(kind.parse(usual)),
  );
  expect(otherwise.map(({ name }) => name)).toEqual([]);
});
