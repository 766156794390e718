/**
 * Parses the shebang line of a script or library:
 *
 *   #!lua flags=no-writes,allow-oom        optional in a script
 *   #!lua name=shop                        required in a library
 *
 * Words are split and quoted as in inline commands. Texts are byte strings. Errors use Redis's wording, without an error code.
 */
import { asCString } from "../../commands/registry/refusal.ts";
import { scriptFlag } from "../../commands/scripting/script-flags.ts";
import { Argv } from "../../resp/argv.ts";
import { splitInline } from "../../resp/inline.ts";

export type Described<Facts> = Facts & {
  /** Starts at the newline after the shebang, which preserves line numbers. */
  readonly code: string;
};

/** In UTF-8 or UTF-16. */
const BYTE_ORDER_MARK = /^(?:\xef\xbb\xbf|\xff\xfe|\xfe\xff)/;

const argv: Argv = new Argv();

/** `flags` is null if the script has no shebang. */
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
  // Scripts cannot load libraries, so this text reaches only the client and needs no feature level.
  if (BYTE_ORDER_MARK.test(text)) {
    return "Missing library metadata: the code starts with a byte order mark; send it as UTF-8 without one";
  }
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

/** Redis searches a C string, so the search stops at a zero byte. */
function endOfLine(text: string): number {
  return asCString(text).indexOf("\n");
}

/** Returns no words if a quote is unbalanced. */
function wordsOf(line: string): string[] {
  const bytes = Buffer.from(line, "latin1");
  if (!splitInline(bytes, 0, bytes.length, argv)) return [];
  return Array.from({ length: argv.count }, (_, index) => argv.latin1(index));
}
