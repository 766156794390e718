/**
 * Bytes of one client that could not be decoded yet: the tail of an unfinished request, or everything behind a command
 * that has to wait.
 *
 *   | consumed | waiting to be decoded | room |
 *   0        start                    end    capacity
 *
 * An idle client holds no buffer. A few large buffers are kept for reuse, because V8 runs a full collection whenever buffers have grown by
 * 64 MB.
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
   * Appends `buffer[from, to)`. `expectedBytes` is the minimum size of the unfinished request. The buffer grows towards it only in
   * proportion to the bytes actually received, so a declared length alone costs almost nothing.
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
    // This is not part of `clear`, which may be called while the bytes are being decoded.
    const { length } = this.bytes;
    if (length > EXPECTED_BYTES_TRUSTED && length <= SPARE_BYTES_MAX) keepSpare(this.bytes);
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
      const next = takeBuffer(grownSize(length, needed, expectedBytes), expectedBytes);
      this.bytes.copy(next, 0, this.start, this.end);
      this.bytes = next;
    }
    this.start = 0;
    this.end = length;
  }
}

/**
 * The new buffer size: double what is needed, up to the expected size, or the expected size at once if that is small.
 * The expected size covers only the current argument, so the buffer also grows by at least half, or every read would
 * copy all its contents.
 */
function grownSize(keptBytes: number, neededBytes: number, expectedBytes: number): number {
  const trusted = Math.min(expectedBytes, Math.max(neededBytes * 2, EXPECTED_BYTES_TRUSTED));
  return Math.max(neededBytes, trusted, Math.ceil(keptBytes * 1.5), CAPACITY_BYTES_MIN);
}

/**
 * A spare buffer of up to twice the size, or else a new one. A request that has proven to be large may take a spare buffer for all that
 * it has announced, which allocates nothing and saves the copies of growing.
 */
function takeBuffer(sizeBytes: number, expectedBytes: number): Buffer {
  if (sizeBytes > EXPECTED_BYTES_TRUSTED) {
    const spare = takeSpare(Math.max(sizeBytes, expectedBytes)) ?? takeSpare(sizeBytes);
    if (spare !== null) return spare;
  }
  return Buffer.allocUnsafe(sizeBytes);
}

function takeSpare(sizeBytes: number): Buffer | null {
  const at = spares.findLastIndex(({ length }) => length >= sizeBytes && length <= 2 * sizeBytes);
  return at < 0 ? null : spares.splice(at, 1)[0];
}

function keepSpare(buffer: Buffer): void {
  if (spares.push(buffer) > SPARE_BUFFERS_MAX) spares.shift();
}

const EMPTY: Buffer = Buffer.alloc(0);
export const SPARE_BYTES_MAX: number = 2 * 1024 * 1024;
export const SPARE_BUFFERS_MAX = 4;
/** Oldest first. */
const spares: Buffer[] = [];
const CAPACITY_BYTES_MIN = 512;
/** Up to this size, memory is allocated for a declared length before the bytes arrive. */
const EXPECTED_BYTES_TRUSTED = 32 * 1024;
