import { spawn } from "node:child_process";
import { constants, getPriority, setPriority } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { countVitest, type ResultFile, type StepResult } from "./results.ts";
import type { Step } from "./steps.ts";

const KILL_AFTER_MS = 10_000;

export interface RunOptions {
  readonly abort: AbortSignal;
  /** Receives each line of the step's output. */
  readonly print: (line: string) => void;
}

/** Runs one step and counts its tests. A step that exceeds its time limit is stopped and counts as failed. */
export async function runStep(
  root: string,
  step: Step,
  results: ResultFile,
  options: RunOptions,
): Promise<StepResult> {
  const startedMs = Date.now();
  const args = [...step.args];
  let reportFile = "";
  if (step.kind === "vitest") {
    reportFile = results.reportFile(step.name);
    args.push("--reporter=default", "--reporter=json", `--outputFile.json=${reportFile}`);
    args.push(`--reporter=${join(import.meta.dirname, "failures.ts")}`);
  }
  const exitCode = await runNode(root, args, step, options);
  const durationMs = Date.now() - startedMs;
  const counts =
    step.kind === "vitest"
      ? countVitest(reportFile, exitCode)
      : {
          passed: exitCode === 0 ? 1 : 0,
          failed: exitCode === 0 ? 0 : 1,
          skipped: 0,
          failures: [],
        };
  return { name: step.name, ...counts, durationMs };
}

/** Lowers the priority relative to this process, because only root may raise one. */
function lower(pid: number, niceness: number): void {
  setPriority(pid, Math.min(getPriority() + niceness, constants.priority.PRIORITY_LOW));
}

/** Resolves with the exit code, or with 1 if the program was killed or did not start. */
function runNode(
  root: string,
  args: readonly string[],
  { timeoutMs, niceness, env }: Step,
  { abort, print }: RunOptions,
): Promise<number> {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, args, {
      cwd: root,
      env: { ...process.env, ...env },
      stdio: ["ignore", "pipe", "pipe"],
    });
    if (child.pid !== undefined) lower(child.pid, niceness);
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on("line", (line) => {
        if (line.trim() !== "") print(line);
      });
    }
    let killTimer: NodeJS.Timeout | undefined;
    const stop = (): void => {
      child.kill("SIGTERM");
      killTimer ??= setTimeout(() => {
        child.kill("SIGKILL");
        // Its descendants may hold the pipes open.
        child.stdout.destroy();
        child.stderr.destroy();
      }, KILL_AFTER_MS);
    };
    const timer = setTimeout(() => {
      print(`the suite exceeded its limit of ${timeoutMs / 1000} s and is being stopped`);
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
