/** A fake of the check that compares the members' states. A test sets its result. */
import type { StateVerdict } from "../../../../src/cluster/replica/checks/state-verdict.ts";

export class FakeStateChecks {
  verdict: StateVerdict | null = null;
  /** The result that a check returns at once. */
  outcome: StateVerdict | string = "CLUSTERDOWN no leader";

  check(done: (verdict: StateVerdict | string) => void): void {
    if (typeof this.outcome !== "string") this.verdict = this.outcome;
    done(this.outcome);
  }
}
