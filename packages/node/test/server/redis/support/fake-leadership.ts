/** A fake leadership control whose outcomes a test sets. */
import type { LeadershipOutcome } from "../../../../src/cluster/replica/members/transfer-requests.ts";
import type { LeadershipOperation } from "../../../../src/cluster/replica/transport.ts";

interface AskedLeadership {
  readonly operation: LeadershipOperation;
  readonly until: "accepted" | "moved";
  readonly timeoutMs: number;
}

export class FakeLeadership {
  /** The outcome that is returned at once. If it is null, the callback is queued in `waiting`. */
  outcome: LeadershipOutcome | null = "accepted";
  asked: AskedLeadership[] = [];
  waiting: ((outcome: LeadershipOutcome) => void)[] = [];
  handingOver = false;

  ask(
    operation: LeadershipOperation,
    options: { readonly until: "accepted" | "moved"; readonly timeoutMs: number },
    done: (outcome: LeadershipOutcome) => void,
  ): void {
    this.asked.push({ operation, ...options });
    if (this.outcome === null) this.waiting.push(done);
    else done(this.outcome);
  }

  isHandingOver(): boolean {
    return this.handingOver;
  }
}
