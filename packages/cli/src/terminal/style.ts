/** Terminal colors, and the decision whether to use them. */
import { styleText } from "node:util";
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
