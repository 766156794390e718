/**
 * V8 counts a large buffer (a region, see chunk-supply.ts) in full from allocation to collection, but the OS backs only
 * the pages that were written. This module tracks the difference per thread, like V8's own figure. It is used only for
 * reporting.
 */

let allBytes = 0;
const collected = new FinalizationRegistry<UntouchedPart>((part) => part.release());

export function untouchedBytes(): number {
  return allBytes;
}

/** The untouched bytes of one region, initially all of them. */
export class UntouchedPart {
  #bytes: number;

  constructor(memory: ArrayBufferLike) {
    this.#bytes = memory.byteLength;
    allBytes += this.#bytes;
    collected.register(memory, this);
  }

  /** Stops counting `bytes` as untouched. The default, for a collected region, is all remaining bytes. */
  release(bytes: number = this.#bytes): void {
    this.#bytes -= bytes;
    allBytes -= bytes;
  }
}
