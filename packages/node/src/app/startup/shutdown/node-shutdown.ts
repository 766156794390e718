/**
 * Shuts a node down once, on request or after an error. The steps are:
 *
 *   not ready -> shutdown-delay-ms -> transfer leadership -> finish and close clients -> close disk and links
 *
 * After an error, the delay is skipped.
 */
import type { Logger } from "pino";
import type { Draining } from "./draining.ts";
import { UnclosedError } from "../errors.ts";
import type { ShutdownView } from "../../../server/commands/server-view.ts";

/** A component that has not closed after this time is abandoned. */
export const PART_CLOSE_TIMEOUT_MS = 5_000;

type Close = () => void | Promise<void>;

/** The started components, which are closed in reverse order. One that fails or hangs does not keep the others open. */
export class Parts {
  readonly #parts: { name: string; close: Close; timeoutMs: number }[] = [];

  add(name: string, close: Close, timeoutMs: number = PART_CLOSE_TIMEOUT_MS): void {
    this.#parts.push({ name, close, timeoutMs });
  }

  /** Returns the names of the components that timed out. */
  async close(logger: Logger): Promise<readonly string[]> {
    const late: string[] = [];
    for (let part = this.#parts.pop(); part !== undefined; part = this.#parts.pop()) {
      const { name, close, timeoutMs } = part;
      const failed = (err: unknown): void =>
        logger.error({ err, part: name }, "a component did not close cleanly");
      if (await endsWithin(Promise.try(close).catch(failed), timeoutMs)) continue;
      logger.error({ part: name, timeoutMs }, "a component did not close in time");
      late.push(name);
    }
    return late;
  }
}

async function endsWithin(work: Promise<void>, timeoutMs: number): Promise<boolean> {
  const late = Promise.withResolvers<boolean>();
  const timer = setTimeout(late.resolve, timeoutMs, false);
  return await Promise.race([work.then(() => true), late.promise]).finally(() =>
    clearTimeout(timer),
  );
}

/**
 * After a failure, the node counts as stopped after this time even if a component hangs, because its disk may be the
 * cause.
 */
const FAILED_CLOSE_TIMEOUT_MS = 25_000;

export interface NodeShutdownOptions {
  readonly parts: Parts;
  readonly draining: Draining;
  readonly logger: Logger;
  /** How long the node keeps serving after a request to stop. */
  readonly delayMs: number;
}

export class NodeShutdown {
  readonly #parts: NodeShutdownOptions;
  readonly #ended = Promise.withResolvers<Error | null>();
  /** Resolving this cuts the delay short. */
  readonly #hurried = Promise.withResolvers<void>();
  /** Resolves when the node has stopped: with the error that caused the shutdown or occurred during it, or with null. */
  readonly ended: Promise<Error | null> = this.#ended.promise;
  #closing: Promise<void> | null = null;
  /** The error that caused the shutdown, or null if there was none. */
  cause: Error | null = null;

  constructor(parts: NodeShutdownOptions) {
    this.#parts = parts;
  }

  /** Resolves when everything is closed. Safe to call twice; a call with 0 skips the rest of the delay. */
  stop(delayMs: number = this.#parts.delayMs): Promise<void> {
    this.#parts.draining.begin();
    if (delayMs === 0) this.#hurried.resolve();
    this.#closing ??= this.#close(delayMs);
    return this.#closing;
  }

  /** Shuts down without delay, and reports `cause` as the reason. */
  stopFor(cause: Error): void {
    if (this.#closing === null) this.cause = cause;
    void this.stop(0);
  }

  /** Shuts down without delay after a fatal error. */
  fail(error: Error): void {
    this.#parts.logger.error({ err: error }, "the node is shutting down");
    this.cause ??= error;
    void this.stop(0);
    setTimeout(() => this.#ended.resolve(error), FAILED_CLOSE_TIMEOUT_MS).unref();
  }

  async #close(delayMs: number): Promise<void> {
    if (delayMs > 0) {
      const text = "the node reports not ready and keeps serving until the shutdown delay ends";
      this.#parts.logger.info({ delayMs }, text);
      await endsWithin(this.#hurried.promise, delayMs);
    }
    const unclosed = await this.#parts.parts.close(this.#parts.logger);
    this.#ended.resolve(this.cause ?? (unclosed.length > 0 ? new UnclosedError(unclosed) : null));
  }
}

type ShutdownCommandOptions = Pick<NodeShutdownOptions, "draining" | "delayMs"> & {
  readonly ending: NodeShutdown;
};

interface Delay {
  readonly timer: NodeJS.Timeout;
  readonly wasDrained: boolean;
  readonly cancelled: (() => void)[];
}

/**
 * The SHUTDOWN command. During `shutdown-delay-ms` the node is drained but keeps serving, and SHUTDOWN ABORT restores
 * its previous state. After the delay, the shutdown cannot be cancelled.
 */
export class ShutdownCommand implements ShutdownView {
  readonly #parts: ShutdownCommandOptions;
  #delay: Delay | null = null;

  constructor(parts: ShutdownCommandOptions) {
    this.#parts = parts;
  }

  begin({ isNow }: { readonly isNow: boolean }, cancelled: () => void): void {
    const { delayMs, draining } = this.#parts;
    if (isNow || delayMs === 0) return this.#end();
    if (this.#delay === null) {
      const wasDrained = draining.isDrained;
      // The node is already shutting down, so the client just waits for that.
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

  /** `stop` never rejects. Components that fail to close are reported through `ended`. */
  #end(): void {
    clearTimeout(this.#delay?.timer);
    this.#delay = null;
    void this.#parts.ending.stop(0);
  }
}
