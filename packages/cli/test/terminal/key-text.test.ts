import { expect, it } from "vitest";
import { keyText } from "../../src/terminal/key-text.ts";

it.each([
  [Buffer.from("user:1"), '"user:1"'],
  [Buffer.from('Käse "a" \\'), '"Käse \\"a\\" \\\\"'],
  [Buffer.from("\u001b[2J\n\u0085\u202e"), '"\\x1b[2J\\x0a\\xc2\\x85\\xe2\\x80\\xae"'],
  [Buffer.from([0x61, 0xff, 0xc3]), '"a\\xff\\xc3"'],
  [Buffer.from("ä".repeat(80)), `"${"ä".repeat(80)}"`],
  [Buffer.from("😀".repeat(81)), `"${"😀".repeat(80)}"...`],
  [Buffer.from(`x${"😀".repeat(1000)}`), `"x${"😀".repeat(79)}"...`],
])("A key is quoted, escaped and truncated for the terminal: %j", (key, text) => {
  expect(keyText(key)).toBe(text);
});
