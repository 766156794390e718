/**
 * Bytes of one client that could not be decoded yet: the tail of an unfinished request, or everything behind a command
 * that has to wait.
 *
 *   | consumed | waiting to be decoded | room |
 *   0        start                    end    capacity
 *
 * An idle client holds none: the memory goes with the last byte. One large buffer is kept for the next client that needs it, because
 * V8 collects the whole heap whenever buffers have grown by 64 MB.
 */
export class InputBuffer {
  bytes: Buffer = EMPTY;
  start = 0;
  end = 0;

  get length(): number {
    return this.end - this.start;
  }

  /** Memory held, for CLIENT LIST. */
  get capacityBytes(): number {
    return this.bytes.length;
  }

  /**
   * Copies `buffer[from, to)` to the end. `expectedBytes` is what the unfinished request will need at least: the memory is
   * sized for it at once as far as bytes really sent justify it, so that a claim alone costs nothing.
   */
  append(buffer: Buffer, range: { from: number; to: number }, expectedBytes: number): void {
    const added = range.to - range.from;
    if (this.end + added > this.bytes.length) this.#makeRoom(added, expectedBytes);
    buffer.copy(this.bytes, this.end, range.from, range.to);
    this.end += added;
  }

  /** Forgets the bytes before `position`, an offset in `bytes`. */
  consumeTo(position: number): void {
    this.start = position;
    if (position !== this.end) return;
    // Not in `clear`, which may be called while the bytes are being decoded.
    const { length } = this.bytes;
    if (length > EXPECTED_BYTES_TRUSTED && length <= SPARE_BYTES_MAX) spare = this.bytes;
    this.clear();
  }

  clear(): void {
    this.bytes = EMPTY;
    this.start = 0;
    this.end = 0;
  }

  #makeRoom(added: number, expectedBytes: number): void {
    const length = this.length;
    const needed = length + added;
    if (needed <= this.bytes.length && this.start >= this.bytes.length / 2) {
      this.bytes.copy(this.bytes, 0, this.start, this.end);
    } else {
      const next = takeBuffer(grownSize(length, needed, expectedBytes));
      this.bytes.copy(next, 0, this.start, this.end);
      this.bytes = next;
    }
    this.start = 0;
    this.end = length;
  }
}

/**
 * Doubling, up to what is expected, and at once to that when it is small. Only the argument that is on its way is expected, and nothing
 * behind a command that waits: without room for half as much again, all that is kept would be copied at every read.
 */
function grownSize(keptBytes: number, neededBytes: number, expectedBytes: number): number {
  const trusted = Math.min(expectedBytes, Math.max(neededBytes * 2, EXPECTED_BYTES_TRUSTED));
  return Math.max(neededBytes, trusted, Math.ceil(keptBytes * 1.5), CAPACITY_BYTES_MIN);
}

/** The spare buffer, unless it is too small or more than twice as large. */
function takeBuffer(sizeBytes: number): Buffer {
  const taken = spare;
  if (taken.length < sizeBytes || taken.length > 2 * sizeBytes)
    return Buffer.allocUnsafe(sizeBytes);
  spare = EMPTY;
  return taken;
}

const EMPTY: Buffer = Buffer.alloc(0);
export const SPARE_BYTES_MAX: number = 2 * 1024 * 1024;
let spare: Buffer = EMPTY;
const CAPACITY_BYTES_MIN = 512;
/** Up to here memory is given on a client's word. */
const EXPECTED_BYTES_TRUSTED = 32 * 1024;
