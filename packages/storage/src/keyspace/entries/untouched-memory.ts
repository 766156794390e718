/**
 * V8 counts a region whole from its allocation to its collection, while the system gives memory only for what was written. This is the
 * difference, for the whole thread as V8's own figure is. It is there to be reported: no data depend on it.
 */

let allBytes = 0;
const collected = new FinalizationRegistry<UntouchedPart>((part) => part.release());

export function untouchedBytes(): number {
  return allBytes;
}

/** Of one region; at first all of it. */
export class UntouchedPart {
  #bytes: number;

  constructor(memory: ArrayBufferLike) {
    this.#bytes = memory.byteLength;
    allBytes += this.#bytes;
    collected.register(memory, this);
  }

  /** So many bytes are used from now on; all that are left, when the region is gone. */
  release(bytes: number = this.#bytes): void {
    this.#bytes -= bytes;
    allBytes -= bytes;
  }
}
