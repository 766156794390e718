/** Formats key names, which are arbitrary bytes, so that they are safe to print and can be pasted into `redis-cli`. */
import { escapeBytes } from "@ferrite/acl";

/** Longer names are truncated. */
const CHARACTERS_MAX = 80;
const UTF8_BYTES_MAX = 4;

/** Quotes a key as `redis-cli` expects. Printable UTF-8 is kept, and control characters become \xNN. */
export function keyText(key: Uint8Array): string {
  const head = key.subarray(0, UTF8_BYTES_MAX * CHARACTERS_MAX);
  const text = utf8Text(head);
  const characters =
    text === null ? Array.from(head, (byte) => String.fromCharCode(byte)) : Array.from(text);
  const shown = characters.slice(0, CHARACTERS_MAX).map((each) => escaped(each, text !== null));
  const isCut = characters.length > CHARACTERS_MAX || head.length < key.length;
  return `"${shown.join("")}"${isCut ? "..." : ""}`;
}

/** Returns null if the bytes are not UTF-8. The last character may be truncated. */
function utf8Text(bytes: Uint8Array): string | null {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes, {
      stream: bytes.length >= UTF8_BYTES_MAX * CHARACTERS_MAX,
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
