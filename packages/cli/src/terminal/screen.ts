/** Access to the terminal behind an output stream: its colors, and content that is redrawn. */
import type { Screen, Style } from "../world.ts";
import { styleText } from "node:util";

const plain = (text: string): string => text;

export const PLAIN_STYLE: Style = {
  bold: plain,
  dim: plain,
  good: plain,
  bad: plain,
  changed: plain,
  columns: Infinity,
};

/** `chooseStyle` has decided on color already, so `styleText` need not check the stream. */
function painter(format: Parameters<typeof styleText>[0]): (text: string) => string {
  return (text) => styleText(format, text, { validateStream: false });
}

const COLOUR_STYLE: Omit<Style, "columns"> = {
  bold: painter("bold"),
  dim: painter("dim"),
  good: painter("green"),
  bad: painter("red"),
  changed: painter("inverse"),
};

/** Uses color only on a terminal that is not dumb, and only if NO_COLOR is empty (no-color.org). */
export function chooseStyle(
  environment: Readonly<Record<string, string | undefined>>,
  isTerminal: boolean,
  columns = 0,
): Style {
  const unwanted = (environment["NO_COLOR"] ?? "") !== "" || environment["TERM"] === "dumb";
  if (!isTerminal) return PLAIN_STYLE;
  // Some terminals report no width.
  return { ...(unwanted ? PLAIN_STYLE : COLOUR_STYLE), columns: columns > 0 ? columns : Infinity };
}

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
