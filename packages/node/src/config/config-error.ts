/** The error for an invalid configuration. */
export interface ConfigProblem {
  /** Null if the problem concerns no particular setting. */
  readonly setting: string | null;
  /** Where the value came from: `--port`, `FERRITE_PORT`, `ferrite.conf:12`, `default`. */
  readonly source: string;
  readonly text: string;
}

/** Lists all problems, so that one attempt shows everything that must be fixed. */
export class ConfigError extends Error {
  readonly code = "FERRITE_CONFIG_INVALID";
  readonly problems: readonly ConfigProblem[];

  constructor(problems: readonly ConfigProblem[]) {
    super(problems.map((problem) => `${problem.source}: ${problem.text}`).join("\n"));
    this.name = "ConfigError";
    this.problems = problems;
  }
}
