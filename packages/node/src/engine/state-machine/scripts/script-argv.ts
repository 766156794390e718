import { Argv } from "../../resp/argv.ts";
import { writeByteString } from "../../resp/byte-strings.ts";

const BUFFER_BYTES = 4096;
/** A larger buffer is released when the script finishes. */
const BUFFER_BYTES_KEPT_MAX = 1024 * 1024;

/** Stores the arguments of a script's command contiguously in its own buffer. */
export class ScriptArgv extends Argv {
  #length = 0;
  #longest = 0;

  begin(): void {
    if (this.buffer.length === 0) this.buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
    this.count = 0;
    this.#length = 0;
  }

  /**
   * The memory to charge for `length` more bytes: the growth beyond this script's longest request so far, doubled to
   * cover the discarded buffers.
   */
  growthFor(length: number): number {
    const added = Math.max(this.#length + length - this.#longest, 0);
    this.#longest += added;
    return added * 2;
  }

  get chargedBytes(): number {
    return this.#longest * 2;
  }

  add(text: string): void {
    const start = this.#length;
    const end = start + text.length;
    if (end > this.buffer.length) this.#grow(end);
    writeByteString(text, this.buffer, start);
    this.push(start, end);
    this.#length = end;
  }

  forget(): void {
    this.#longest = 0;
    if (this.buffer.length > BUFFER_BYTES_KEPT_MAX) {
      this.buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
    }
  }

  #grow(needed: number): void {
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, this.buffer.length * 2));
    this.buffer.copy(grown, 0, 0, this.#length);
    this.buffer = grown;
  }
}
