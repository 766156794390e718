/** A moment and bytes behind it: in the order of time. */
import { PrefixedKey } from "../prefixed-key.ts";

/** Unix ms up to 2^48, highest byte first. */
export const TIME_BYTES = 6;

export class TimedKey extends PrefixedKey {
  constructor() {
    super(TIME_BYTES);
  }

  set(timeMs: number, bytes: Uint8Array, start: number, end: number): this {
    this.copy(bytes, start, end);
    this.buffer.writeUIntBE(timeMs, 0, TIME_BYTES);
    return this;
  }
}

export function timeAt(buffer: Buffer, at: number): number {
  return buffer.readUIntBE(at, TIME_BYTES);
}
