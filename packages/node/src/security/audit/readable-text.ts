/**
 * Converts client byte strings to readable text that any JSON parser accepts. Valid UTF-8 is decoded, and other bytes become `\xHH`.
 * Lone surrogates could also preserve those bytes, but strict parsers reject them, so a client could choose a name that keeps its own
 * records out of the log collector.
 */
import { Buffer, isUtf8 } from "node:buffer";
import { escapeBytes } from "@ferrite/acl";

const PLAIN = /^[\x20-\x7e]*$/;
const LOOKS_ESCAPED = /\\x[0-9a-f]{2}/;

/**
 * The encoding is unambiguous: backslashes are doubled in any text that contains an invalid byte or looks like an escape.
 * Text longer than `unitsMax` is truncated, with a note of its original length.
 */
export function readableText(text: string, unitsMax: number): string {
  if (text.length <= unitsMax && PLAIN.test(text) && !text.includes("\\x")) return text;
  // A code unit takes at most four bytes, so this window covers all that can be shown. The rest may be hundreds of megabytes.
  const window = text.length > unitsMax * 4 ? text.slice(0, unitsMax * 4) : text;
  // A character above 0xff means that the caller has already decoded the text.
  const decoded = /[\u0100-\uffff]/.test(window) ? window.toWellFormed() : decodeBytes(window);
  if (decoded.length <= unitsMax && window.length === text.length) return decoded;
  return `${cut(decoded, unitsMax)}...(cut, ${text.length} long)`;
}

function decodeBytes(text: string): string {
  const bytes = Buffer.from(text, "latin1");
  // A window may end in the middle of a character.
  for (let end = bytes.length; end >= Math.max(0, bytes.length - 3); end--) {
    if (!isUtf8(bytes.subarray(0, end))) continue;
    const isLeadByte = bytes[end] >= 0xc2 && bytes[end] <= 0xf4;
    if (end < bytes.length && !isLeadByte) break;
    const decoded = bytes.toString("utf8", 0, end);
    const rest = escapeBytes(text.slice(end));
    if (rest === "" && !LOOKS_ESCAPED.test(decoded)) return decoded;
    return `${decoded.replaceAll("\\", "\\\\")}${rest}`;
  }
  return escapeInvalid(bytes);
}

function escapeInvalid(bytes: Buffer): string {
  let out = "";
  let at = 0;
  while (at < bytes.length) {
    const length = characterLength(bytes, at);
    if (length === 0) out += escapeBytes(bytes.toString("latin1", at, ++at));
    else {
      const character = bytes.toString("utf8", at, at + length);
      out += character === "\\" ? "\\\\" : character;
      at += length;
    }
  }
  return out;
}

/** Returns 0 if no valid UTF-8 character starts at `at`. */
function characterLength(bytes: Buffer, at: number): number {
  const lead = bytes[at];
  if (lead < 0x80) return 1;
  const length = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  return at + length <= bytes.length && isUtf8(bytes.subarray(at, at + length)) ? length : 0;
}

/** Truncates without splitting a surrogate pair. */
function cut(text: string, unitsMax: number): string {
  const last = text.charCodeAt(unitsMax - 1);
  return text.slice(0, last >= 0xd800 && last <= 0xdbff ? unitsMax - 1 : unitsMax);
}

const NEEDS_ESCAPE = /[\u007f-\u009f\u061c\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g;

/** The common case: printable ASCII without quotes or backslashes. */
const NEEDS_NOTHING = /^[\x20\x21\x23-\x5b\x5d-\x7e]*$/;

/**
 * Returns a quoted JSON string. It also escapes terminal controls, line separators and bidirectional controls, so that a name cannot
 * make one record look like another.
 */
export function jsonText(text: string): string {
  if (NEEDS_NOTHING.test(text)) return `"${text}"`;
  return JSON.stringify(text).replaceAll(
    NEEDS_ESCAPE,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
