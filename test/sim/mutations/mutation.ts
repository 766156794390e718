/** Types that describe a planted defect and the runs that should catch it. */

/** One replacement in a source file. `find` must occur exactly once. */
export interface Patch {
  /** Path from the repository root. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/** A range of seeds for one kind of run. */
export interface Hunt {
  /**
   * "faults" (ordinary random runs), "answers" (random runs that all use the semantic cache), "bootstraps", "promotions", "moves" or
   * "revocations" (several shards), "segment-steps" (tiering/step-crashes.ts), or the name of a scripted scenario.
   */
  readonly in: string;
  readonly seedsMax: number;
  /** Defaults to 1. Set it for a rare defect, to start at a seed that is known to catch it. */
  readonly firstSeed?: number;
}

export interface Mutation {
  /** Usually an id from test/ids.md, with a suffix if that bug has several variants. */
  readonly id: string;
  /** The R ids from test/ids.md that this mutation reproduces. */
  readonly bugs: readonly string[];
  /** A short description of the defect. */
  readonly title: string;
  /** The original bug report, or the rule that the defect breaks. */
  readonly source: string;
  readonly patches: readonly Patch[];
  /** The runs that should catch the defect, in the order in which they are tried. */
  readonly hunts: readonly Hunt[];
}

/** Ordinary random runs. */
export function inFaults(seedsMax: number): Hunt {
  return { in: "faults", seedsMax };
}

/** Random runs that all have semantic cache clients. */
export function inAnswers(seedsMax: number, firstSeed = 1): Hunt {
  return { in: "answers", seedsMax, firstSeed };
}

/** Runs of a scripted scenario. The script fixes the schedule, and the seed decides timings and data. */
export function inScenario(name: string, seedsMax = 20): Hunt {
  return { in: name, seedsMax };
}
