/**
 * A reporter of failures and their causes. Vitest's JSON report omits diffs, errors in suite hooks and errors outside
 * any test.
 */
import { writeFileSync } from "node:fs";
import { stripVTControlCharacters } from "node:util";
import type { Reporter, SerializedError, TestModule, Vitest } from "vitest/node";

const MESSAGE_LINES_MAX = 8;
const DIFFERENCE_LINES_MAX = 16;
const PLACES_MAX = 3;
const LINE_CHARACTERS_MAX = 400;

/** The file of failure messages, beside the JSON report. */
export function failuresFile(reportFile: string): string {
  return reportFile.replace(/\.json$/, ".failures.json");
}

// oxlint-disable-next-line import/no-default-export -- vitest loads a reporter from the default export
export default class Failures implements Reporter {
  #reportFile: string | undefined;

  onInit({ config: { outputFile } }: Vitest): void {
    this.#reportFile = typeof outputFile === "string" ? outputFile : outputFile?.["json"];
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[]): void {
    if (this.#reportFile === undefined) throw new Error("--outputFile.json is not given");
    const failures = [
      ...modules.flatMap(failuresIn),
      ...unhandled.map((error) => `outside of any test: ${describeError(error)}`),
    ];
    writeFileSync(failuresFile(this.#reportFile), JSON.stringify(failures));
  }
}

function failuresIn(module: TestModule): string[] {
  const told = (place: string, errors: readonly SerializedError[] = []): string[] =>
    errors.map((error) => `${module.moduleId}: ${place}${describeError(error)}`);
  const groups = [...module.children.allSuites()];
  const tests = [...module.children.allTests("failed")];
  return [
    ...told("", module.errors()),
    ...groups.flatMap((group) => told(`${group.fullName}: `, group.errors())),
    ...tests.flatMap((test) => told(`${test.fullName}\n`, test.result().errors)),
  ];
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
