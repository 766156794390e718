/** Runs a program to completion and captures its output. */
import { spawn } from "node:child_process";
import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";
import { CHILD_ENVIRONMENT } from "../../child-environment.ts";

const TIMEOUT_DEFAULT_MS = 180_000;

export interface ProgramResult {
  /** The exit code, or null if a signal killed the program. */
  readonly exitCode: number | null;
  readonly output: string;
  readonly errorOutput: string;
}

export interface ProgramOptions {
  readonly environment?: Readonly<Record<string, string>>;
  readonly directory?: string;
  readonly input?: string;
  /** The timeout. The default is three minutes. */
  readonly timeoutMs?: number;
}

/** On a timeout the program is killed, and the exit code is null. */
export function runProgram(
  program: string,
  words: readonly string[],
  options: ProgramOptions = {},
): Promise<ProgramResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, words, {
      cwd: options.directory,
      env: { ...CHILD_ENVIRONMENT, ...options.environment },
      timeout: options.timeoutMs ?? TIMEOUT_DEFAULT_MS,
      killSignal: "SIGKILL",
    });
    let output = "";
    let errorOutput = "";
    child.stdout.on("data", (bytes: Buffer) => (output += bytes.toString()));
    child.stderr.on("data", (bytes: Buffer) => (errorOutput += bytes.toString()));
    child.once("error", reject);
    child.once("close", (exitCode) => resolve({ exitCode, output, errorOutput }));
    // Ignore EPIPE from a program that exits without reading its input.
    child.stdin.on("error", () => undefined);
    child.stdin.end(options.input ?? "");
  });
}

/** Returns the program's path from PATH, or null. */
export function findProgram(name: string): string | null {
  for (const directory of (process.env["PATH"] ?? "").split(delimiter)) {
    try {
      accessSync(join(directory, name), constants.X_OK);
      return join(directory, name);
    } catch {
      // The program is not in this directory.
    }
  }
  return null;
}
