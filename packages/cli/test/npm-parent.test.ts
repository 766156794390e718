import { expect, it } from "vitest";
import { isForegroundScript } from "../src/npm-parent.ts";

it.each([
  "ferrite",
  "'ferrite'",
  '"ferrite"',
  "ferrite dev --nodes 1 >ferrite.log 2>&1",
  "exec node_modules/.bin/ferrite start",
  "ferrite import dump.rdb && echo done",
  "exec node scripts/ferrite.mjs dev",
])("the program stops with npm if the script is: %s", (script) => {
  expect(isForegroundScript(script)).toBe(true);
});

it.each([undefined, "ferrite dev &", "ferrite dev & sleep 5", "'vitest'", "./start-ferrite.sh"])(
  "the program may outlive npm if the script is: %s",
  (script) => {
    expect(isForegroundScript(script)).toBe(false);
  },
);
