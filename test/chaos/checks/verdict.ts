/** The result of one checker. */
export interface Verdict {
  readonly checker: string;
  /** The number of items checked. A checker that examined nothing has proved nothing. */
  readonly examined: number;
  /** The number of items for which the search reached its bound. */
  readonly undecided: number;
  /** One sentence per violation. */
  readonly violations: readonly string[];
}

export function verdict(
  checker: string,
  examined: number,
  violations: readonly string[],
  undecided = 0,
): Verdict {
  return { checker, examined, undecided, violations };
}
