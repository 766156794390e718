/**
 * Reads RESP2 and RESP3 replies from a stream of bytes, for the clients inside the server and for the CLI. The part of a reply beyond a
 * limit is skipped, so that the next reply is still found.
 */

export type ReplyValue =
  | {
      readonly kind: "status" | "error" | "integer" | "string" | "verbatim" | "other";
      /** Byte string. */
      readonly text: string;
      /** Bytes skipped because of the limit. */
      readonly cutBytes: number;
    }
  | { readonly kind: "nil" }
  | {
      readonly kind: "list" | "map";
      /** For a map, alternating keys and values. */
      readonly items: readonly ReplyValue[];
      /** Elements skipped because of the limit. */
      readonly cutItems: number;
    };

interface Frame {
  readonly kind: "list" | "map";
  readonly items: ReplyValue[];
  left: number;
  cutItems: number;
}

interface Bulk {
  readonly kind: "string" | "verbatim" | "error";
  /** Remaining bytes, including the line end. */
  left: number;
  text: string;
  readonly sizeBytes: number;
}

const LINE_KINDS: Readonly<Record<string, "status" | "error" | "integer" | "other">> = {
  "+": "status",
  "-": "error",
  ":": "integer",
  ",": "other",
  "#": "other",
  "(": "other",
};
const BULK_KINDS: Readonly<Record<string, Bulk["kind"]>> = {
  $: "string",
  "=": "verbatim",
  "!": "error",
};
/** The kind of each aggregate, and its elements per counted item. */
const FRAME_KINDS: Readonly<Record<string, readonly [kind: Frame["kind"], elements: number]>> = {
  "*": ["list", 1],
  "~": ["list", 1],
  ">": ["list", 1],
  "%": ["map", 2],
};
const CARRIAGE_RETURN = 0x0d;
const LINE_FEED = 0x0a;
const LINE_END_BYTES = 2;
/** The minimum that an element counts against the limit. */
const ELEMENT_BYTES = 8;

/** `end` is the offset after the reply in the bytes being fed. */
export type OnReply = (reply: ReplyValue, end: number) => void;

/** Gets each value's type byte, the rest of its first line, and its nesting depth. It throws to reject the value. */
export type CheckLine = (sign: string, text: string, depth: number) => void;

export class ReplyReader {
  readonly #onReply: OnReply;
  readonly #check: CheckLine | undefined;
  #complete: ReplyValue | null = null;
  #keptBytesMax: number;
  #stringBytesMax = Infinity;
  #keptBytes = 0;
  /** The incomplete current line. */
  #line = "";
  #bulk: Bulk | null = null;
  readonly #frames: Frame[] = [];

  /** `keptBytesMax` applies to each reply. Bytes from another process need a `check`. */
  constructor(keptBytesMax: number, onReply: OnReply, check?: CheckLine) {
    this.#check = check;
    this.#keptBytesMax = keptBytesMax;
    this.#onReply = onReply;
  }

  /** Changes the limit of the following replies, and sets one for each of their strings. */
  limit(keptBytesMax: number, stringBytesMax: number): void {
    this.#keptBytesMax = keptBytesMax;
    this.#stringBytesMax = stringBytesMax;
  }

  /** Bytes may be overwritten as soon as this returns. */
  feed(bytes: Buffer): void {
    let at = 0;
    while (at < bytes.length) {
      at = this.#bulk === null ? this.#readLine(bytes, at) : this.#readBulk(this.#bulk, bytes, at);
      const reply = this.#complete;
      this.#complete = null;
      if (reply !== null) this.#onReply(reply, at);
    }
  }

  #readLine(bytes: Buffer, from: number): number {
    // The CR may have been the last byte of the previous piece.
    const isSplit = bytes[from] === LINE_FEED && this.#line.endsWith("\r");
    const end = isSplit ? from - 1 : lineEnd(bytes, from);
    if (end < 0 && !isSplit) {
      this.#line += bytes.toString("latin1", from);
      return bytes.length;
    }
    const line = isSplit
      ? this.#line.slice(0, -1)
      : this.#line + bytes.toString("latin1", from, end);
    this.#line = "";
    this.#begin(line.slice(0, 1), line.slice(1));
    return end + LINE_END_BYTES;
  }

  #begin(sign: string, text: string): void {
    this.#check?.(sign, text, this.#frames.length);
    const lineKind = LINE_KINDS[sign];
    if (lineKind !== undefined) return this.#add({ kind: lineKind, text, cutBytes: 0 });
    const size = Number(text);
    if (sign === "_" || size < 0) return this.#add({ kind: "nil" });
    const bulkKind = BULK_KINDS[sign];
    if (bulkKind !== undefined) {
      const left = size + LINE_END_BYTES;
      this.#bulk = { kind: bulkKind, left, text: "", sizeBytes: size };
      return;
    }
    const [kind, elements] = FRAME_KINDS[sign] ?? [];
    if (kind === undefined) throw new Error("invariant: the server answers in its own protocol");
    this.#frames.push({ kind, items: [], left: size * elements, cutItems: 0 });
    this.#endFrames();
  }

  #readBulk(bulk: Bulk, bytes: Buffer, from: number): number {
    const end = Math.min(bytes.length, from + bulk.left);
    const textLeft = bulk.left - LINE_END_BYTES;
    const room = Math.min(
      this.#keptBytesMax - this.#keptBytes,
      this.#stringBytesMax - bulk.text.length,
    );
    const kept = Math.max(0, Math.min(end - from, textLeft, room));
    if (kept > 0) bulk.text += bytes.toString("latin1", from, from + kept);
    this.#keptBytes += kept;
    bulk.left -= end - from;
    if (bulk.left > 0) return end;
    this.#bulk = null;
    const { kind, text, sizeBytes } = bulk;
    this.#add({ kind, text, cutBytes: sizeBytes - text.length });
    return end;
  }

  #add(value: ReplyValue): void {
    const frame = this.#frames.at(-1);
    if (frame === undefined) {
      this.#keptBytes = 0;
      this.#complete = value;
      return;
    }
    this.#keptBytes += ELEMENT_BYTES;
    if (this.#keptBytes <= this.#keptBytesMax) frame.items.push(value);
    else frame.cutItems++;
    frame.left--;
    this.#endFrames();
  }

  #endFrames(): void {
    const frame = this.#frames.at(-1);
    if (frame === undefined || frame.left > 0) return;
    this.#frames.pop();
    this.#add({ kind: frame.kind, items: frame.items, cutItems: frame.cutItems });
  }
}

/** Returns the offset of the next CRLF, or -1. Most lines are so short that a loop is faster than a native search. */
function lineEnd(bytes: Buffer, from: number): number {
  for (let at = from; at + 1 < bytes.length; at++) {
    if (bytes[at] === CARRIAGE_RETURN && bytes[at + 1] === LINE_FEED) return at;
  }
  return -1;
}
