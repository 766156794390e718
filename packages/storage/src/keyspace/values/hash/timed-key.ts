/** A tree key with a timestamp prefix, so that keys sort by time. */
import { PrefixedKey } from "../prefixed-key.ts";

/** Unix ms below 2^48, big-endian. */
export const TIME_BYTES = 6;
const TWO_24 = 0x1000000;

export class TimedKey extends PrefixedKey {
  constructor() {
    super(TIME_BYTES);
  }

  set(timeMs: number, bytes: Uint8Array, start: number, end: number): this {
    this.copy(bytes, start, end);
    writeTime(this.buffer, timeMs);
    return this;
  }
}

/** Buffer's own methods for 48 bits are several times slower. */
export function timeAt(buffer: Buffer, at: number): number {
  const high = (buffer[at] << 16) | (buffer[at + 1] << 8) | buffer[at + 2];
  return high * TWO_24 + ((buffer[at + 3] << 16) | (buffer[at + 4] << 8) | buffer[at + 5]);
}

export function writeTime(buffer: Buffer, timeMs: number): void {
  const high = Math.floor(timeMs / TWO_24) | 0;
  const low = timeMs | 0;
  buffer[0] = high >>> 16;
  buffer[1] = high >>> 8;
  buffer[2] = high;
  buffer[3] = low >>> 16;
  buffer[4] = low >>> 8;
  buffer[5] = low;
}
