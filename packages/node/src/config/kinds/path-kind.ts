/** The kind of values that name a file or a directory. */
import { accept, refuse, type ValueKind } from "./value-kinds.ts";

const IN_QUOTES = /^(["']).*\1$/s;
const CONTROL = /\p{Cc}/u;
/** `$HOME/data` and `${DATA}`: nobody replaces them here, and they would become names of directories. */
const VARIABLE = /(?:^|\/)\$(?:[A-Za-z_]\w*|\{[^}/]*\}|\([^)/]*\))(?=\/|$)/;

/** Null when empty. What it is relative to, and what `~` stands for, is said by place-paths.ts. */
export const path: ValueKind<string | null> = {
  label: "path",
  range: "",
  manyWords: false,
  isPath: true,
  parse(value) {
    if (value === "") return accept(null);
    if (value.includes("\u0000")) return refuse("argument must not contain a zero byte");
    if (CONTROL.test(value)) return refuse("argument must not contain a control character");
    if (IN_QUOTES.test(value))
      return refuse("argument must not contain its own surrounding quotes");
    const [variable] = VARIABLE.exec(value) ?? [];
    return variable === undefined
      ? accept(value)
      : refuse(`"${variable.replace("/", "")}" is not expanded: write the full path`);
  },
  print: (value) => value ?? "",
};
