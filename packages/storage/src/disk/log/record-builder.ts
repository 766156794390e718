/**
 * Collects entries and a hard state that become durable together as one record. Entry data is copied once, into a buffer that leaves
 * space for the header, and is written from there.
 */
import type { HardState, Index, Term } from "@ferrite/raft";
import {
  encodeHardState,
  hardStateBytesMax,
  type EncodedEntries,
} from "../formats/record-contents.ts";
import {
  finishRecord,
  recordExtentBytes,
  recordHeaderBytes,
  storedBodyBytes,
  type RecordSealer,
  type RecordFields,
  type FinishedRecord,
} from "../formats/record-format.ts";

const bufferBytesInitial = 256 * 1024;
/** A larger buffer is released after its record is written. */
const bufferBytesKept = 8 * 1024 * 1024;
/** Space after the body for the authentication tag, the padding and the end mark (record-format.ts). */
const tailBytesMax = 128;

/** The header fields that depend on the record's position in the log. */
export type RecordPlace = Pick<
  RecordFields,
  "sequence" | "segmentNumber" | "position" | "previousChecksum" | "salt"
>;

export type AddedEntries = Omit<EncodedEntries, "bytes"> & { readonly sizeBytes: number };

export class RecordBuilder {
  #buffer: Uint8Array = new Uint8Array(bufferBytesInitial);
  entryBytes = 0;
  /** Index of the first entry; 0 while there is none. */
  firstIndex: Index = 0;
  entryCount = 0;
  lastTerm: Term = 0;
  hardState: HardState | null;
  #hardStateBytes: Uint8Array;
  #hardStateChanged = false;

  /** `hardState` is the current hard state, which every record repeats. */
  constructor(hardState: HardState | null) {
    this.hardState = hardState;
    this.#hardStateBytes = encodeHardState(hardState);
  }

  /** Whether there is anything to be made durable. */
  get hasContent(): boolean {
    return this.entryCount > 0 || this.#hardStateChanged;
  }

  /** Throws `limitExceeded`, without changing anything, if the vote's node ID is too long. */
  setHardState(hardState: HardState): void {
    this.#hardStateBytes = encodeHardState(hardState);
    this.hardState = hardState;
    this.#hardStateChanged = true;
  }

  /** Whether entries from `index` on would directly follow those in this record. */
  continuesAt(index: Index): boolean {
    return this.entryCount === 0 || index === this.firstIndex + this.entryCount;
  }

  /** Ensures space for `sizeBytes` more bytes of entries, which go at `entriesAt` in the returned buffer. */
  reserve(sizeBytes: number): Uint8Array {
    const needed =
      recordHeaderBytes + this.entryBytes + sizeBytes + hardStateBytesMax + tailBytesMax;
    if (needed > this.#buffer.length) {
      // Doubling beyond `bufferBytesKept` would make every later record of this size allocate again.
      const doubledMax = needed <= bufferBytesKept ? bufferBytesKept : Infinity;
      const larger = new Uint8Array(
        Math.max(needed, Math.min(this.#buffer.length * 2, doubledMax)),
      );
      larger.set(this.#buffer.subarray(0, recordHeaderBytes + this.entryBytes));
      this.#buffer = larger;
    }
    return this.#buffer;
  }

  get entriesAt(): number {
    return recordHeaderBytes + this.entryBytes;
  }

  /** Adds the entries that the caller has written at `entriesAt`. */
  add(entries: AddedEntries): void {
    if (this.entryCount === 0) {
      this.firstIndex = entries.firstIndex;
    }
    this.entryCount += entries.count;
    this.entryBytes += entries.sizeBytes;
    this.lastTerm = entries.lastTerm;
  }

  /** The bytes the record will take in the file. */
  extentBytes(isEncrypted: boolean): number {
    const bodyBytes = this.entryBytes + this.#hardStateBytes.length;
    return recordExtentBytes(storedBodyBytes(bodyBytes, isEncrypted));
  }

  /**
   * Returns the complete record, valid until `clear`, and its header checksum. A `sealer` encrypts the contents in place, so the call
   * must not be repeated for the same record.
   */
  finish(place: RecordPlace, sealer: RecordSealer | null): FinishedRecord {
    const buffer = this.reserve(0);
    buffer.set(this.#hardStateBytes, this.entriesAt);
    const bytes = buffer.subarray(0, this.extentBytes(sealer !== null));
    const fields = {
      ...place,
      seal: false,
      firstIndex: this.firstIndex,
      entryCount: this.entryCount,
      bodyBytes: this.entryBytes + this.#hardStateBytes.length,
      hardStateBytes: this.#hardStateBytes.length,
    };
    return { bytes, checksum: finishRecord(bytes, fields, sealer) };
  }

  clear(): void {
    this.entryBytes = 0;
    this.firstIndex = 0;
    this.entryCount = 0;
    this.#hardStateChanged = false;
    if (this.#buffer.length > bufferBytesKept) {
      this.#buffer = new Uint8Array(bufferBytesInitial);
    }
  }
}

/** A batched record is limited to this fraction (1 / n) of a segment, so that little space is wasted at the segment's end. */
const recordsPerSegmentMin = 4;

/** Records that wait to be written, oldest first; the last one is being filled. */
export class WaitingRecords {
  readonly #recordBytesMax: number;
  /** Never empty. */
  readonly #builders: RecordBuilder[];
  /** Whether the first record is being written. It must not change then, because parts of it may be on disk. */
  #isUnderWay = false;

  constructor(hardState: HardState | null, segmentBytes: number) {
    this.#recordBytesMax = segmentBytes / recordsPerSegmentMin;
    this.#builders = [new RecordBuilder(hardState)];
  }

  /** Returns the record that will hold `sizeBytes` of entries from `index` on. A record's entries must be consecutive. */
  builderFor(index: Index, sizeBytes: number): RecordBuilder {
    const current = this.#current();
    const fits =
      current.entryCount === 0 ||
      (current.continuesAt(index) && current.entryBytes + sizeBytes <= this.#recordBytesMax);
    return fits ? current : this.#next(current);
  }

  setHardState(hardState: HardState): void {
    this.#current().setHardState(hardState);
  }

  /** Returns the oldest record and freezes it until `written` is called. Returns null if none is waiting. */
  take(): RecordBuilder | null {
    const [oldest] = this.#builders;
    this.#isUnderWay = oldest.hasContent;
    return oldest.hasContent ? oldest : null;
  }

  /** Called when the record from `take` is durable. */
  written(): void {
    this.#isUnderWay = false;
    if (this.#builders.length > 1) {
      this.#builders.shift();
    } else {
      this.#builders[0].clear();
    }
  }

  #current(): RecordBuilder {
    const last = this.#builders.at(-1)!;
    return this.#isUnderWay && this.#builders.length === 1 ? this.#next(last) : last;
  }

  #next({ hardState }: RecordBuilder): RecordBuilder {
    const next = new RecordBuilder(hardState);
    this.#builders.push(next);
    return next;
  }
}
