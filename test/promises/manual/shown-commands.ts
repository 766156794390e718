/** Extracts the shell commands of a manual page, in order. */
import { spawnSync } from "node:child_process";

export interface ShownCommand {
  /** Line number in the page, from 1. */
  readonly line: number;
  /** The command without its trailing comment. It may span several lines. */
  readonly text: string;
  /** The trailing comment, or "". */
  readonly comment: string;
}

const SHELL_BLOCK = /^( *)```(?:sh|bash|shell|console)\n([\s\S]*?)^ *```$/gm;

export function shownCommands(page: string): ShownCommand[] {
  return [...page.matchAll(SHELL_BLOCK)].flatMap(({ index, 1: indent = "", 2: block = "" }) => {
    const firstLine = page.slice(0, index).split("\n").length + 1;
    const lines = block.split("\n").map((line) => line.slice(indent.length));
    return commandsOf(lines, firstLine);
  });
}

function commandsOf(lines: readonly string[], firstLine: number): ShownCommand[] {
  const commands: ShownCommand[] = [];
  let open: string[] = [];
  for (const [at, line] of lines.entries()) {
    if (open.length === 0 && /^\s*(#.*)?$/.test(line)) continue;
    open.push(line);
    if (at + 1 < lines.length && !isComplete(open.join("\n"))) continue;
    // Only the last line's comment belongs to the command. Earlier comments are left to the shell.
    const { text, comment } = splitComment(line);
    const above = open.slice(0, -1);
    commands.push({
      line: firstLine + at - above.length,
      text: [...above, text].join("\n"),
      comment,
    });
    open = [];
  }
  return commands;
}

/** Asks bash whether a quote, loop or here-document is still open. */
function isComplete(text: string): boolean {
  if (/(^|[^\\])\\$/.test(text)) return false;
  const { status, stderr } = spawnSync("bash", ["-n"], { input: text, encoding: "utf8" });
  return status === 0 && stderr === "";
}

/** Splits a line at the first unquoted ` #`. */
function splitComment(line: string): { readonly text: string; readonly comment: string } {
  let quote = "";
  for (let at = 0; at < line.length; at++) {
    const character = line[at];
    if (quote !== "") quote = character === quote ? "" : quote;
    else if (character === "'" || character === '"') quote = character;
    else if (character === "#" && /\s/.test(line[at - 1] ?? " ")) {
      return { text: line.slice(0, at).trimEnd(), comment: line.slice(at + 1).trim() };
    }
  }
  return { text: line, comment: "" };
}
