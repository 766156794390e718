/** A member's part in settling an ACL change: it notifies the leader once it has applied the requested index. */
import type { Index, NodeId } from "@ferrite/raft";

export class AppliedReports {
  /** The newest requested index, by requesting node. */
  readonly #wanted: Map<NodeId, Index> = new Map();
  readonly #answer: (to: NodeId, appliedIndex: Index) => void;

  constructor(answer: (to: NodeId, appliedIndex: Index) => void) {
    this.#answer = answer;
  }

  asked(from: NodeId, index: Index): void {
    this.#wanted.set(from, index);
  }

  check(appliedIndex: Index): void {
    for (const [from, index] of this.#wanted) {
      if (index > appliedIndex) continue;
      this.#wanted.delete(from);
      this.#answer(from, appliedIndex);
    }
  }
}
