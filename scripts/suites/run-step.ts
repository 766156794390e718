import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";

import { RESULTS_DESCRIPTOR } from "./reporter.ts";
import type { PartResult } from "./results.ts";
import type { Step } from "./steps.ts";

const KILL_AFTER_MS = 10_000;
/** A failed program is described by the end of its output. */
const LAST_LINES_MAX = 8;

export interface RunOptions {
  readonly root: string;
  readonly abort: AbortSignal;
  /** Receives each line of the step's output. */
  readonly print: (line: string) => void;
  /** Receives each part's result as soon as it is known. */
  readonly report: (result: PartResult) => void;
}

/** The parts of a step, each of which has its own result. */
export function partsOf(step: Step): readonly string[] {
  return step.files ?? [step.name];
}

/**
 * Runs the given parts of a step. A step that exceeds its time limit is stopped, and its unfinished parts fail. After an
 * abort they have no result.
 */
export async function runStep(
  step: Step,
  parts: readonly string[],
  options: RunOptions,
): Promise<void> {
  const startedMs = Date.now();
  const lastLines: string[] = [];
  const unfinished = new Set(parts);
  let hasFailed = false;
  const exitCode = await runNode(step, parts, {
    ...options,
    print(line) {
      if (lastLines.push(line) > LAST_LINES_MAX) lastLines.shift();
      options.print(line);
    },
    report(result) {
      unfinished.delete(result.part);
      hasFailed ||= result.failed > 0;
      options.report(result);
    },
  });
  if (options.abort.aborted) return;
  if (step.files === undefined && exitCode === 0) {
    const durationMs = Date.now() - startedMs;
    options.report({ part: step.name, passed: 1, failed: 0, skipped: 0, durationMs, failures: [] });
    return;
  }
  // If the process failed although every file passed, the cause may lie in any of them.
  const isUnexplained = exitCode !== 0 && !hasFailed && unfinished.size === 0;
  const failures = [[`the step ended with exit code ${exitCode}`, ...lastLines].join("\n")];
  for (const part of isUnexplained ? parts : unfinished) {
    options.report({ part, passed: 0, failed: 1, skipped: 0, durationMs: 0, failures });
  }
}

/** Resolves with the exit code, or with 1 if the program was killed or did not start. */
function runNode(
  { args, files, timeoutMs, env }: Step,
  parts: readonly string[],
  { root, abort, print, report }: RunOptions,
): Promise<number> {
  const reporters = ["default", join(import.meta.dirname, "reporter.ts")];
  const selection = [
    ...reporters.map((name) => `--reporter=${name}`),
    ...parts.map((file) => join(root, file)),
  ];
  return new Promise((resolve) => {
    const child = spawn(process.execPath, files === undefined ? args : [...args, ...selection], {
      cwd: root,
      env: { ...process.env, ...env },
      stdio: ["ignore", "pipe", "pipe", "pipe"],
    });
    const outputs = child.stdio.slice(1) as Readable[];
    for (const input of outputs) {
      createInterface({ input }).on("line", (line) => {
        if (input === child.stdio[RESULTS_DESCRIPTOR]) report(JSON.parse(line) as PartResult);
        else if (line.trim() !== "") print(line);
      });
    }
    let killTimer: NodeJS.Timeout | undefined;
    const stop = (): void => {
      child.kill("SIGTERM");
      killTimer ??= setTimeout(() => {
        child.kill("SIGKILL");
        // Its descendants may hold the pipes open.
        for (const output of outputs) output.destroy();
      }, KILL_AFTER_MS);
    };
    const timer = setTimeout(() => {
      print(`the step exceeded its limit of ${timeoutMs / 1000} s and is being stopped`);
      stop();
    }, timeoutMs);
    abort.addEventListener("abort", stop);
    const end = (code: number): void => {
      clearTimeout(timer);
      clearTimeout(killTimer);
      abort.removeEventListener("abort", stop);
      resolve(code);
    };
    child.on("error", (error) => {
      print(error.message);
      end(1);
    });
    child.on("close", (code) => end(code ?? 1));
  });
}
