/**
 * Collects entries and a hard state that become durable together as one record. Entry data is copied once, into a buffer that leaves
 * space for the header, and is written from there.
 */
import type { HardState, Index, Term } from "@ferrite/raft";
import { encodeHardState, hardStateBytesMax } from "../formats/hard-state-codec.ts";
import type { RecordSealer } from "../formats/record-cipher.ts";
import {
  finishRecord,
  recordExtentBytes,
  recordHeaderBytes,
  storedBodyBytes,
} from "../formats/record-format.ts";
import type { RecordFields } from "../formats/record-format.ts";

const bufferBytesInitial: number = 256 * 1024;
/** A larger buffer is released after its record is written. */
const bufferBytesKept: number = 8 * 1024 * 1024;
/** Space after the body for the authentication tag, the padding and the end mark (record-format.ts). */
const tailBytesMax = 128;

/** The header fields that depend on the record's position in the log. */
export type RecordPlace = Pick<
  RecordFields,
  "sequence" | "segmentNumber" | "position" | "previousChecksum" | "salt"
>;

export class RecordBuilder {
  #buffer: Uint8Array = new Uint8Array(bufferBytesInitial);
  #entryBytes = 0;
  #firstIndex: Index = 0;
  #entryCount = 0;
  #lastTerm: Term = 0;
  #hardState: HardState | null;
  #hardStateBytes: Uint8Array;
  #hardStateChanged = false;

  /** `hardState` is the current hard state, which every record repeats. */
  constructor(hardState: HardState | null) {
    this.#hardState = hardState;
    this.#hardStateBytes = encodeHardState(hardState);
  }

  /** Whether there is anything to be made durable. */
  get hasContent(): boolean {
    return this.#entryCount > 0 || this.#hardStateChanged;
  }

  get hardState(): HardState | null {
    return this.#hardState;
  }

  /** Throws `limitExceeded`, without changing anything, if the vote's node ID is too long. */
  setHardState(hardState: HardState): void {
    this.#hardStateBytes = encodeHardState(hardState);
    this.#hardState = hardState;
    this.#hardStateChanged = true;
  }

  /** Index of the first entry; 0 while there is none. */
  get firstIndex(): Index {
    return this.#firstIndex;
  }

  get entryCount(): number {
    return this.#entryCount;
  }

  get lastTerm(): Term {
    return this.#lastTerm;
  }

  get entryBytes(): number {
    return this.#entryBytes;
  }

  /** Whether entries from `index` on would directly follow those in this record. */
  continuesAt(index: Index): boolean {
    return this.#entryCount === 0 || index === this.#firstIndex + this.#entryCount;
  }

  /** Ensures space for `sizeBytes` more bytes of entries, which go at `entriesAt` in the returned buffer. */
  reserve(sizeBytes: number): Uint8Array {
    const needed =
      recordHeaderBytes + this.#entryBytes + sizeBytes + hardStateBytesMax + tailBytesMax;
    if (needed > this.#buffer.length) {
      // Doubling beyond `bufferBytesKept` would make every later record of this size allocate again.
      const doubledMax = needed <= bufferBytesKept ? bufferBytesKept : Infinity;
      const larger = new Uint8Array(
        Math.max(needed, Math.min(this.#buffer.length * 2, doubledMax)),
      );
      larger.set(this.#buffer.subarray(0, recordHeaderBytes + this.#entryBytes));
      this.#buffer = larger;
    }
    return this.#buffer;
  }

  get entriesAt(): number {
    return recordHeaderBytes + this.#entryBytes;
  }

  /** Adds the entries that the caller has written at `entriesAt`. */
  add(entries: {
    readonly firstIndex: Index;
    readonly count: number;
    readonly lastTerm: Term;
    readonly sizeBytes: number;
  }): void {
    if (this.#entryCount === 0) {
      this.#firstIndex = entries.firstIndex;
    }
    this.#entryCount += entries.count;
    this.#entryBytes += entries.sizeBytes;
    this.#lastTerm = entries.lastTerm;
  }

  /** The bytes the record will take in the file. */
  extentBytes(isEncrypted: boolean): number {
    const bodyBytes = this.#entryBytes + this.#hardStateBytes.length;
    return recordExtentBytes(storedBodyBytes(bodyBytes, isEncrypted));
  }

  /**
   * Returns the complete record, valid until `clear`, and its header checksum. A `sealer` encrypts the contents in place, so the call
   * must not be repeated for the same record.
   */
  finish(
    place: RecordPlace,
    sealer: RecordSealer | null,
  ): { readonly bytes: Uint8Array; readonly checksum: number } {
    const buffer = this.reserve(0);
    buffer.set(this.#hardStateBytes, this.entriesAt);
    const bytes = buffer.subarray(0, this.extentBytes(sealer !== null));
    const fields = {
      ...place,
      seal: false,
      firstIndex: this.#firstIndex,
      entryCount: this.#entryCount,
      bodyBytes: this.#entryBytes + this.#hardStateBytes.length,
      hardStateBytes: this.#hardStateBytes.length,
    };
    return { bytes, checksum: finishRecord(bytes, fields, sealer) };
  }

  clear(): void {
    this.#entryBytes = 0;
    this.#firstIndex = 0;
    this.#entryCount = 0;
    this.#hardStateChanged = false;
    if (this.#buffer.length > bufferBytesKept) {
      this.#buffer = new Uint8Array(bufferBytesInitial);
    }
  }
}
