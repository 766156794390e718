/**
 * How a node ends, once: asked for, or because of an error.
 *
 *   asked: not ready -> shutdown-delay-ms -> another node leads -> clients are answered and sent away -> disk, links
 *   error: not ready ---------------------^
 */
import type { Logger } from "pino";
import type { Draining } from "./draining.ts";
import { UnclosedError } from "../errors.ts";
import type { Parts } from "./parts.ts";
import type { EndingView } from "../../../engine/commands/views/ending-view.ts";

/** A node that failed has ended by then, whatever does not close: its disk may be what has failed. */
const FAILED_CLOSE_TIMEOUT_MS = 25_000;

export interface EndingParts {
  readonly parts: Parts;
  readonly draining: Draining;
  readonly logger: Logger;
  /** How long a node that is asked to stop serves on. */
  readonly delayMs: number;
}

export class NodeEnding {
  readonly #parts: EndingParts;
  readonly #ended = Promise.withResolvers<Error | null>();
  /** It serves on no longer. */
  readonly #hurried = Promise.withResolvers<void>();
  #closing: Promise<void> | null = null;
  #cause: Error | null = null;

  constructor(parts: EndingParts) {
    this.#parts = parts;
  }

  /** Resolves when the node has ended: with the error that ended it or that it ended with, or with null. */
  get ended(): Promise<Error | null> {
    return this.#ended.promise;
  }

  /** Why it ends; null: it was asked to, or does not end. */
  get cause(): Error | null {
    return this.#cause;
  }

  /** Resolves when everything is closed. Safe to call twice, also to leave out what is left of the delay. */
  stop(delayMs: number = this.#parts.delayMs): Promise<void> {
    this.#parts.draining.begin();
    if (delayMs === 0) this.#hurried.resolve();
    this.#closing ??= this.#close(delayMs);
    return this.#closing;
  }

  /** The node can not go on. */
  fail(error: Error): void {
    this.#parts.logger.error({ err: error }, "the node is shutting down");
    this.#cause ??= error;
    this.#hurried.resolve();
    this.#parts.draining.begin();
    this.#closing ??= this.#close(0);
    setTimeout(() => this.#ended.resolve(error), FAILED_CLOSE_TIMEOUT_MS).unref();
  }

  async #close(delayMs: number): Promise<void> {
    if (delayMs > 0) await this.#serveOn(delayMs);
    const unclosed = await this.#parts.parts.close(this.#parts.logger);
    this.#ended.resolve(this.#cause ?? (unclosed.length > 0 ? new UnclosedError(unclosed) : null));
  }

  async #serveOn(delayMs: number): Promise<void> {
    this.#parts.logger.info(
      { delayMs },
      "the node reports not ready and keeps serving until the shutdown delay ends",
    );
    let timer: NodeJS.Timeout | undefined;
    const over = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, delayMs);
    });
    await Promise.race([over, this.#hurried.promise]);
    clearTimeout(timer);
  }
}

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

/**
 * SHUTDOWN. Within `shutdown-delay-ms` the node is as one that is drained: not ready, not leading if another can, and serving;
 * SHUTDOWN ABORT then takes everything back. After that it ends, and there is no way back.
 */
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
