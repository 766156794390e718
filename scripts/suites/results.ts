import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { failuresFile } from "./failures.ts";

/** The result of one step. */
export interface StepResult {
  readonly name: string;
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  readonly durationMs: number;
  /** Each failed test with the first lines of its error. They are repeated in the final summary. */
  readonly failures: readonly string[];
}

/** The part of vitest's JSON report that we read. */
interface VitestReport {
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly numPendingTests: number;
  readonly numTodoTests: number;
}

const FAILURES_SHOWN_MAX = 10;

/**
 * Counts the tests of a vitest run. A run that fails without a failed test counts as one failure. That happens if a
 * file does not load, a rejection is unhandled, no test is found, or vitest crashes before it writes the report.
 */
export function countVitest(
  reportFile: string,
  exitCode: number,
): Omit<StepResult, "name" | "durationMs"> {
  const report = readReport<VitestReport>(reportFile);
  const passed = report?.numPassedTests ?? 0;
  const skipped = (report?.numPendingTests ?? 0) + (report?.numTodoTests ?? 0);
  let failed = report?.numFailedTests ?? 0;
  if (failed === 0 && (exitCode !== 0 || passed === 0)) {
    failed = 1;
  }
  const failures = readReport<string[]>(failuresFile(reportFile)) ?? [];
  return { passed, failed, skipped, failures: failures.slice(0, FAILURES_SHOWN_MAX) };
}

// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller knows the format of the file
function readReport<Report>(file: string): Report | null {
  if (!existsSync(file)) {
    return null;
  }
  try {
    return JSON.parse(readFileSync(file, "utf8")) as Report;
  } catch (error) {
    if (error instanceof SyntaxError) {
      return null;
    }
    throw error;
  }
}

/** The results of the steps run so far, kept in a file so that a second run can add to them. */
export class ResultFile {
  readonly #path: string;
  readonly #results: StepResult[];

  constructor(root: string, keepEarlier: boolean) {
    this.#path = join(root, "results", "tests", "summary.json");
    if (!keepEarlier) {
      rmSync(this.#path, { force: true });
    }
    this.#results = existsSync(this.#path) ? JSON.parse(readFileSync(this.#path, "utf8")) : [];
    mkdirSync(dirname(this.#path), { recursive: true });
  }

  /** Returns the path for a vitest run's report, and deletes the files of an earlier run. */
  reportFile(name: string): string {
    const path = join(dirname(this.#path), `${name}.json`);
    rmSync(path, { force: true });
    rmSync(failuresFile(path), { force: true });
    return path;
  }

  add(result: StepResult): void {
    this.#results.push(result);
    writeFileSync(this.#path, `${JSON.stringify(this.#results, null, 2)}\n`);
  }

  all(): readonly StepResult[] {
    return this.#results;
  }
}

/** Returns one line per step, and the machine-readable total `N passed, N failed`. */
export function describeResults(results: readonly StepResult[]): string {
  const width = Math.max(0, ...results.map((result) => result.name.length));
  const lines = results.map((result) => {
    const counts = `${result.passed} passed, ${result.failed} failed, ${result.skipped} skipped`;
    const seconds = (result.durationMs / 1000).toFixed(1);
    const mark = result.failed > 0 ? "FAIL" : "ok";
    const line = `  ${mark.padEnd(4)}  ${result.name.padEnd(width)}  ${counts}, ${seconds} s`;
    const details = result.failures.map((text) => text.replaceAll(/^/gm, "        "));
    return [line, ...details].join("\n");
  });
  const passed = results.reduce((sum, result) => sum + result.passed, 0);
  const failed = results.reduce((sum, result) => sum + result.failed, 0);
  return [...lines, `${passed} passed, ${failed} failed`].join("\n");
}
