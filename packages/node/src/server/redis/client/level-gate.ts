/** Refuses commands that not all members of the cluster know yet, and writes until the leader has raised the level. */
import { AWAITS_RAISE } from "../../../engine/commands/error-texts.ts";
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { FEATURE_LEVEL_MAX, RELEASED_LEVEL } from "../../../engine/feature-level.ts";

export class LevelGate {
  readonly #level: () => number;
  /** Caches that the highest level was reached, because the feature level never decreases. */
  #isOpen = false;

  /** `level` returns the cluster's feature level as applied on this node. */
  constructor(level: () => number) {
    this.#level = level;
  }

  /** Returns the error for a command that is not available yet, or null. */
  refusal(command: RunnableCommand): string | null {
    if (this.#isOpen) return null;
    const level = this.#level();
    this.#isOpen = level >= FEATURE_LEVEL_MAX;
    const needed = command.needsLevel ?? 0;
    if (level < RELEASED_LEVEL && (needed > 0 || command.kind === "write"))
      return `LOADING ${AWAITS_RAISE}`;
    if (level >= needed) return null;
    return (
      `REFUSED ${command.name.toUpperCase()} has to wait until all members run a version that knows it: the cluster is at ` +
      `feature level ${level}, it needs ${needed}. Upgrade the members that FERRITE.MEMBER LIST shows with a lower one, and start those that are down`
    );
  }
}
