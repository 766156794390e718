/** The record of test results, which lets a run continue an earlier one. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { dirname } from "node:path";

/** The result of a part of a step: one test file, or the whole of a program. */
export interface PartResult {
  readonly part: string;
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  readonly durationMs: number;
  /** Each failed test with the first lines of its error. */
  readonly failures: readonly string[];
}

export interface RecordedResult extends PartResult {
  readonly step: string;
  /** When the run began that had this result. */
  readonly runMs: number;
}

const FAILURES_SHOWN_MAX = 10;

/** A file with one result per line. Lines are only appended, so a killed run keeps what it has finished. */
export class ResultRecord {
  readonly #path: string;
  readonly #results: RecordedResult[];

  constructor(path: string, keepEarlier: boolean) {
    this.#path = path;
    mkdirSync(dirname(path), { recursive: true });
    if (!keepEarlier) rmSync(path, { force: true });
    const lines = existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1) : [];
    this.#results = lines.map((line) => JSON.parse(line) as RecordedResult);
  }

  add(result: RecordedResult): void {
    this.#results.push(result);
    appendFileSync(this.#path, `${JSON.stringify(result)}\n`);
  }

  /** The results of each part's latest run. A part has several if an error was thrown outside of its tests. */
  latest(): readonly RecordedResult[] {
    const latestRun = new Map(this.#results.map((result) => [keyOf(result), result.runMs]));
    return this.#results.filter((result) => result.runMs === latestRun.get(keyOf(result)));
  }

  /** The parts of a step whose latest run passed. */
  passedParts(step: string): ReadonlySet<string> {
    const results = this.latest().filter((result) => result.step === step);
    const failed = partsOf(results.filter((result) => result.failed > 0));
    return partsOf(results).difference(failed);
  }

  /** The failures that a later run did not repeat. */
  unrepeatedFailures(): readonly RecordedResult[] {
    return this.#results.filter(
      ({ step, part, failed }) => failed > 0 && this.passedParts(step).has(part),
    );
  }
}

function keyOf({ step, part }: RecordedResult): string {
  return `${step}\n${part}`;
}

function partsOf(results: readonly PartResult[]): Set<string> {
  return new Set(results.map(({ part }) => part));
}

export function describeFailures({ part, failures }: PartResult): string[] {
  return failures.map((failure) => `${part}: ${failure}`);
}

/** Returns one line per step with its failures, and the machine-readable total `N passed, N failed`. */
export function describeResults(results: readonly RecordedResult[]): string {
  const steps = Map.groupBy(results, ({ step }) => step);
  const width = Math.max(0, ...steps.keys().map((name) => name.length));
  const lines = steps.entries().flatMap(([name, parts]) => {
    const mark = sum(parts, "failed") > 0 ? "FAIL" : "ok";
    const counts = `${describeTotal(parts)}, ${sum(parts, "skipped")} skipped`;
    const seconds = (sum(parts, "durationMs") / 1000).toFixed(1);
    const failures = parts.flatMap(describeFailures).slice(0, FAILURES_SHOWN_MAX);
    return [
      `  ${mark.padEnd(4)}  ${name.padEnd(width)}  ${counts}, ${seconds} s`,
      ...failures.map((text) => text.replaceAll(/^/gm, "        ")),
    ];
  });
  return [...lines, describeTotal(results)].join("\n");
}

function describeTotal(results: readonly PartResult[]): string {
  return `${sum(results, "passed")} passed, ${sum(results, "failed")} failed`;
}

function sum(
  results: readonly PartResult[],
  field: "passed" | "failed" | "skipped" | "durationMs",
): number {
  return results.reduce((total, result) => total + result[field], 0);
}
