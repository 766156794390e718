/**
 * In-place access to the bytes of a probabilistic structure. Both views cover exactly the value, so no other data is
 * reachable. All numbers are little-endian.
 */
import type { EntryRef, KeyspaceApi, SketchType } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { addCopyEffort } from "../effort.ts";

export const SKETCH_BYTES_MAX: number = 64 * 1024 * 1024;
/** Appended to RedisBloom's allocation errors. */
export const TOO_LARGE = "it would take more than 64 MiB";

export class SketchValue {
  bytes!: Uint8Array;
  view!: DataView;
  readonly #keyspace: KeyspaceApi;
  #ref: EntryRef;
  #isOpen = false;
  #isPartlyOpen = false;

  constructor(keyspace: KeyspaceApi, ref: EntryRef) {
    this.#keyspace = keyspace;
    this.#ref = ref;
    this.#refreshViews();
  }

  get length(): number {
    return this.bytes.length;
  }

  /** Must be called before writing, and to change the length. Existing bytes are kept and new ones are zero. */
  open(length: number = this.length): void {
    if (this.#isOpen && length === this.length) return;
    if (length !== this.length) addCopyEffort(Math.abs(length - this.length));
    this.#isOpen = true;
    this.#ref = this.#keyspace.sketches.resize(this.#ref, length);
    this.#refreshViews();
  }

  /**
   * Like `open` for a write of only the `bytes` at `at`, so that a transaction or script need not copy a large structure. Only the first
   * call replaces the views.
   */
  openAt(at: number, bytes: number): void {
    if (this.#isOpen || (this.#isPartlyOpen && !this.#keyspace.journal.isOpen)) return;
    this.#ref = this.#keyspace.sketches.resize(this.#ref, this.length, at, at + bytes);
    if (!this.#isPartlyOpen) this.#refreshViews();
    this.#isPartlyOpen = true;
  }

  #refreshViews(): void {
    const { buffer, byteOffset } = this.#keyspace.valueBuffer(this.#ref);
    const start = byteOffset + this.#keyspace.valueStart(this.#ref);
    const length = this.#keyspace.valueLength(this.#ref);
    // Not a Buffer, because `Buffer.slice` does not copy.
    this.bytes = new Uint8Array(buffer, start, length);
    this.view = new DataView(buffer, start, length);
  }
}

/** Creates a zero-filled value at the key of argument 1. */
export function makeSketch(
  { argv, keyspace, nowMs }: WriteContext,
  type: SketchType,
  length: number,
): SketchValue {
  addCopyEffort(length);
  const key = { buffer: argv.buffer, start: argv.starts[1], end: argv.ends[1] };
  return new SketchValue(keyspace, keyspace.sketches.make(key, type, length, nowMs));
}

/** Whether a stored count is a whole number that is not negative. */
export function isCount(number: number): boolean {
  return Number.isInteger(number) && number >= 0;
}
