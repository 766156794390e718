/** Reads one RESP2 reply: what the commands that ask a node need of the protocol and no more. */
export type RespValue = string | number | null | RespError | readonly RespValue[];

/** An error reply: an answer like any other, so it is returned and not thrown. */
export class RespError {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Deeper nesting, and more elements, than any answer has that is asked for. */
const DEPTH_MAX = 8;
const ELEMENTS_MAX = 65_536;

export interface ParsedReply {
  readonly value: RespValue;
  /** Where the next reply begins. */
  readonly end: number;
}

/** What bulk strings become: text, or with latin1 a character for each byte, so that nothing is lost. */
export type BulkEncoding = "utf8" | "latin1";

interface Form {
  readonly encoding: BulkEncoding;
  readonly depth: number;
}

/** The reply that begins at `start`, or null when it is not complete yet. Throws on what is not RESP2. */
export function parseReply(
  bytes: Buffer,
  start = 0,
  encoding: BulkEncoding = "utf8",
): ParsedReply | null {
  return parse(bytes, start, { encoding, depth: 0 });
}

function parse(bytes: Buffer, start: number, form: Form): ParsedReply | null {
  const lineEnd = bytes.indexOf("\r\n", start, "latin1");
  if (lineEnd < 0) return null;
  const kind = String.fromCharCode(bytes[start] ?? 0);
  const line = bytes.toString("utf8", start + 1, lineEnd);
  const next = lineEnd + 2;
  switch (kind) {
    case "+":
      return { value: line, end: next };
    case "-":
      return { value: new RespError(line), end: next };
    case ":":
      return { value: parseInteger(line), end: next };
    case "$":
      return parseBulk(bytes, next, parseInteger(line), form.encoding);
    case "*":
      return parseArray(bytes, next, { count: parseInteger(line), ...form });
    default:
      throw new Error("the reply is not in the Redis protocol");
  }
}

function parseBulk(
  bytes: Buffer,
  start: number,
  length: number,
  encoding: BulkEncoding,
): ParsedReply | null {
  if (length < 0) return { value: null, end: start };
  const end = start + length;
  return bytes.length < end + 2
    ? null
    : { value: bytes.toString(encoding, start, end), end: end + 2 };
}

function parseArray(
  bytes: Buffer,
  start: number,
  shape: Form & { readonly count: number },
): ParsedReply | null {
  if (shape.count < 0) return { value: null, end: start };
  if (shape.count > ELEMENTS_MAX || shape.depth >= DEPTH_MAX) {
    throw new Error("the reply exceeds the size limit");
  }
  const values: RespValue[] = [];
  let at = start;
  for (let index = 0; index < shape.count; index++) {
    const element = parse(bytes, at, { encoding: shape.encoding, depth: shape.depth + 1 });
    if (element === null) return null;
    values.push(element.value);
    at = element.end;
  }
  return { value: values, end: at };
}

function parseInteger(text: string): number {
  if (!/^-?\d{1,16}$/.test(text)) throw new Error("the reply is not in the Redis protocol");
  return Number(text);
}

/** A part of a request: text, or bytes as they are. */
export type Word = string | Uint8Array;

/** More than a count and its line end take. */
const HEAD_BYTES_MAX = 16;

/** Each as an array of bulk strings. */
export function encodeCommands(requests: readonly (readonly Word[])[]): Buffer {
  let size = 0;
  for (const words of requests) {
    size += HEAD_BYTES_MAX;
    for (const word of words) size += 2 * HEAD_BYTES_MAX + Buffer.byteLength(word);
  }
  const out = Buffer.allocUnsafe(size);
  let at = 0;
  for (const words of requests) {
    at += out.write(`*${words.length}\r\n`, at, "latin1");
    for (const word of words) {
      at += out.write(`$${Buffer.byteLength(word)}\r\n`, at, "latin1");
      if (typeof word === "string") at += out.write(word, at);
      else {
        out.set(word, at);
        at += word.length;
      }
      at += out.write("\r\n", at, "latin1");
    }
  }
  return out.subarray(0, at);
}
