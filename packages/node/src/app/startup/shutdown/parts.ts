/** The started components, which are closed in reverse order. One that fails or hangs does not keep the others open. */
import type { Logger } from "pino";

/** A component that has not closed after this time is abandoned. */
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

  /** Returns the names of the components that timed out. */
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

/** Returns false on a timeout. */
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
