/** The segment being written. It appends records and maintains the chain of sequence numbers and checksums. */
import { shortageOf } from "../errors.ts";
import type { FileHandle } from "../files/file-system.ts";
import type { RecordBuilder } from "./record-builder.ts";
import { finishRecord, sealExtentBytes } from "../formats/record-format.ts";
import type { FileEnvelope, FileKey } from "../encryption/file-envelope.ts";
import type { RandomBytes } from "../encryption/random-bytes.ts";
import { RecordSealer } from "../formats/record-cipher.ts";
import { encodeSegmentHeader, segmentHeaderBytes } from "../formats/segment-format.ts";
import type { SegmentHeader } from "../formats/segment-format.ts";
import { zeros } from "./segment-reserve.ts";

/** The write position of a segment. */
export interface SegmentEnd {
  readonly number: number;
  readonly sizeBytes: number;
  readonly salt: number;
  readonly endBytes: number;
  /** The sequence number of the last record, which may be in an earlier segment. */
  readonly sequence: number;
  /** The header checksum of the last record, or 0 if there is none. */
  readonly previousChecksum: number;
  /** Null: the segment is not encrypted. */
  readonly key: FileKey | null;
}

/** What a new segment needs besides its header. */
export interface Beginning {
  /** The header checksum of the last record before the segment, or 0 if there is none. */
  readonly previousChecksum: number;
  /** Null if the segment is not encrypted. */
  readonly envelope: FileEnvelope | null;
  readonly randomBytes: RandomBytes;
}

export class ActiveSegment {
  readonly number: number;
  readonly sizeBytes: number;
  /** The space from this offset on may only be allocated. A resumed segment is taken to have none. */
  zeroedBytes: number;
  readonly #handle: FileHandle;
  readonly #salt: number;
  readonly #key: FileKey | null;
  readonly #sealer: RecordSealer | null;
  #endBytes: number;
  #sequence: number;
  #previousChecksum: number;
  /** The encoded header, until it is known to be durable. */
  #header: Uint8Array | null = null;
  /**
   * A record whose write has started but is not known to be durable. A retry must write identical bytes, because parts of it may be on
   * disk, and its nonce must never be used for a different message.
   */
  #unfinished: { readonly bytes: Uint8Array; readonly checksum: number } | null = null;

  /** Whether a write that lacked disk space has yet to be discarded. */
  #hasFailedWrite = false;

  /** Takes ownership of `handle`. Each instance draws its own nonce salt (record-cipher.ts). */
  constructor(handle: FileHandle, end: SegmentEnd, randomBytes: RandomBytes) {
    this.#handle = handle;
    this.number = end.number;
    this.sizeBytes = end.sizeBytes;
    this.zeroedBytes = end.sizeBytes;
    this.#salt = end.salt;
    this.#key = end.key;
    this.#sealer = end.key === null ? null : new RecordSealer(end.key, randomBytes);
    this.#endBytes = end.endBytes;
    this.#sequence = end.sequence;
    this.#previousChecksum = end.previousChecksum;
  }

  /** Durably writes the header of a preallocated file, which makes the segment part of the log. */
  static begin(handle: FileHandle, header: SegmentHeader, beginning: Beginning): ActiveSegment {
    const segment = ActiveSegment.prepare(handle, header, beginning);
    segment.writeHeader();
    return segment;
  }

  /** Creates a segment that becomes part of the log when `writeHeader` is called. */
  static prepare(handle: FileHandle, header: SegmentHeader, beginning: Beginning): ActiveSegment {
    const { envelope, previousChecksum } = beginning;
    const end: SegmentEnd = {
      number: header.number,
      sizeBytes: header.sizeBytes,
      salt: header.salt,
      endBytes: segmentHeaderBytes,
      sequence: header.firstSequence - 1,
      previousChecksum,
      key: envelope?.key ?? null,
    };
    const segment = new ActiveSegment(handle, end, beginning.randomBytes);
    segment.#header = encodeSegmentHeader(header, envelope);
    return segment;
  }

  /** May be retried after an error. */
  writeHeader(): void {
    if (this.#header !== null) {
      this.#writeDurably(this.#header, 0);
      this.#header = null;
    }
  }

  get end(): SegmentEnd {
    return {
      number: this.number,
      sizeBytes: this.sizeBytes,
      salt: this.#salt,
      endBytes: this.#endBytes,
      sequence: this.#sequence,
      previousChecksum: this.#previousChecksum,
      key: this.#key,
    };
  }

  get isEncrypted(): boolean {
    return this.#key !== null;
  }

  get endBytes(): number {
    return this.#endBytes;
  }

  /** Whether the record fits and still leaves space for the seal, the empty record that ends a segment. */
  fits(builder: RecordBuilder): boolean {
    const extentBytes = builder.extentBytes(this.isEncrypted);
    return this.#endBytes + extentBytes + sealExtentBytes <= this.sizeBytes;
  }

  /**
   * Writes and syncs one record. After running out of disk space or file descriptors, retry with the same, unchanged
   * record. Any other error is fatal.
   */
  write(builder: RecordBuilder): void {
    this.#unfinished ??= this.#finished(builder);
    this.#append(this.#unfinished);
  }

  /** Writes the seal, which marks that the log continues in the next segment. That segment's header must be durable. Fails like `write`. */
  seal(): void {
    this.#unfinished ??= this.#finishedSeal();
    this.#append(this.#unfinished);
  }

  /**
   * Writes zeros into allocated space just ahead of the records. Otherwise each sync would update the file's metadata, and wait for the
   * writes of other files. No record may be unfinished. Fails like `write`.
   */
  zeroAhead(): void {
    const start = Math.max(this.zeroedBytes, this.#endBytes);
    if (start >= Math.min(this.sizeBytes, this.#endBytes + zeros.length)) return;
    const slice = zeros.subarray(0, this.sizeBytes - start);
    this.#writeDurably(slice, start);
    this.zeroedBytes = start + slice.length;
  }

  close(): void {
    this.#handle.close();
  }

  #finished(builder: RecordBuilder): { readonly bytes: Uint8Array; readonly checksum: number } {
    const place = {
      sequence: this.#sequence + 1,
      segmentNumber: this.number,
      position: this.#endBytes,
      previousChecksum: this.#previousChecksum,
      salt: this.#salt,
    };
    return builder.finish(place, this.#sealer);
  }

  #finishedSeal(): { readonly bytes: Uint8Array; readonly checksum: number } {
    const bytes = new Uint8Array(sealExtentBytes);
    const fields = {
      seal: true,
      sequence: this.#sequence + 1,
      firstIndex: 0,
      entryCount: 0,
      bodyBytes: 0,
      hardStateBytes: 0,
      segmentNumber: this.number,
      position: this.#endBytes,
      previousChecksum: this.#previousChecksum,
      salt: this.#salt,
    };
    return { bytes, checksum: finishRecord(bytes, fields, this.#sealer) };
  }

  #append({ bytes, checksum }: { readonly bytes: Uint8Array; readonly checksum: number }): void {
    this.#writeDurably(bytes, this.#endBytes);
    this.#unfinished = null;
    this.#endBytes += bytes.length;
    this.#sequence += 1;
    this.#previousChecksum = checksum;
  }

  #writeDurably(bytes: Uint8Array, position: number): void {
    this.#discardFailedWrite(position);
    try {
      this.#handle.write(bytes, position);
      this.#handle.sync();
    } catch (error) {
      this.#hasFailedWrite = shortageOf(error) !== null;
      this.#discardFailedWrite(position);
      throw error;
    }
  }

  /**
   * After a failed sync, the page cache keeps bytes that a later process would take for durable. If the space was only allocated, ext4 can also
   * lose every overwrite of them. Allocating the range again resets both.
   */
  #discardFailedWrite(position: number): void {
    if (this.#hasFailedWrite) this.#handle.allocate(position, this.sizeBytes);
    this.#hasFailedWrite = false;
  }
}
