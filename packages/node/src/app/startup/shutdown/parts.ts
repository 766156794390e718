/** What was started, to be closed in reverse. One part that fails to close, or does not come to its end, does not keep the others open. */
import type { Logger } from "pino";

/** A part that has not closed by then is left as it is. */
export const PART_CLOSE_TIMEOUT_MS = 5_000;

interface Part {
  readonly name: string;
  readonly close: () => void | Promise<void>;
  readonly timeoutMs: number;
}

export class Parts {
  readonly #parts: Part[] = [];

  add(
    name: string,
    close: () => void | Promise<void>,
    timeoutMs: number = PART_CLOSE_TIMEOUT_MS,
  ): void {
    this.#parts.push({ name, close, timeoutMs });
  }

  /** The names of those that did not close in time. */
  async close(logger: Logger): Promise<readonly string[]> {
    const late: string[] = [];
    for (let part = this.#parts.pop(); part !== undefined; part = this.#parts.pop()) {
      const { name, timeoutMs } = part;
      if (await closes(part, logger)) continue;
      logger.error({ part: name, timeoutMs }, "a component did not close in time");
      late.push(name);
    }
    return late;
  }
}

/** False when its time was up. */
async function closes({ name, close, timeoutMs }: Part, logger: Logger): Promise<boolean> {
  const work = (async () => {
    try {
      await close();
    } catch (error) {
      logger.error({ err: error, part: name }, "a component did not close cleanly");
    }
    return true;
  })();
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<boolean>((resolve) => {
    timer = setTimeout(() => resolve(false), timeoutMs);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
