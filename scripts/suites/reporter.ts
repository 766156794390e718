/** A vitest reporter that sends the result of each test file to the test runner as soon as the file ends. */
import { writeSync } from "node:fs";
import { relative } from "node:path";
import { stripVTControlCharacters } from "node:util";
import type { Reporter, SerializedError, TestModule, Vitest } from "vitest/node";

import type { PartResult } from "./results.ts";

/** The file descriptor on which the runner reads one `PartResult` per line. */
export const RESULTS_DESCRIPTOR = 3;

const MESSAGE_LINES_MAX = 8;
const DIFFERENCE_LINES_MAX = 16;
const PLACES_MAX = 3;
const LINE_CHARACTERS_MAX = 400;

// oxlint-disable-next-line import/no-default-export -- vitest loads a reporter from the default export
export default class FileResults implements Reporter {
  #vitest!: Vitest;
  #unhandledReported = 0;

  onInit(vitest: Vitest): void {
    this.#vitest = vitest;
  }

  onTestModuleEnd(module: TestModule): void {
    const count = (state: "passed" | "failed" | "skipped"): number =>
      [...module.children.allTests(state)].length;
    const failures = failuresIn(module);
    const file = relative(this.#vitest.config.root, module.moduleId);
    send({
      part: file,
      passed: count("passed"),
      failed: Math.max(count("failed"), Math.min(1, failures.length)),
      skipped: count("skipped"),
      durationMs: Math.round(module.diagnostic().duration),
      failures,
    });
    // Vitest reports these errors only at its end, which a killed run never reaches.
    this.#sendUnhandled(file);
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    const last = modules.at(-1);
    if (last !== undefined) this.#sendUnhandled(relative(this.#vitest.config.root, last.moduleId));
  }

  /** An error outside of any test fails the file during which it was thrown, or else `fallback`. */
  #sendUnhandled(fallback: string): void {
    const errors = this.#vitest.state.getUnhandledErrors() as SerializedError[];
    for (const error of errors.slice(this.#unhandledReported)) {
      const path = error["VITEST_TEST_PATH"];
      const part = typeof path === "string" ? relative(this.#vitest.config.root, path) : fallback;
      const failures = [`outside of any test: ${describeError(error)}`];
      send({ part, passed: 0, failed: 1, skipped: 0, durationMs: 0, failures });
    }
    this.#unhandledReported = errors.length;
  }
}

function send(result: PartResult): void {
  writeSync(RESULTS_DESCRIPTOR, `${JSON.stringify(result)}\n`);
}

function failuresIn(module: TestModule): string[] {
  const groups = [...module.children.allSuites()];
  const tests = [...module.children.allTests("failed")];
  return [
    ...describeErrors("", module.errors()),
    ...groups.flatMap((group) => describeErrors(`${group.fullName}: `, group.errors())),
    ...tests.flatMap((test) => describeErrors(`${test.fullName}\n`, test.result().errors)),
  ];
}

function describeErrors(place: string, errors: readonly SerializedError[] = []): string[] {
  return errors.map((error) => `${place}${describeError(error)}`);
}

function describeError({ message, diff, stack }: SerializedError): string {
  const differing = linesOf(diff).filter((line) => /^[-+]/.test(line));
  const places = linesOf(stack).filter((line) =>
    /^\s+at (?!.*node_modules|.*node:).*:\d/.test(line),
  );
  return [
    ...linesOf(message).slice(0, MESSAGE_LINES_MAX),
    ...differing.slice(0, DIFFERENCE_LINES_MAX),
    ...places.slice(0, PLACES_MAX),
  ]
    .map((line) => line.slice(0, LINE_CHARACTERS_MAX))
    .join("\n");
}

function linesOf(text: unknown): string[] {
  return typeof text === "string" ? stripVTControlCharacters(text).split("\n") : [];
}
