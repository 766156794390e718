#!/usr/bin/env node
/** The entry point of `ferrite`. It does the work that must happen before the rest of the program is loaded. */
import { setFlagsFromString } from "node:v8";
import { releaseProblem } from "./node-release.ts";
import { stopWithNpm } from "./npm-parent.ts";
import {
  reexecWithRuntimeOptions,
  resetYoungGenerationOption,
  useCompiledCode,
} from "./start/runtime.ts";

const problem = releaseProblem(process.versions.node);
if (problem !== null) {
  process.stderr.write(`ferrite: ${problem}.\n`);
  process.exit(1);
}

const isNode = process.argv[2] === "start";
if (isNode) {
  reexecWithRuntimeOptions(process);
  resetYoungGenerationOption(process.execArgv, setFlagsFromString);
}
stopWithNpm();
useCompiledCode(import.meta.dirname, isNode);

await import("./main.ts");
