import { Violation, type Invariant, type NodeFacts } from "./observer.ts";

/** R21: a node never serves reads from an older state than it has served before, even across restarts. */
export class MonotonicReads implements Invariant {
  readonly #shown: Map<string, number> = new Map();

  step(node: NodeFacts): void {
    if (!node.servesReads) return;
    const shown = this.#shown.get(node.name) ?? 0;
    if (node.appliedIndex < shown) {
      throw new Violation(
        "no way back",
        `${node.name} serves reads at index ${node.appliedIndex} after serving them at ${shown}`,
      );
    }
    this.#shown.set(node.name, node.appliedIndex);
  }
}
