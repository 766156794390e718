import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";

const UNDER_TEST = new URL("../../src/start/compiled-code.ts", import.meta.url);
/** It is killed, as a node may be. */
const BIN = `
  import { keepCompiledCode, useCompiledCode } from "${UNDER_TEST.href}";
  import { writeSync } from "node:fs";
  useCompiledCode(import.meta.dirname, process.argv[2] === "start");
  const { word } = await import("./rest.mjs");
  keepCompiledCode();
  writeSync(1, word);
  process.kill(process.pid, "SIGKILL");
`;

let folder = "";
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "ferrite-compiled-"));
  writeFileSync(join(folder, "bin.mjs"), BIN);
  say("one");
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

function say(word: string): void {
  writeFileSync(join(folder, "rest.mjs"), `export const word = "${word}";`);
}

function run(...args: readonly string[]): string {
  const options = { env: { TMPDIR: folder }, encoding: "utf8" } as const;
  return spawnSync(process.execPath, [join(folder, "bin.mjs"), ...args], options).stdout;
}

function keptFiles(): readonly string[] {
  return readdirSync(join(folder, "compiled"), { recursive: true, encoding: "utf8" })
    .map((name) => join(folder, "compiled", name))
    .filter((path) => statSync(path).isFile());
}

it("nothing is written where the program has come without a folder for it", () => {
  expect(run()).toBe("one");
  expect(readdirSync(folder).toSorted()).toEqual(["bin.mjs", "rest.mjs"]);
});

it("is kept by a process that never exits, and does not outlast its source", () => {
  mkdirSync(join(folder, "compiled"));
  expect(run()).toBe("one");
  expect(keptFiles()).toHaveLength(1);
  say("two");
  expect(run()).toBe("two");
});

it("is kept apart for nodes and for other commands", () => {
  mkdirSync(join(folder, "compiled"));
  expect([run(), run("start")]).toEqual(["one", "one"]);
  expect(keptFiles()).toHaveLength(2);
});

it.each(["", "damaged".repeat(100)])("a damaged file is made anew", (content) => {
  mkdirSync(join(folder, "compiled"));
  run();
  const [file] = keptFiles();
  const { size } = statSync(file);
  writeFileSync(file, content);
  expect(run()).toBe("one");
  expect(statSync(file).size).toBe(size);
});
