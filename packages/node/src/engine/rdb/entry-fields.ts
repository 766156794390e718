/** The fields and values of a stream entry, as ranges of one buffer that is reused for the next entry. */
import { INTEGER_BYTES_MAX, writeInteger } from "./integer-text.ts";
import type { ListpackCursor } from "./packed-rows.ts";

const FIRST_BYTES = 256;
/** Up to this length a loop copies faster than `Buffer.copy`. */
const LOOP_COPY_BYTES_MAX = 32;

export class EntryFields {
  buffer: Buffer = Buffer.allocUnsafe(FIRST_BYTES);
  readonly starts: number[] = [];
  readonly ends: number[] = [];
  /** Fields and values together. */
  count = 0;
  /** The total length of the fields and values. */
  bytes = 0;
  /** Where the field names of the node end. They lie at the start of the buffer, once for all its entries. */
  readonly #nameEnds: number[] = [];
  #namesBytes = 0;
  #end = 0;

  /** Adds a field name of the node, before its first entry. */
  addNodeName(cell: ListpackCursor): void {
    this.#copy(cell);
    this.#nameEnds.push(this.#end);
    this.#namesBytes = this.#end;
  }

  /** Begins the next entry. */
  clear(): void {
    this.count = 0;
    this.bytes = 0;
    this.#end = this.#namesBytes;
  }

  useNodeName(place: number): void {
    this.#addRange(place === 0 ? 0 : this.#nameEnds[place - 1], this.#nameEnds[place]);
  }

  add(cell: ListpackCursor): void {
    const start = this.#end;
    this.#copy(cell);
    this.#addRange(start, this.#end);
  }

  /** Copies, which stay valid. */
  toBuffers(): Buffer[] {
    return Array.from({ length: this.count }, (_, place) =>
      Buffer.from(this.buffer.subarray(this.starts[place], this.ends[place])),
    );
  }

  #addRange(start: number, end: number): void {
    this.starts[this.count] = start;
    this.ends[this.count++] = end;
    this.bytes += end - start;
  }

  #copy({ buffer: source, start, end, integer }: ListpackCursor): void {
    const neededBytes = this.#end + (integer === null ? end - start : INTEGER_BYTES_MAX);
    if (neededBytes > this.buffer.length) {
      const longer = Buffer.allocUnsafe(Math.max(neededBytes, 2 * this.buffer.length));
      this.buffer.copy(longer, 0, 0, this.#end);
      this.buffer = longer;
    }
    const { buffer } = this;
    let at = this.#end;
    if (integer !== null) at = writeInteger(buffer, at, integer);
    else if (end - start > LOOP_COPY_BYTES_MAX) at += source.copy(buffer, at, start, end);
    else for (let from = start; from < end; from += 1) buffer[at++] = source[from];
    this.#end = at;
  }
}
