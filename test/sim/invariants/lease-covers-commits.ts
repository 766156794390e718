import { Violation, type Invariant, type NodeFacts } from "./observer.ts";

/** A follower's lease covers every entry that any node has committed. Checking it also makes every follower request a lease. */
export class LeaseCoversCommits implements Invariant {
  #commitIndex = 0;

  step(node: NodeFacts): void {
    this.#commitIndex = Math.max(this.#commitIndex, node.commitIndex);
    const readIndex = node.followerLease?.readIndex() ?? Infinity;
    if (readIndex >= this.#commitIndex) return;
    throw new Violation(
      "lease covers commits",
      `${node.name} would read at ${readIndex}, but ${this.#commitIndex} is committed`,
    );
  }
}
