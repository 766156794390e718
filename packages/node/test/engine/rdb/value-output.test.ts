import { expect, it } from "vitest";
import { ValueInput } from "../../../src/engine/rdb/value-input.ts";
import { ValueOutput } from "../../../src/engine/rdb/value-output.ts";

it("the RDB writer stores a string as an integer if and only if it is the canonical text of a 32-bit integer", () => {
  const bodies = ["", "0", "00", "01", "1", "127", "128", "129", "32768", "1e3", "1 ", "1/", "1:"];
  const limits = ["2147483647", "2147483648", "2147483649", "4294967296", "99999999999"];
  for (const text of [...bodies, ...limits].flatMap((body) => [body, `-${body}`, `+${body}`])) {
    const output = new ValueOutput();
    output.string(Buffer.from(`-${text}-1`), 1, 1 + text.length);
    expect(output.bytes[0] >= 0xc0, text).toBe(String(Number(text) | 0) === text);
    expect(new ValueInput(output.bytes, Infinity).string().toString()).toBe(text);
  }
});
