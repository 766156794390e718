/** Builds a listpack of strings and integers. `packed-rows.ts` shows the format. */
import { reverseLengthBytes } from "./packed-rows.ts";
import { ValueOutput } from "./value-output.ts";

const HEADER_BYTES = 6;
const COUNT_UNKNOWN = 0xffff;
const END = 0xff;

export class ListpackOutput {
  readonly #output: ValueOutput = new ValueOutput();
  #count = 0;

  constructor() {
    this.#output.raw(Buffer.alloc(HEADER_BYTES));
  }

  string(bytes: Uint8Array, start: number, end: number): void {
    const length = end - start;
    if (length < 64) this.#output.byte(0x80 | length);
    else if (length < 4096) this.#output.raw(Buffer.of(0xe0 | (length >>> 8), length & 0xff));
    else {
      const head = Buffer.alloc(5);
      head[0] = 0xf0;
      head.writeUInt32LE(length, 1);
      this.#output.raw(head);
    }
    this.#output.raw(bytes, start, end);
    this.#end((length < 64 ? 1 : length < 4096 ? 2 : 5) + length);
  }

  /** Takes up to 64 bits. */
  integer(value: number | bigint): void {
    const number = Number(value);
    if (number >= 0 && number < 0x80) {
      this.#output.byte(number);
      this.#end(1);
    } else if (number === (number | 0)) {
      const width = number === (number << 16) >> 16 ? 2 : number === (number << 8) >> 8 ? 3 : 4;
      this.#output.byte(0xef + width);
      this.#output.signed(number, width);
      this.#end(1 + width);
    } else {
      const cell = Buffer.alloc(9, 0xf4);
      cell.writeBigInt64LE(BigInt(value), 1);
      this.#output.raw(cell);
      this.#end(cell.length);
    }
  }

  finish(): Buffer {
    this.#output.byte(END);
    const { bytes } = this.#output;
    bytes.writeUInt32LE(bytes.length, 0);
    bytes.writeUInt16LE(Math.min(this.#count, COUNT_UNKNOWN), 4);
    return bytes;
  }

  /** Ends an element with its length, big-endian at 7 bits per byte, so that the listpack can be read backwards. */
  #end(length: number): void {
    this.#count += 1;
    const bytes = reverseLengthBytes(length);
    for (let place = bytes - 1; place >= 0; place -= 1) {
      const part = (length >>> (7 * place)) & 0x7f;
      this.#output.byte(place === bytes - 1 ? part : part | 0x80);
    }
  }
}
