/** The events that invariants receive at every step of a random network. */
import type { Entry, SnapshotMeta } from "../../src/index.ts";
import type { TestNode } from "../harness/test-node.ts";

/** An invariant checks one safety property, such as those in figure 3 of the paper, and throws when it is violated. */
export interface Invariant {
  appended?(node: TestNode, entries: readonly Entry[]): void;
  applied?(node: TestNode, entry: Entry): void;
  installed?(node: TestNode, meta: SnapshotMeta, state: string): void;
  /** Called after a node's step, which may have changed its role, term and commit index. */
  stepped?(node: TestNode): void;
}

export class InvariantBroken extends Error {
  constructor(property: string, detail: string) {
    super(`${property}: ${detail}`);
    this.name = "InvariantBroken";
  }
}
