/**
 * Spaces in the order of how many answers they have. They are never sorted: there can be a million spaces, and then there are few sizes.
 * Those of one size are linked with each other, as a set of a million takes long to grow.
 */
import { ReleasingMap } from "../../engine/state-machine/releasing-map.ts";
import type { AnswerSpace } from "./answer-space.ts";

export class SpacesBySize {
  /** The one that came last to each size. */
  readonly #bySize = new ReleasingMap<number, AnswerSpace>();

  /** `space` had `before` answers, and has another number now; 0 is none. */
  changed(space: AnswerSpace, before: number): void {
    if (before > 0) this.#unlink(space, before);
    if (space.count > 0) this.#link(space);
  }

  /** The largest first. */
  *[Symbol.iterator](): Generator<AnswerSpace> {
    const sizes = [...this.#bySize.keys()].sort((one, other) => other - one);
    for (const size of sizes) {
      let space = this.#bySize.get(size) ?? null;
      while (space !== null) {
        yield space;
        space = space.nextOfSize;
      }
    }
  }

  #link(space: AnswerSpace): void {
    const next = this.#bySize.get(space.count) ?? null;
    if (next !== null) next.previousOfSize = space;
    space.nextOfSize = next;
    space.previousOfSize = null;
    this.#bySize.set(space.count, space);
  }

  #unlink(space: AnswerSpace, size: number): void {
    const { nextOfSize: next, previousOfSize: previous } = space;
    if (next !== null) next.previousOfSize = previous;
    if (previous !== null) previous.nextOfSize = next;
    else if (next !== null) this.#bySize.set(size, next);
    else this.#bySize.delete(size);
  }
}
