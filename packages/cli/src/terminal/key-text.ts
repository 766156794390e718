/** Formats key names, which are arbitrary bytes, so that they are safe to print and can be pasted into `redis-cli`. */
import { isUtf8 } from "node:buffer";
import { escapeBytes } from "@ferrite/acl";

/** Longer names are truncated. */
const CHARACTERS_MAX = 80;
const UTF8_BYTES_MAX = 4;

/** Quotes a key as `redis-cli` expects. Printable UTF-8 is kept, and control characters become \xNN. */
export function keyText(key: Uint8Array, charactersMax: number = CHARACTERS_MAX): string {
  const head = key.subarray(0, UTF8_BYTES_MAX * charactersMax);
  const text = utf8Text(head, head.length < key.length);
  const characters =
    text === null ? Array.from(head, (byte) => String.fromCharCode(byte)) : Array.from(text);
  const shown = characters.slice(0, charactersMax).map((each) => escaped(each, text !== null));
  const isCut = characters.length > charactersMax || head.length < key.length;
  return `"${shown.join("")}"${isCut ? "..." : ""}`;
}

/** Like `keyText`, but a plain word gets no quotes. */
export function wordText(word: Uint8Array, charactersMax?: number): string {
  return keyText(word, charactersMax).replace(/^"([\w.:@*|-]+)"$/, "$1");
}

/** For JSON output: the text, or an object with Base64 if the bytes are not UTF-8. */
export function jsonBytes(bytes: Buffer): string | { readonly base64: string } {
  return isUtf8(bytes) ? bytes.toString() : { base64: bytes.toString("base64") };
}

/** Returns null if the bytes are not UTF-8. With `isCut`, the last character may be truncated. */
function utf8Text(bytes: Uint8Array, isCut: boolean): string | null {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes, {
      stream: isCut,
    });
  } catch {
    // The failure is the result.
    return null;
  }
}

function escaped(character: string, isText: boolean): string {
  if (character === '"' || character === "\\") return `\\${character}`;
  const isPlain = isText ? !/[\p{C}\p{Zl}\p{Zp}]/u.test(character) : /[ -~]/.test(character);
  if (isPlain) return character;
  return escapeBytes(isText ? Buffer.from(character).toString("latin1") : character);
}
