import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { ENGINE_FLAGS, settleGlobals, tuneEngine } from "../../src/start/runtime.ts";

/** Returns the output of `node --v8-options`, which lists each option on its own line. */
function optionsOfV8(): string {
  const { stdout } = spawnSync(process.execPath, ["--v8-options"], { encoding: "utf8" });
  return stdout;
}

test("this V8 knows every engine flag, so that a Node.js upgrade cannot silently drop one", () => {
  const known = optionsOfV8();
  for (const flag of ENGINE_FLAGS) {
    const name = flag.replace(/^--no-/, "--").split("=")[0];
    expect(known).toContain(`  ${name} (`);
  }
});

test("a running process accepts all engine flags without any output", () => {
  const program = `
    const { setFlagsFromString } = require("node:v8");
    for (const flag of ${JSON.stringify(ENGINE_FLAGS)}) setFlagsFromString(flag);`;
  const { status, stderr, stdout } = spawnSync(process.execPath, ["-e", program], {
    encoding: "utf8",
  });
  expect({ status, stderr, stdout }).toEqual({ status: 0, stderr: "", stdout: "" });
});

test("each engine flag is set once", () => {
  const given: string[] = [];
  tuneEngine((flag) => given.push(flag));
  expect(given).toEqual([...new Set(ENGINE_FLAGS)]);
  expect(given.length).toBeGreaterThan(0);
});

test("global getters are replaced with their values, and stay non-enumerable", () => {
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
