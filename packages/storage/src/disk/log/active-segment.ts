/** The segment being written, which maintains the chain of sequence numbers and checksums, and the preallocated file of the next one. */
import { randomInt } from "node:crypto";
import { shortageOf } from "../errors.ts";
import type { FileHandle, FileSystem } from "../files/file-system.ts";
import type { RecordBuilder, RecordPlace } from "./record-builder.ts";
import {
  finishRecord,
  sealExtentBytes,
  RecordSealer,
  type FinishedRecord,
} from "../formats/record-format.ts";
import {
  makeEnvelope,
  randomBytesOfThisMachine,
  type FileKey,
  type RandomBytes,
  type AtRestKeys,
} from "../encryption/file-envelope.ts";
import {
  encodeSegmentHeader,
  segmentHeaderBytes,
  segmentIdentity,
  segmentFileName,
  type SegmentHeader,
} from "../formats/segment-format.ts";
import type { HardState } from "@ferrite/raft";
import type { LogOptions } from "./log-options.ts";

/** The bounds on the bytes that are zero-filled and synced in one slice. Larger writes cause larger slices. */
const reserveSliceBytesMin = 512 * 1024;
export const reserveSliceBytesMax = 8 * 1024 * 1024;
export const zeros: Uint8Array = new Uint8Array(reserveSliceBytesMin);

/** Space is allocated instead of written while the recent records average at least this size. */
const largeRecordBytesMin = 256 * 1024;
/** The number of records over which their size is averaged. */
const averagedRecords = 8;

/**
 * Preallocates the next segment in slices between the log's writes, because zero-filling 64 MiB at once would delay them. The file has
 * its final name from the start, and counts as empty until it has a header.
 *
 * Zeros are written for small records, so that their syncs need not update the file's metadata. For large records that update costs less
 * than the zeros would, so their space is only allocated. Recovery reads zeros either way.
 */
export class SegmentReserve {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  #number: number;
  #averageRecordBytes = 0;
  #handle: FileHandle | null = null;
  /**
   * The length that is known to be durable. The file may be longer after a failed sync, or if an earlier process never synced. The
   * kernel reports a failed sync once and lets the next succeed without the data, and ext4 also loses later overwrites of those blocks.
   * The uncertain part is therefore truncated and written again.
   */
  reservedBytes = 0;
  /** The length of the file's start that was written, and not only allocated. */
  zeroedBytes = 0;

  constructor(fileSystem: FileSystem, directory: string, number: number) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#number = number;
  }

  get path(): string {
    return `${this.#directory}/${segmentFileName(this.#number)}`;
  }

  get hasLargeRecords(): boolean {
    return this.#averageRecordBytes >= largeRecordBytesMin;
  }

  /** Notes the size of a record that is about to be written. */
  noteRecord(sizeBytes: number): void {
    this.#averageRecordBytes += (sizeBytes - this.#averageRecordBytes) / averagedRecords;
  }

  /** Goes on with the following segment, after this one was taken and has become active. */
  advance(): void {
    this.#number += 1;
    this.reservedBytes = 0;
    this.zeroedBytes = 0;
  }

  /**
   * Durably zero-fills about `wantedBytes` more, up to `targetBytes` in total. Returns true once the target is reached.
   * Throws system errors. A retry after a full disk continues from the durable length.
   */
  step(targetBytes: number, wantedBytes: number): boolean {
    const handle = this.#open();
    const wholeBytes = Math.max(1, Math.ceil(wantedBytes / zeros.length)) * zeros.length;
    const sliceBytes = Math.min(wholeBytes, reserveSliceBytesMax);
    const sizeBytes = Math.min(targetBytes, this.reservedBytes + sliceBytes);
    if (sizeBytes > this.reservedBytes) {
      this.#cutUncertain(handle);
      if (!this.hasLargeRecords || !handle.allocate(this.reservedBytes, sizeBytes)) {
        for (let at = this.reservedBytes; at < sizeBytes; at += zeros.length) {
          handle.write(zeros.subarray(0, sizeBytes - at), at);
        }
        if (this.zeroedBytes === this.reservedBytes) this.zeroedBytes = sizeBytes;
      }
      handle.sync();
      this.reservedBytes = sizeBytes;
    }
    return this.reservedBytes >= targetBytes;
  }

  /** Passes ownership of the fully preallocated file to the caller. */
  take(): FileHandle {
    const handle = this.#open();
    if (this.#cutUncertain(handle)) {
      handle.sync();
    }
    this.#handle = null;
    return handle;
  }

  /** Truncates the file to its durable length. Returns true if it was longer. */
  #cutUncertain(handle: FileHandle): boolean {
    const isLonger = handle.sizeBytes() > this.reservedBytes;
    if (isLonger) {
      handle.truncate(this.reservedBytes);
    }
    return isLonger;
  }

  close(): void {
    this.#handle?.close();
    this.#handle = null;
  }

  #open(): FileHandle {
    if (this.#handle !== null) {
      return this.#handle;
    }
    const exists = this.#fileSystem.exists(this.path);
    const handle = this.#fileSystem.open(this.path, exists ? "readWrite" : "create");
    try {
      // The directory entry must be durable before the header. A segment that vanished would be data loss, not a torn write.
      this.#fileSystem.syncDirectory(this.#directory);
    } catch (error) {
      handle.close();
      throw error;
    }
    this.#handle = handle;
    return handle;
  }
}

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
  #unfinished: FinishedRecord | null = null;

  /** Whether a write that lacked disk space has yet to be discarded. */
  #hasFailedWrite = false;

  /** Takes ownership of `handle`. Each instance draws its own nonce salt (record-format.ts). */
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

  /** Creates a segment that becomes part of the log when `writeHeader` is called. */
  static prepare(
    options: LogOptions,
    number: number,
    next: NextSegment,
    takeFile: () => FileHandle,
  ): ActiveSegment {
    const { sizeBytes, end, base, hardState, keys } = next;
    const { clusterId, groupId, randomBytes = randomBytesOfThisMachine } = options;
    // The skipped sequence number belongs to the seal, the empty record that will end the previous segment.
    const firstSequence = end === null ? 1 : end.sequence + 2;
    const salt = options.randomSalt?.() ?? randomInt(2 ** 32);
    const header = {
      ...base,
      number,
      sizeBytes,
      clusterId,
      groupId,
      firstSequence,
      salt,
      hardState,
    };
    const envelope = keys && makeEnvelope(segmentIdentity(header), keys, randomBytes);
    const start: SegmentEnd = {
      number,
      sizeBytes,
      salt,
      endBytes: segmentHeaderBytes,
      sequence: firstSequence - 1,
      previousChecksum: end?.previousChecksum ?? 0,
      key: envelope?.key ?? null,
    };
    const segment = new ActiveSegment(takeFile(), start, randomBytes);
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
    this.#unfinished ??= builder.finish(this.#nextPlace(), this.#sealer);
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

  #nextPlace(): RecordPlace {
    return {
      sequence: this.#sequence + 1,
      segmentNumber: this.number,
      position: this.#endBytes,
      previousChecksum: this.#previousChecksum,
      salt: this.#salt,
    };
  }

  #finishedSeal(): FinishedRecord {
    const bytes = new Uint8Array(sealExtentBytes);
    const empty = { firstIndex: 0, entryCount: 0, bodyBytes: 0, hardStateBytes: 0 };
    const fields = { ...this.#nextPlace(), ...empty, seal: true };
    return { bytes, checksum: finishRecord(bytes, fields, this.#sealer) };
  }

  #append({ bytes, checksum }: FinishedRecord): void {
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

export interface NextSegment {
  readonly sizeBytes: number;
  /** The end of the previous segment, or null for the first one. */
  readonly end: SegmentEnd | null;
  readonly base: Pick<SegmentHeader, "baseIndex" | "baseTerm" | "resetsLog">;
  readonly hardState: HardState | null;
  readonly keys: AtRestKeys | null;
}

/**
 * Preallocates the next segment and builds its header, without writing the header yet.
 * Throws system errors. After running out of disk space or file descriptors, the log is unchanged and the call may be
 * retried.
 */
export function prepareSegment(
  options: LogOptions,
  reserve: SegmentReserve,
  next: NextSegment,
): ActiveSegment {
  let isReserved = false;
  while (!isReserved) isReserved = reserve.step(next.sizeBytes, Infinity);
  const number = (next.end?.number ?? 0) + 1;
  const sized = { ...next, sizeBytes: reserve.reservedBytes };
  return ActiveSegment.prepare(options, number, sized, () => reserve.take());
}
