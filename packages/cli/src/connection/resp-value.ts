/** The subset of RESP2 that the CLI needs. Fields of replies are read defensively, because the node may run another version. */
import { writeInteger } from "@ferrite/node/rdb";
import { ReplyReader, type ReplyValue } from "@ferrite/node/reply-reader";

/** A RESP2 map. A field that is missing or has another type reads as null, false or an empty list. */
export class Fields extends Map<string, RespValue> {
  /** An empty string reads as null too. */
  text(name: string): string | null {
    const value = this.get(name);
    return typeof value === "string" && value !== "" ? value : null;
  }

  number(name: string): number | null {
    const value = this.get(name);
    if (typeof value === "number") return value;
    return typeof value === "string" && /^\d{1,16}$/.test(value) ? Number(value) : null;
  }

  /** RESP2 encodes booleans as 1 and 0. */
  truth(name: string): boolean {
    return this.get(name) === 1;
  }

  texts(name: string): readonly string[] {
    return itemsOf(this.get(name)).filter((each) => typeof each === "string");
  }

  /** Skips the items for which `decode` returns null, which may come from another version. */
  list<T>(name: string, decode: Decoder<T>): readonly T[] {
    return itemsOf(this.get(name)).flatMap((item) => decode(item) ?? []);
  }
}

/** Decodes a RESP2 map, which alternates names and values. Returns null for any other reply. */
export function readFields(value: RespValue | undefined): Fields | null {
  if (!Array.isArray(value) || value.length % 2 !== 0) return null;
  const fields = new Fields();
  const list = value as readonly RespValue[];
  for (let at = 0; at < list.length; at += 2) {
    const name = list[at];
    if (typeof name !== "string") return null;
    fields.set(name, list[at + 1] ?? null);
  }
  return fields;
}

/** The items of an array reply, or none for any other reply. */
export function itemsOf(value: RespValue | undefined): readonly RespValue[] {
  return Array.isArray(value) ? (value as readonly RespValue[]) : [];
}

type Decoder<T> = (value: RespValue | undefined) => T | null;
/** The result of a decoder, so that a reply is described only once. */
export type Decoded<D> = D extends Decoder<infer T> ? Readonly<T> : never;

/** Returns a decoder of maps, which returns null for any other reply. */
export function mapDecoder<T>(decode: (fields: Fields) => T | null): Decoder<T> {
  return (value) => {
    const fields = readFields(value);
    return fields === null ? null : decode(fields);
  };
}

export type RespValue = string | number | null | RespError | readonly RespValue[];

/** An error reply. It is returned like any other reply, not thrown. */
export class RespError {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** No reply that the CLI requests exceeds these limits. */
const DEPTH_MAX = 8;
const ELEMENTS_MAX = 65_536;

/** How bulk strings are decoded. latin1 keeps every byte as one character. */
export type BulkEncoding = "utf8" | "latin1";

/** The reader's `feed` throws on bytes that are not RESP2. `end` is the offset after the reply in the chunk being fed. */
export function respReader(
  encoding: BulkEncoding,
  onReply: (value: RespValue, end: number) => void,
): ReplyReader {
  return new ReplyReader(Infinity, (reply, end) => onReply(valueOf(reply, encoding), end), check);
}

function check(sign: string, text: string, depth: number): void {
  if (sign === "+" || sign === "-") return;
  if (!/^[:$*]-?\d{1,16}$/.test(sign + text)) {
    throw new Error("the reply is not in the Redis protocol");
  }
  const count = Number(text);
  if (sign === "*" && count >= 0 && (count > ELEMENTS_MAX || depth >= DEPTH_MAX)) {
    throw new Error("the reply exceeds the size limit");
  }
}

function valueOf(reply: ReplyValue, encoding: BulkEncoding): RespValue {
  if (reply.kind === "nil") return null;
  if ("items" in reply) return reply.items.map((item) => valueOf(item, encoding));
  if (reply.kind === "integer") return Number(reply.text);
  if (reply.kind === "string" && encoding === "latin1") return reply.text;
  const text = isAscii(reply.text) ? reply.text : Buffer.from(reply.text, "latin1").toString();
  return reply.kind === "error" ? new RespError(text) : text;
}

/** One argument of a command. */
export type Word = string | Uint8Array;

/** An upper bound for a length header and the line end after its string. */
const FRAME_BYTES_MAX = 16;
const STAR = 0x2a;
const DOLLAR = 0x24;
const ASCII_END = 0x80;

/** Encodes each request as an array of bulk strings. */
export function encodeCommands(requests: readonly (readonly Word[])[]): Buffer {
  let size = 0;
  for (const words of requests) {
    size += FRAME_BYTES_MAX;
    for (const word of words) size += FRAME_BYTES_MAX + byteLengthOf(word);
  }
  const out = Buffer.allocUnsafe(size);
  let at = 0;
  for (const words of requests) {
    out[at] = STAR;
    at = endLine(out, writeInteger(out, at + 1, words.length));
    for (const word of words) {
      const length = byteLengthOf(word);
      out[at] = DOLLAR;
      at = endLine(out, writeInteger(out, at + 1, length));
      if (typeof word !== "string") out.set(word, at);
      else if (length !== word.length) out.write(word, at);
      else for (let each = 0; each < length; each++) out[at + each] = word.charCodeAt(each);
      at = endLine(out, at + length);
    }
  }
  return out.subarray(0, at);
}

function byteLengthOf(word: Word): number {
  return typeof word === "string" && !isAscii(word) ? Buffer.byteLength(word) : word.length;
}

/** Most text is a short ASCII word, for which a loop is faster than a native conversion. */
function isAscii(text: string): boolean {
  for (let at = 0; at < text.length; at++) if (text.charCodeAt(at) >= ASCII_END) return false;
  return true;
}

function endLine(out: Buffer, at: number): number {
  out[at] = 0x0d;
  out[at + 1] = 0x0a;
  return at + 2;
}
