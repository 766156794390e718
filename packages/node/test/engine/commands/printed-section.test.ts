import { array, assert, constantFrom, property, tuple } from "fast-check";
import { expect, it } from "vitest";
import { PrintedSection } from "../../../src/server/commands/server/info/printed-section.ts";

const line = tuple(constantFrom("a", "é"), constantFrom<string | number>("", 1, 2, 10, "é", "ab"));

it.each(["utf8", "latin1"] as const)(
  "an INFO section that is printed in %s shows exactly the current lines, whatever was printed before",
  async (encoding) => {
    await assert(
      property(array(array(line, { maxLength: 2 }), { minLength: 50 }), (calls) => {
        const section = new PrintedSection({ title: "Title", encoding });
        for (const lines of calls) {
          const text = lines.map(([name, value]) => `${name}:${value}\r\n`).join("");
          expect(section.print(lines).toString(encoding)).toBe(`\r\n# Title\r\n${text}`);
        }
      }),
    );
  },
);
