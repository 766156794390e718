/** Terminal colors, and the decision whether to use them. */
import type { Style } from "../world.ts";

const plain = (text: string): string => text;

export const PLAIN_STYLE: Style = {
  bold: plain,
  dim: plain,
  good: plain,
  bad: plain,
  changed: plain,
  columns: Infinity,
};

const COLOUR_STYLE: Omit<Style, "columns"> = {
  bold: (text) => `\u001b[1m${text}\u001b[22m`,
  dim: (text) => `\u001b[2m${text}\u001b[22m`,
  good: (text) => `\u001b[32m${text}\u001b[39m`,
  bad: (text) => `\u001b[31m${text}\u001b[39m`,
  changed: (text) => `\u001b[7m${text}\u001b[27m`,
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
