/**
 * Decodes X.509 strings strictly. It rejects TeletexString, which some programs read as Latin-1 and others as T.61. It
 * also rejects control characters, because some programs truncate a name at a zero byte.
 */
import { isUtf8 } from "node:buffer";
import { DerError, TAG, type DerElement } from "./der.ts";
import { NAME_BYTES_MAX } from "./limits.ts";

/** X.680, 41.4 */
const PRINTABLE = /^[A-Za-z0-9 '()+,\-./:=?]*$/;
/** Control, bidirectional and invisible characters, which can disguise a name. */
const UNSEEN = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}\p{Co}\p{Cn}]/u;
const ASCII = /^[\x20-\x7e]*$/;

/** A value of a distinguished name. @throws DerError */
export function decodeName(element: DerElement): string {
  const { tag, content } = element;
  checkLength(content);
  return checkText(decodeKind(tag, content));
}

/** A DNS name, URI or email address: printable ASCII only. @throws DerError */
export function decodePlain(content: Buffer): string {
  checkLength(content);
  const text = content.toString("latin1");
  if (!ASCII.test(text)) throw new DerError("a name has bytes that are not plain ASCII");
  return checkText(text);
}

function decodeKind(tag: number, content: Buffer): string {
  if (tag === TAG.printableString) {
    const text = content.toString("latin1");
    if (!PRINTABLE.test(text)) throw new DerError("a PrintableString has other characters");
    return text;
  }
  if (tag === TAG.ia5String || tag === TAG.visibleString || tag === TAG.numericString)
    return decodePlain(content);
  const text = decodeUnicode(tag, content);
  if (text !== null) return text;
  throw new DerError(`a name is a string of a kind (0x${tag.toString(16)}) that is not read`);
}

/** Decodes the Unicode string types without checking characters. Returns null for other types. @throws DerError */
export function decodeUnicode(tag: number, content: Buffer): string | null {
  if (tag === TAG.utf8String) return decodeUtf8(content);
  if (tag === TAG.bmpString) return decodeUtf16(content);
  return tag === TAG.universalString ? decodeUniversal(content) : null;
}

/** Avoids TextDecoder, whose construction costs more than decoding all names of a handshake. */
function decodeUtf8(content: Buffer): string {
  if (!isUtf8(content)) throw new DerError("a name is not valid utf-8");
  return content.toString("utf8");
}

function decodeUtf16(content: Buffer): string {
  if (content.length % 2 !== 0) throw new DerError("half a character in a BMPString");
  try {
    return new TextDecoder("utf-16be", { fatal: true, ignoreBOM: true }).decode(content);
  } catch {
    throw new DerError("a name is not valid utf-16be");
  }
}

/** UTF-32BE. */
function decodeUniversal(content: Buffer): string {
  if (content.length % 4 !== 0) throw new DerError("part of a character in a UniversalString");
  let text = "";
  for (let at = 0; at < content.length; at += 4) {
    const code = content.readUInt32BE(at);
    if (code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) {
      throw new DerError("a UniversalString has a number that is no character");
    }
    text += String.fromCodePoint(code);
  }
  return text;
}

function checkLength(content: Buffer): void {
  if (content.length === 0) throw new DerError("a name is empty");
  if (content.length > NAME_BYTES_MAX) {
    throw new DerError(`a name is longer than ${NAME_BYTES_MAX} bytes`);
  }
}

function checkText(text: string): string {
  if (UNSEEN.test(text)) throw new DerError("a name has an invisible character");
  return text;
}
