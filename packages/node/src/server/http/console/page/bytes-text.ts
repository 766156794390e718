/** Converts between byte strings, which have one character for each byte, and text that is safe to show and to edit. */

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
const encoder = new TextEncoder();
/** One character in valid UTF-8 beyond ASCII, or else one such byte. */
const SEQUENCE =
  /[\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]|\xed[\x80-\x9f])[\x80-\xbf]|(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{2}|[\x80-\xff]/g;
/** Control, invisible and bidirectional characters, except line feeds and tabs. */
const HIDDEN = /(?![\n\t])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/gu;
/** Values with many levels are not indented further, so that formatting cannot multiply their size. */
const INDENT_LEVELS_MAX = 32;

function decoded(bytes: string): string {
  return decoder.decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)));
}

export function bytesOf(text: string): string {
  return Array.from(encoder.encode(text), (byte) => String.fromCharCode(byte)).join("");
}

function hex(bytes: string): string {
  return Array.from(bytes, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`).join(
    "",
  );
}

/** Writes invalid bytes and hidden characters as `\xHH`, and doubles backslashes. `unescaped` is the inverse. */
function escaped(bytes: string): string {
  return bytes
    .replaceAll("\\", "\\\\")
    .replaceAll(SEQUENCE, (sequence) => (sequence.length === 1 ? hex(sequence) : decoded(sequence)))
    .replaceAll(HIDDEN, (character) => hex(bytesOf(character)));
}

/** A glob pattern keeps its doubled backslashes. */
export function unescaped(text: string, isPattern = false): string {
  return bytesOf(text).replaceAll(/\\\\|\\x[\da-f]{2}/gi, (escape) => {
    if (escape.length === 2) return isPattern ? escape : "\\";
    const byte = String.fromCharCode(Number.parseInt(escape.slice(2), 16));
    return isPattern ? literalPattern(byte) : byte;
  });
}

export function literalPattern(bytes: string): string {
  return bytes.replaceAll(/[\\*?[\]]/g, "\\$&");
}

/** A key or field on one line. Names are always escaped, so that no name can imitate the escapes of another. */
export function nameText(bytes: string): string {
  return bytes === "" ? '""' : escaped(bytes).replaceAll(/[\n\t]/g, hex);
}

/** A value as it is if it is plain text, and escaped otherwise. */
export function valueText(bytes: string): { text: string; isEscaped: boolean } {
  const text = escaped(bytes);
  const plain = decoded(bytes);
  return text === plain.replaceAll("\\", "\\\\")
    ? { text: plain, isEscaped: false }
    : { text, isEscaped: true };
}

/** Indents JSON, which may be truncated, without parsing its numbers. Hidden characters become JSON's own escapes. */
export function jsonText(bytes: string): string {
  const text = decoded(bytes);
  let out = "";
  let depth = 0;
  let isInString = false;
  const line = () => `\n${"  ".repeat(Math.min(Math.max(depth, 0), INDENT_LEVELS_MAX))}`;
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === '"') isInString = !isInString;
    if (isInString) out += character === "\\" ? character + (text[++at] ?? "") : character;
    else if ("{[".includes(character)) {
      if ("}]".includes(text[at + 1] ?? " ")) out += character + text[++at];
      else {
        depth++;
        out += character + line();
      }
    } else if ("}]".includes(character)) {
      depth--;
      out += line() + character;
    } else if (character === ",") out += `,${line()}`;
    else if (character === ":") out += ": ";
    else if (!" \t\r\n".includes(character)) out += character;
  }
  return out.replaceAll(HIDDEN, (hidden) =>
    hidden
      .split("")
      .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`)
      .join(""),
  );
}

/** Whether a string holds a JSON object or array in valid UTF-8. */
export function isJson(bytes: string): boolean {
  const text = decoded(bytes);
  if (!/^[[{]/.test(text) || bytesOf(text) !== bytes) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
