/** Refuses commands that not all members of the cluster know yet. */
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { FEATURE_LEVEL_MAX } from "../../../engine/feature-level.ts";

export class LevelGate {
  readonly #level: () => number;
  /** A level never falls: from then on there is nothing to ask. */
  #isOpen = false;

  /** `level`: that the cluster has reached, as far as this node has applied. */
  constructor(level: () => number) {
    this.#level = level;
  }

  /** The error of who asks for it, or null. */
  refusal(command: RunnableCommand): string | null {
    if (this.#isOpen) return null;
    const level = this.#level();
    this.#isOpen = level >= FEATURE_LEVEL_MAX;
    const needed = command.needsLevel;
    if (level >= needed) return null;
    return (
      `REFUSED ${command.name.toUpperCase()} has to wait until all members run a version that knows it: the cluster is at ` +
      `feature level ${level}, it needs ${needed}. Upgrade the members that FERRITE.MEMBER LIST shows with a lower one, and start those that are down`
    );
  }
}
