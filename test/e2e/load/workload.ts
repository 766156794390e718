/** A continuous write workload that can verify the cluster's data afterwards. */
import type { RespClient } from "../harness/resp-client.ts";
import type { Outcome } from "./outcome.ts";

export interface Workload {
  /** Writes once (or one pipeline) and waits for the outcome of each write. */
  step(client: RespClient): Promise<readonly Outcome[]>;
  /** Checks the cluster's current data and returns one message per violation. */
  violations(client: RespClient): Promise<string[]>;
  /** Number of writes so far with this outcome. */
  count(outcome: Outcome): number;
}

export class OutcomeCounts {
  readonly #counts: Record<Outcome, number> = { acknowledged: 0, refused: 0, unknown: 0 };

  add(outcome: Outcome): Outcome {
    this.#counts[outcome]++;
    return outcome;
  }

  of(outcome: Outcome): number {
    return this.#counts[outcome];
  }
}
