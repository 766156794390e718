/**
 * The first line of a script or library that says what it is:
 *
 *   #!lua flags=no-writes,allow-oom        of a script, which may have none
 *   #!lua name=shop                        of a library, which has to have one
 *
 * Words are separated and quoted as in requests that people type. Texts are byte strings; errors are in Redis' words, without a code.
 */
import { asCString } from "../../commands/registry/refusal.ts";
import { scriptFlag } from "../../commands/scripting/script-flags.ts";
import { Argv } from "../../resp/argv.ts";
import { splitInline } from "../../resp/inline.ts";

export type Described<Facts> = Facts & {
  /** From its end on, so that lines keep their numbers. */
  readonly code: string;
};

const argv: Argv = new Argv();

/** Flags are null when there is no such line. */
export function readScript(text: string): Described<{ readonly flags: number | null }> | string {
  if (!text.startsWith("#!")) return { flags: null, code: text };
  const end = endOfLine(text);
  if (end < 0) return "Invalid script shebang";
  const words = wordsOf(text.slice(0, end));
  if (words.length === 0) return "Invalid engine in script shebang";
  const [engine, ...options] = words;
  if (engine !== "#!lua") return `Unexpected engine in script shebang: ${engine}`;
  let flags = 0;
  for (const option of options) {
    if (!option.startsWith("flags=")) return `Unknown lua shebang option: ${option}`;
    const names = option.slice("flags=".length);
    for (const name of names === "" ? [] : names.split(",")) {
      const flag = scriptFlag(name);
      if (flag === 0) return `Unexpected flag in script shebang: ${name}`;
      flags |= flag;
    }
  }
  return { flags, code: text.slice(end) };
}

export function readLibrary(
  text: string,
): Described<{ readonly name: string; readonly engine: string }> | string {
  if (!text.startsWith("#!")) return "Missing library metadata";
  const end = endOfLine(text);
  const words = end < 0 ? [] : wordsOf(text.slice(0, end));
  if (words.length === 0) return "Invalid library metadata";
  const [engine, ...options] = words;
  let name: string | null = null;
  for (const option of options) {
    if (!/^name=/i.test(option)) return `Invalid metadata value given: ${option}`;
    if (name !== null) {
      return "Invalid metadata value, name argument was given multiple times";
    }
    name = option.slice("name=".length);
  }
  if (name === null) return "Library name was not given";
  return { name, engine: engine.slice(2), code: text.slice(end) };
}

/** Redis looks for it as in a C string, which ends at a zero byte. */
function endOfLine(text: string): number {
  return asCString(text).indexOf("\n");
}

/** None when a quote is not closed. */
function wordsOf(line: string): string[] {
  const bytes = Buffer.from(line, "latin1");
  if (!splitInline(bytes, 0, bytes.length, argv)) return [];
  return Array.from({ length: argv.count }, (_, index) => argv.latin1(index));
}
