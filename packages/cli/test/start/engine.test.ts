import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { ENGINE_FLAGS, settleGlobals, tuneEngine } from "../../src/start/runtime.ts";

/** Returns the output of `node --v8-options`, which lists each option on its own line. */
function optionsOfV8(): string {
  const { stdout } = spawnSync(process.execPath, ["--v8-options"], { encoding: "utf8" });
  return stdout;
}

test("the running V8 version knows every flag in ENGINE_FLAGS, so that a Node.js upgrade cannot silently drop a flag", () => {
  const known = optionsOfV8();
  for (const flag of ENGINE_FLAGS) {
    const name = flag.replace(/^--no-/, "--").split("=")[0];
    expect(known).toContain(`  ${name} (`);
  }
});

test("a running process accepts all V8 flags in ENGINE_FLAGS without printing a warning", () => {
  const program = `
    const { setFlagsFromString } = require("node:v8");
    for (const flag of ${JSON.stringify(ENGINE_FLAGS)}) setFlagsFromString(flag);`;
  const { status, stderr, stdout } = spawnSync(process.execPath, ["-e", program], {
    encoding: "utf8",
  });
  expect({ status, stderr, stdout }).toEqual({ status: 0, stderr: "", stdout: "" });
});

test("tuneEngine sets each V8 flag in ENGINE_FLAGS exactly once", () => {
  const given: string[] = [];
  tuneEngine((flag) => given.push(flag));
  expect(given).toEqual([...new Set(ENGINE_FLAGS)]);
  expect(given.length).toBeGreaterThan(0);
});

test("settleGlobals replaces the getter of a global such as Buffer with a plain property that stays non-enumerable", () => {
  const global = {};
  for (const name of ["Buffer", "performance", "process"]) {
    Object.defineProperty(global, name, Object.getOwnPropertyDescriptor(globalThis, name)!);
  }
  settleGlobals(global);
  expect(Object.getOwnPropertyDescriptor(global, "Buffer")).toEqual({
    value: Buffer,
    writable: true,
    enumerable: false,
    configurable: true,
  });
});
