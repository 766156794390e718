/** The segment being written, which maintains the chain of sequence numbers and checksums. */
import { randomInt } from "node:crypto";
import { shortageOf } from "../errors.ts";
import type { FileHandle } from "../files/file-system.ts";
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
  type SegmentHeader,
} from "../formats/segment-format.ts";
import type { HardState } from "@ferrite/raft";
import type { LogOptions } from "./log-options.ts";
import { zeros, type SegmentReserve } from "./segment-reserve.ts";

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
