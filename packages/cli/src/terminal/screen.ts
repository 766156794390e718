/** Access to the terminal behind an output stream, for content that is redrawn. */
import type { Screen } from "../world.ts";

/** The part of `process.stdout` and `process.stderr` that is used. */
interface OutputStream {
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
  write(text: string): unknown;
}

/** The size to assume if the terminal reports none. */
const COLUMNS_DEFAULT = 80;
const ROWS_DEFAULT = 24;

/** Erases the cursor's line. */
export const CLEAR_LINE = "\r\u001b[K";

export interface LineScreen extends Screen {
  /** Erases an unfinished line, so that other output can replace it. */
  clearLine(): void;
}

/** Returns null for a file, a pipe or a dumb terminal. */
export function screenOf(
  stream: OutputStream,
  environment: Readonly<Record<string, string | undefined>>,
): LineScreen | null {
  if (stream.isTTY !== true || environment["TERM"] === "dumb") return null;
  let isLineOpen = false;
  const write = (text: string): void => {
    isLineOpen = text !== CLEAR_LINE;
    stream.write(text);
  };
  return {
    get columns() {
      return (stream.columns ?? 0) || COLUMNS_DEFAULT;
    },
    get rows() {
      return (stream.rows ?? 0) || ROWS_DEFAULT;
    },
    write,
    clearLine: () => {
      if (isLineOpen) write(CLEAR_LINE);
    },
  };
}
