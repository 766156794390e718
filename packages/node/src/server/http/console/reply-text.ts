/** Formats replies like redis-cli. Control and invisible characters in stored data are escaped. */
import { escapeBytes } from "@ferrite/acl";
import { Buffer, isUtf8 } from "node:buffer";
import type { ReplyValue } from "../../../engine/resp/reply-reader.ts";

/** Commands that reply with several lines of text in one string. */
const PAGES = /^(info|lolwut|client (list|info)|cluster (nodes|info)|acl list)\b/i;
const ESCAPES: Readonly<Record<string, string>> = {
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  '"': '\\"',
  "\\": "\\\\",
};
const SIGNS: Readonly<Record<string, string>> = { integer: "(integer) ", error: "(error) " };
/** Includes invisible and bidirectional control characters. */
const ESCAPED = /["\\]|\p{Cc}|\p{Cf}|\u2028|\u2029/gu;
/** Control and invisible characters, except line feeds. */
const HIDDEN = /(?!\n)\p{Cc}|\p{Cf}|\u2028|\u2029/gu;

/** `line` is the command as typed. */
export function replyText(reply: ReplyValue, line: string): string {
  if (reply.kind === "verbatim") return pageText(reply.text.slice("txt:".length), reply.cutBytes);
  if (reply.kind === "string" && PAGES.test(line.trim())) {
    return pageText(reply.text, reply.cutBytes);
  }
  return lines(reply).join("\n");
}

function pageText(bytes: string, cutBytes: number): string {
  const text = readable(bytes).replaceAll("\r\n", "\n").replaceAll(HIDDEN, escape);
  return `${text.trimEnd()}${cutNote(cutBytes, "bytes")}`;
}

function lines(value: ReplyValue): readonly string[] {
  if (value.kind === "nil") return ["(nil)"];
  if ("items" in value) return itemLines(value);
  const text = readable(value.text);
  if (value.kind === "string" || value.kind === "verbatim") {
    return [`"${text.replaceAll(ESCAPED, escape)}"${cutNote(value.cutBytes, "bytes")}`];
  }
  return [`${SIGNS[value.kind] ?? ""}${text.replaceAll(HIDDEN, escape)}`];
}

function itemLines(value: Extract<ReplyValue, { readonly kind: "list" | "map" }>): string[] {
  const { kind, items, cutItems } = value;
  if (items.length === 0 && cutItems === 0) return [kind === "list" ? "(empty array)" : "(empty)"];
  const step = kind === "list" ? 1 : 2;
  const width = String(Math.ceil(items.length / step)).length;
  const written: string[] = [];
  for (let at = 0; at < items.length; at += step) {
    const number = String(at / step + 1).padStart(width);
    const label = kind === "list" ? `${number}) ` : `${number}# ${lines(items[at]).join(" ")} => `;
    const last = items[at + step - 1];
    const [first = "", ...others] = last === undefined ? [] : lines(last);
    const indent = " ".repeat(width + 2);
    written.push(`${label}${first}`, ...others.map((line) => `${indent}${line}`));
  }
  if (cutItems > 0) written.push(cutNote(cutItems, "elements").trim());
  return written;
}

function cutNote(count: number, what: string): string {
  return count === 0 ? "" : ` ... (${count} more ${what}, not shown here)`;
}

/** Decodes UTF-8, or else shows the non-ASCII bytes as `\xHH`. */
function readable(bytes: string): string {
  const buffer = Buffer.from(bytes, "latin1");
  if (isUtf8(buffer)) return buffer.toString("utf8");
  return bytes.replaceAll(/[\x80-\xff]/g, escapeBytes);
}

function escape(character: string): string {
  const code = character.codePointAt(0) ?? 0;
  return ESCAPES[character] ?? (code < 0x80 ? escapeBytes(character) : `\\u{${code.toString(16)}}`);
}
