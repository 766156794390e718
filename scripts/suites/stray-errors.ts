/** A reporter for what vitest's JSON report leaves out: errors of a group's hooks, and those outside of any test. */
import { writeFileSync } from "node:fs";
import type { Reporter, SerializedError, TestModule, Vitest } from "vitest/node";

/** A list of texts, beside the JSON report. */
export function strayErrorsFile(reportFile: string): string {
  return reportFile.replace(/\.json$/, ".stray-errors.json");
}

// oxlint-disable-next-line import/no-default-export -- vitest looks for it there
export default class StrayErrors implements Reporter {
  #reportFile: string | undefined;

  onInit({ config: { outputFile } }: Vitest): void {
    this.#reportFile = typeof outputFile === "string" ? outputFile : outputFile?.["json"];
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[]): void {
    if (this.#reportFile === undefined) throw new Error("--outputFile.json is not given");
    const groups = modules.flatMap(({ children }) => [...children.allSuites()]);
    const errors = [
      ...groups.flatMap((group) =>
        group
          .errors()
          .map(({ message }) => `${group.module.moduleId}: ${group.fullName}: ${message}`),
      ),
      ...unhandled.map(({ message }) => `outside of any test: ${message}`),
    ];
    writeFileSync(strayErrorsFile(this.#reportFile), JSON.stringify(errors));
  }
}
