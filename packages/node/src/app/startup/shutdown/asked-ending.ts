/**
 * SHUTDOWN. Within `shutdown-delay-ms` the node is as one that is drained: not ready, not leading if another can, and serving;
 * SHUTDOWN ABORT then takes everything back. After that it ends, and there is no way back.
 */
import type { EndingView } from "../../../engine/commands/views/ending-view.ts";
import type { Draining } from "./draining.ts";
import type { NodeEnding } from "./ending.ts";

export interface AskedEndingParts {
  readonly ending: Pick<NodeEnding, "stop">;
  readonly draining: Pick<Draining, "drain" | "isDrained">;
  readonly delayMs: number;
}

interface Delay {
  readonly timer: NodeJS.Timeout;
  readonly wasDrained: boolean;
  readonly cancelled: (() => void)[];
}

export class AskedEnding implements EndingView {
  readonly #parts: AskedEndingParts;
  #delay: Delay | null = null;

  constructor(parts: AskedEndingParts) {
    this.#parts = parts;
  }

  begin({ isNow }: { readonly isNow: boolean }, cancelled: () => void): void {
    const { delayMs, draining } = this.#parts;
    if (isNow || delayMs === 0) return this.#end();
    if (this.#delay === null) {
      const wasDrained = draining.isDrained;
      // False when the node is being stopped already: it waits for that.
      if (!draining.drain(true)) return;
      const timer = setTimeout(() => this.#end(), delayMs);
      this.#delay = { timer, wasDrained, cancelled: [] };
    }
    this.#delay.cancelled.push(cancelled);
  }

  cancel(): boolean {
    const delay = this.#delay;
    if (delay === null || !this.#parts.draining.drain(delay.wasDrained)) return false;
    clearTimeout(delay.timer);
    this.#delay = null;
    for (const cancelled of delay.cancelled) cancelled();
    return true;
  }

  /** Never rejected: what does not close is told by the node's end. */
  #end(): void {
    clearTimeout(this.#delay?.timer);
    this.#delay = null;
    void this.#parts.ending.stop(0);
  }
}
