/** Reads one RESP2 reply: what the commands that ask a node need of the protocol and no more. */
import { ReplyReader, type ReplyValue } from "@ferrite/node/reply-reader";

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

/** What bulk strings become: text, or with latin1 a character for each byte, so that nothing is lost. */
export type BulkEncoding = "utf8" | "latin1";

/** Its `feed` throws on bytes that are not RESP2. `end` is the offset behind the reply in the bytes that are being fed. */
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
  const text = Buffer.from(reply.text, "latin1").toString("utf8");
  return reply.kind === "error" ? new RespError(text) : text;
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
