import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";

const UNDER_TEST = new URL("../../src/start/runtime.ts", import.meta.url);
/** A test program that uses the compile cache and then kills itself with SIGKILL, so that no exit handler can write the cache. */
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
  writeModule("one");
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

function writeModule(word: string): void {
  writeFileSync(join(folder, "rest.mjs"), `export const word = "${word}";`);
}

function run(...args: readonly string[]): string {
  const options = { env: { TMPDIR: folder }, encoding: "utf8" } as const;
  return spawnSync(process.execPath, [join(folder, "bin.mjs"), ...args], options).stdout;
}

function cacheFiles(): readonly string[] {
  return readdirSync(join(folder, "compiled"), { recursive: true, encoding: "utf8" })
    .map((name) => join(folder, "compiled", name))
    .filter((path) => statSync(path).isFile());
}

it("no compile cache is written if the installation has no `compiled` folder", () => {
  expect(run()).toBe("one");
  expect(readdirSync(folder).toSorted()).toEqual(["bin.mjs", "rest.mjs"]);
});

it("the compile cache is written even if the process is killed, and is invalidated when the source changes", () => {
  mkdirSync(join(folder, "compiled"));
  expect(run()).toBe("one");
  expect(cacheFiles()).toHaveLength(1);
  writeModule("two");
  expect(run()).toBe("two");
});

it("`ferrite start` and the other commands use separate compile caches", () => {
  mkdirSync(join(folder, "compiled"));
  expect([run(), run("start")]).toEqual(["one", "one"]);
  expect(cacheFiles()).toHaveLength(2);
});

it.each(["", "damaged".repeat(100)])("a corrupt compile cache file is regenerated", (content) => {
  mkdirSync(join(folder, "compiled"));
  run();
  const [file] = cacheFiles();
  const { size } = statSync(file);
  writeFileSync(file, content);
  expect(run()).toBe("one");
  expect(statSync(file).size).toBe(size);
});
