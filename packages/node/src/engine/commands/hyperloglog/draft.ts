/**
 * A working copy of a HyperLogLog outside the keyspace, where it can grow. The runs of the sparse encoding depend on
 * insertion order, so they are split and merged exactly as in Redis.
 */
import { readRegister, writeRegister } from "./dense-registers.ts";
import {
  DENSE,
  DENSE_BYTES,
  ENCODING_AT,
  HEADER_BYTES,
  REGISTERS,
  SPARSE,
  STALE,
  STALE_AT,
  VALID_SPARSE_BYTES_MAX,
} from "./layout.ts";
import {
  RUN_VALUE_MAX,
  RUN_VALUES_MAX,
  runBytes,
  runLength,
  runValue,
  visitRuns,
  writeValues,
  writeZeros,
} from "./sparse-runs.ts";

export const RAISED = 1;
export const NOT_RAISED = 0;
export const CORRUPT_VALUE = -1;
export type Outcome = typeof RAISED | typeof NOT_RAISED | typeof CORRUPT_VALUE;

/** How many runs are checked for merging, starting at the one before the change. */
const JOINED_RUNS_MAX = 5;
const NONE = -1;
/** The largest result of a split: zeros, a value, zeros. */
const SPLIT_BYTES_MAX = 5;

export class HyperLogLogDraft {
  /** The value is `bytes[0, length)`, followed by a zero byte. */
  readonly bytes: Buffer = Buffer.alloc(VALID_SPARSE_BYTES_MAX + SPLIT_BYTES_MAX);
  length = 0;
  /** A sparse value that would exceed this length becomes dense (`hll-sparse-max-bytes`). */
  sparseBytesMax = 3000;

  readonly #split = new Uint8Array(SPLIT_BYTES_MAX);
  /**
   * The offset of a run that recent changes have not moved, and its first register. Searches for ascending registers
   * resume here.
   */
  #knownRun = HEADER_BYTES;
  #knownFirst = 0;

  /** Resets the draft to an empty HyperLogLog. */
  begin(): void {
    this.bytes.fill(0, 0, HEADER_BYTES);
    this.bytes.write("HYLL", "latin1");
    this.bytes[ENCODING_AT] = SPARSE;
    this.#end(writeZeros(this.bytes, HEADER_BYTES, REGISTERS));
    this.#forgetRun();
  }

  /** Copies `buffer[start, end)`. Returns false if it is longer than any valid value. */
  load(buffer: Uint8Array, start: number, end: number): boolean {
    if (end - start > VALID_SPARSE_BYTES_MAX) return false;
    Buffer.prototype.copy.call(buffer, this.bytes, 0, start, end);
    this.#end(end - start);
    this.#forgetRun();
    return true;
  }

  /** Invalidates the cached estimate. */
  markStale(): void {
    this.bytes[STALE_AT] |= STALE;
  }

  /** Converts to the dense encoding. If the value is corrupt, it changes nothing and returns false. */
  makeDense(): boolean {
    const { bytes } = this;
    if (bytes[ENCODING_AT] === DENSE) return true;
    const dense = Buffer.alloc(DENSE_BYTES);
    const isWhole = visitRuns(bytes, HEADER_BYTES, this.length, (value, first, length) => {
      if (value === 0) return;
      for (let index = first; index < first + length; index++) {
        writeRegister(dense, HEADER_BYTES, index, value);
      }
    });
    if (!isWhole) return false;
    bytes.copy(dense, 0, 0, HEADER_BYTES);
    dense[ENCODING_AT] = DENSE;
    dense.copy(bytes);
    this.#end(DENSE_BYTES);
    return true;
  }

  /** Raises register `index` to at least `rank`. */
  raise(index: number, rank: number): Outcome {
    if (this.bytes[ENCODING_AT] === DENSE) return this.#raiseDense(index, rank);
    return rank > RUN_VALUE_MAX ? this.#promote(index, rank) : this.#raiseSparse(index, rank);
  }

  #raiseDense(index: number, rank: number): Outcome {
    if (readRegister(this.bytes, HEADER_BYTES, index) >= rank) return NOT_RAISED;
    writeRegister(this.bytes, HEADER_BYTES, index, rank);
    return RAISED;
  }

  #promote(index: number, rank: number): Outcome {
    return this.makeDense() ? this.#raiseDense(index, rank) : CORRUPT_VALUE;
  }

  #raiseSparse(index: number, rank: number): Outcome {
    const { bytes } = this;
    if (index < this.#knownFirst) this.#forgetRun();
    let run = this.#knownRun;
    let first = this.#knownFirst;
    let before = NONE;
    let beforeFirst = 0;
    let length = 0;
    while (run < this.length) {
      length = runLength(bytes[run], bytes[run + 1]);
      if (index < first + length) break;
      if (before !== NONE) {
        this.#knownRun = before;
        this.#knownFirst = beforeFirst;
      }
      before = run;
      beforeFirst = first;
      run += runBytes(bytes[run]);
      first += length;
    }
    if (run >= this.length) return CORRUPT_VALUE;
    if (before === NONE && run !== HEADER_BYTES) {
      // The register is in the cached run, but merging needs the run before it, so search from the start.
      this.#forgetRun();
      return this.#raiseSparse(index, rank);
    }
    const value = runValue(bytes[run]);
    if (value >= rank) return NOT_RAISED;
    // A one-byte run of a single register is overwritten; other runs are split.
    if (length === 1 && runBytes(bytes[run]) === 1) writeValues(bytes, run, rank, 1);
    else if (
      !this.#splitRun(run, { before: index - first, behind: first + length - 1 - index, rank })
    ) {
      return this.#promote(index, rank);
    }
    this.#joinRuns(before === NONE ? HEADER_BYTES : before);
    this.markStale();
    return RAISED;
  }

  /**
   * Splits the run at `run` around one register of value `rank`. Returns false if the value would exceed the sparse
   * limit.
   */
  #splitRun(
    run: number,
    {
      before,
      behind,
      rank,
    }: { readonly before: number; readonly behind: number; readonly rank: number },
  ): boolean {
    const { bytes } = this;
    const split = this.#split;
    const value = runValue(bytes[run]);
    let end = 0;
    if (before > 0) end = writeRun(split, end, value, before);
    end = writeValues(split, end, rank, 1);
    if (behind > 0) end = writeRun(split, end, value, behind);
    const oldBytes = runBytes(bytes[run]);
    const added = end - oldBytes;
    if (added > 0 && this.length + added > Math.min(this.sparseBytesMax, VALID_SPARSE_BYTES_MAX)) {
      return false;
    }
    bytes.copyWithin(run + end, run + oldBytes, this.length);
    bytes.set(end === SPLIT_BYTES_MAX ? split : split.subarray(0, end), run);
    this.#end(this.length + added);
    return true;
  }

  /** Merges adjacent runs of equal value, up to the maximum run length. */
  #joinRuns(from: number): void {
    const { bytes } = this;
    let run = from;
    for (let left = JOINED_RUNS_MAX; left > 0 && run < this.length; left--) {
      const value = runValue(bytes[run]);
      const next = run + 1;
      if (value !== 0 && next < this.length && runValue(bytes[next]) === value) {
        const length = runLength(bytes[run], 0) + runLength(bytes[next], 0);
        if (length <= RUN_VALUES_MAX) {
          writeValues(bytes, next, value, length);
          bytes.copyWithin(run, next, this.length);
          this.#end(this.length - 1);
          continue;
        }
      }
      run += runBytes(bytes[run]);
    }
  }

  #end(length: number): void {
    this.length = length;
    this.bytes[length] = 0;
  }

  #forgetRun(): void {
    this.#knownRun = HEADER_BYTES;
    this.#knownFirst = 0;
  }
}

function writeRun(buffer: Uint8Array, at: number, value: number, length: number): number {
  return value === 0 ? writeZeros(buffer, at, length) : writeValues(buffer, at, value, length);
}
