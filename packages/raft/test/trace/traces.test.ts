/**
 * Replays testdata/*.txt and compares the output with the recorded one. `REWRITE=1` records the actual output. Commit the difference
 * only if you understand its cause and intend it.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { replay } from "./trace-file.ts";

const folder = new URL("../testdata/", import.meta.url);
const files = readdirSync(folder).filter((name) => name.endsWith(".txt"));

test("there are traces to replay", () => {
  expect(files.length).toBeGreaterThanOrEqual(8);
});

test.each(files)("%s produces its recorded output", (name) => {
  const file = new URL(name, folder);
  const text = readFileSync(file, "utf8");
  const played = replay(text);
  if (process.env["REWRITE"] === "1") {
    writeFileSync(file, played);
    return;
  }
  expect(played).toBe(text);
});

test("a replay replaces wrong recorded output with the actual output", () => {
  const played = replay("# One voter.\nnodes a\ntick a\n----\nnothing happens\n");
  expect(played).not.toContain("nothing happens");
  expect(played).toContain("a becomes leader in term 1");
});

test("a command that does not exist is an error", () => {
  expect(() => replay("dance a\n----\n")).toThrow(/"dance" is not a command/);
});
