/** The impairments of each direction of each link, from all active faults. */

/** One direction between two nodes. */
export interface LinkCondition {
  /** Nothing is delivered, and neither side gets an error. */
  readonly isCut: boolean;
  readonly delayMs: number;
  /** The most random delay that is added. Bytes stay in order. */
  readonly jitterMs: number;
  /** Infinity means unlimited. */
  readonly bytesPerMs: number;
}

export interface LinkChange extends Partial<LinkCondition> {
  readonly from: number;
  readonly to: number;
}

export const HEALTHY: LinkCondition = {
  isCut: false,
  delayMs: 0,
  jitterMs: 0,
  bytesPerMs: Infinity,
};

/** Undoes one fault's changes to links. */
export type Heal = () => Promise<void>;

/** Combines the active faults, taking the worst value of each condition. */
export class LinkConditions {
  readonly #changes: Set<readonly LinkChange[]> = new Set();

  add(changes: readonly LinkChange[]): void {
    this.#changes.add(changes);
  }

  /** `changes` must be the same array that was added. */
  remove(changes: readonly LinkChange[]): void {
    this.#changes.delete(changes);
  }

  of(from: number, to: number): LinkCondition {
    const here = [...this.#changes].flat().filter((each) => each.from === from && each.to === to);
    return here.reduce<LinkCondition>(worse, HEALTHY);
  }

  /** Whether any link of this node is cut, in either direction. */
  touchesCut(node: number): boolean {
    return [...this.#changes]
      .flat()
      .some(({ from, to, isCut }) => isCut === true && (from === node || to === node));
  }
}

function worse(so: LinkCondition, change: LinkChange): LinkCondition {
  return {
    isCut: so.isCut || change.isCut === true,
    delayMs: Math.max(so.delayMs, change.delayMs ?? 0),
    jitterMs: Math.max(so.jitterMs, change.jitterMs ?? 0),
    bytesPerMs: Math.min(so.bytesPerMs, change.bytesPerMs ?? Infinity),
  };
}
