/** Shortens a node's log lines for a terminal that several nodes share. */
import { open } from "node:fs/promises";

interface LogLine {
  readonly level?: unknown;
  readonly msg?: unknown;
  readonly err?: { readonly message?: unknown };
}

/** How much of the end of a log is read to find its last lines. */
const TAIL_BYTES = 16 * 1024;
const LINE_CHARACTERS_MAX = 300;

/** Fields that every line has, or that are shown in another way. */
const PLAIN_FIELDS: ReadonlySet<string> = new Set(["level", "time", "node", "msg", "err"]);

/**
 * Formats a line like `warn the disk is slow (path=log)`. Other lines, such as a crash report of the runtime, are not
 * reformatted.
 */
export function shortLogLine(line: string): string {
  const text = parsedText(line) ?? line.trimEnd();
  // Control characters from a log must not reach the terminal.
  // oxlint-disable-next-line no-control-regex -- control characters are what is looked for
  const printable = text.replaceAll(/[\u0000-\u001f\u007f-\u009f]+/g, " ");
  return printable.length > LINE_CHARACTERS_MAX
    ? `${printable.slice(0, LINE_CHARACTERS_MAX)}...`
    : printable;
}

function parsedText(line: string): string | null {
  let parsed: LogLine | null;
  try {
    parsed = JSON.parse(line) as LogLine | null;
  } catch {
    // Not JSON, so the caller shows the line unchanged.
    return null;
  }
  if (typeof parsed?.msg !== "string") return null;
  const detail = typeof parsed.err?.message === "string" ? `: ${parsed.err.message}` : "";
  return `${String(parsed.level)} ${parsed.msg}${detail}${shownFields(parsed)}`;
}

/** The remaining string and number fields, such as the peer or the file. */
function shownFields(line: LogLine): string {
  const fields = Object.entries(line)
    .filter(([name, value]) => !PLAIN_FIELDS.has(name) && /^(string|number)$/.test(typeof value))
    .map(([name, value]) => `${name}=${String(value)}`);
  return fields.length === 0 ? "" : ` (${fields.join(" ")})`;
}

/** The last lines of a log file, shortened, or a note if the file cannot be opened. */
export async function lastLogLines(path: string, count: number): Promise<string[]> {
  const opened = await open(path, "r").catch((error: Error) => error);
  if (opened instanceof Error) return [`(${path} cannot be read: ${opened.message})`];
  await using file = opened;
  const { size } = await file.stat();
  const length = Math.min(size, TAIL_BYTES);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, size - length);
  const lines = buffer.toString("utf8", 0, bytesRead).split("\n");
  return lines
    .filter((line) => line.trim() !== "")
    .slice(-count)
    .map(shortLogLine);
}
