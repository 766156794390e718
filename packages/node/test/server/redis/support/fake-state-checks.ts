/** A fake state comparison whose result a test sets. */
import type {
  StateChecksView,
  StateVerdict,
} from "../../../../src/engine/commands/views/state-checks-view.ts";

export class FakeStateChecks implements StateChecksView {
  verdict: StateVerdict | null = null;
  /** The immediate result of a check. */
  outcome: StateVerdict | string = "CLUSTERDOWN no leader";

  check(done: (verdict: StateVerdict | string) => void): void {
    if (typeof this.outcome !== "string") this.verdict = this.outcome;
    done(this.outcome);
  }
}
