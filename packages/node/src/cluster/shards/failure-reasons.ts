/** Chooses what to report when several nodes of a shard fail for different reasons. A reply says more than a failed connection. */
import { UNREACHABLE } from "./shard-links.ts";

/** Errors that another member of the shard may not have. */
export const UNAVAILABLE: RegExp = /^(?:CLUSTERDOWN|LOADING) /;

const Weight = { Unreachable: 0, Unavailable: 1, Refusal: 2 } as const;

export function weightOf(errorText: string): number {
  if (errorText.startsWith(UNREACHABLE)) return Weight.Unreachable;
  return UNAVAILABLE.test(errorText) ? Weight.Unavailable : Weight.Refusal;
}

export class FailureReasons {
  /** The latest error of each node, by its position in the list of nodes that are asked. */
  #errors: (string | undefined)[] = [];

  /** Notes the error of one of `count` nodes, and returns the most informative error of all, or this one in a tie. */
  note(position: number, count: number, errorText: string): string {
    this.#errors.length = count;
    this.#errors[position] = errorText;
    return this.#errors.reduce<string>(
      (best, other) => (other !== undefined && weightOf(other) > weightOf(best) ? other : best),
      errorText,
    );
  }

  clear(): void {
    this.#errors = [];
  }
}

export function outdatedShard(id: number): string {
  return (
    `ERR shard ${id} runs a release before 0.4.0 or has not reached its feature level; upgrade the cluster to 0.4.0 ` +
    "first, or stop all nodes and start the new version on each"
  );
}
