/**
 * Reads what the server answers to a client that sits in the same process, as it comes: RESP2, and RESP3 after HELLO 3. Of a
 * reply that is longer than anybody wants to see the rest is passed over, so that the next one is found.
 */

export type ReplyValue =
  | {
      readonly kind: "status" | "error" | "integer" | "string" | "verbatim" | "other";
      /** Byte string. */
      readonly text: string;
      /** Bytes that were passed over. */
      readonly cutBytes: number;
    }
  | { readonly kind: "nil" }
  | {
      readonly kind: "list" | "map";
      /** Of a map, keys and values in turn. */
      readonly items: readonly ReplyValue[];
      /** Elements that were passed over. */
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
  /** With the line end behind it. */
  left: number;
  readonly parts: Buffer[];
  keptBytes: number;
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
/** Elements for each that is counted. */
const FRAME_KINDS: Readonly<Record<string, readonly [kind: Frame["kind"], elements: number]>> = {
  "*": ["list", 1],
  "~": ["list", 1],
  ">": ["list", 1],
  "%": ["map", 2],
};
const LINE_END_BYTES = 2;
/** What an element takes at least of what may be kept. */
const ELEMENT_BYTES = 8;

export class ReplyReader {
  readonly #onReply: (reply: ReplyValue) => void;
  readonly #keptBytesMax: number;
  #keptBytes = 0;
  /** A line whose end has not come yet. */
  #line = "";
  #bulk: Bulk | null = null;
  readonly #frames: Frame[] = [];

  /** `keptBytesMax`: of one reply. */
  constructor(keptBytesMax: number, onReply: (reply: ReplyValue) => void) {
    this.#keptBytesMax = keptBytesMax;
    this.#onReply = onReply;
  }

  /** Bytes may be overwritten as soon as this returns. */
  feed(bytes: Buffer): void {
    let at = 0;
    while (at < bytes.length) {
      at = this.#bulk === null ? this.#readLine(bytes, at) : this.#readBulk(this.#bulk, bytes, at);
    }
  }

  #readLine(bytes: Buffer, from: number): number {
    const end = bytes.indexOf("\n", from, "latin1");
    this.#line += bytes.toString("latin1", from, end < 0 ? bytes.length : end);
    if (end < 0) return bytes.length;
    const line = this.#line.slice(0, -1);
    this.#line = "";
    this.#begin(line.slice(0, 1), line.slice(1));
    return end + 1;
  }

  #begin(sign: string, text: string): void {
    const lineKind = LINE_KINDS[sign];
    if (lineKind !== undefined) return this.#add({ kind: lineKind, text, cutBytes: 0 });
    const size = Number(text);
    if (sign === "_" || size < 0) return this.#add({ kind: "nil" });
    const bulkKind = BULK_KINDS[sign];
    if (bulkKind !== undefined) {
      const left = size + LINE_END_BYTES;
      this.#bulk = { kind: bulkKind, left, parts: [], keptBytes: 0, sizeBytes: size };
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
    const room = this.#keptBytesMax - this.#keptBytes;
    const kept = Math.max(0, Math.min(end - from, textLeft, room));
    if (kept > 0) bulk.parts.push(Buffer.from(bytes.subarray(from, from + kept)));
    bulk.keptBytes += kept;
    this.#keptBytes += kept;
    bulk.left -= end - from;
    if (bulk.left > 0) return end;
    this.#bulk = null;
    const { kind, parts, sizeBytes, keptBytes } = bulk;
    const text = Buffer.concat(parts).toString("latin1");
    this.#add({ kind, text, cutBytes: sizeBytes - keptBytes });
    return end;
  }

  #add(value: ReplyValue): void {
    const frame = this.#frames.at(-1);
    if (frame === undefined) {
      this.#keptBytes = 0;
      this.#onReply(value);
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
