/** A reusable `ByteRange` over one argument, which avoids allocating an object per argument. */
import type { ByteRange } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";

export class ArgumentRange implements ByteRange {
  buffer: Uint8Array = NO_BYTES;
  start = 0;
  end = 0;

  set(argv: Argv, index: number): this {
    this.buffer = argv.buffer;
    this.start = argv.starts[index];
    this.end = argv.ends[index];
    return this;
  }
}

const NO_BYTES = Buffer.alloc(0);

/** `text` must be ASCII. */
export function textRange(text: string): ByteRange {
  return { buffer: Buffer.from(text, "latin1"), start: 0, end: text.length };
}
