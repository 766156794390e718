/** A fake state comparison whose result a test sets. */
import type { StateVerdict } from "../../../../src/cluster/replica/checks/state-verdict.ts";

export class FakeStateChecks {
  verdict: StateVerdict | null = null;
  /** The immediate result of a check. */
  outcome: StateVerdict | string = "CLUSTERDOWN no leader";

  check(done: (verdict: StateVerdict | string) => void): void {
    if (typeof this.outcome !== "string") this.verdict = this.outcome;
    done(this.outcome);
  }
}
