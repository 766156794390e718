/** A tree key with a timestamp prefix, so that keys sort by time. */
import { PrefixedKey } from "../prefixed-key.ts";

/** Unix ms below 2^48, big-endian. */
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
