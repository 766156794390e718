/**
 * Parses a snapshot whose bytes may be split at any position. The input may be corrupt or malicious, so every field is validated before
 * use. Allocations follow the bytes received (at most twice as many), never a declared length.
 */
import { DATABASES, KEY_BYTES_MAX, PARTITIONS, VALUE_BYTES_MAX } from "./entries/entry-layout.ts";
import { KeyspaceError } from "./entries/errors.ts";
import * as format from "./entries/snapshot-format.ts";

/** One parsed entry. Its bytes are valid only during the callback. */
export class SnapshotRecord {
  /** Whether the record is a page (a B+ tree node of a large collection) rather than a key. */
  isPage = false;
  /** Whether the record's value is a stub, and the real value is in a segment. */
  isCold = false;
  database = 0;
  typeByte = 0;
  /** 0 means no expiry. */
  expireAtMs = 0;
  buffer: Buffer = Buffer.alloc(0);
  keyStart = 0;
  keyEnd = 0;
  valueEnd = 0;
}

export interface SnapshotReaderOptions {
  /** Called before the keys and again before the pages. `entryCount` is the declared number and must not be trusted. */
  readonly onStart?: (entryCount: number, isPages: boolean) => void;
  /** Stores an entry. Returns false for a duplicate key. */
  readonly onRecord: (record: SnapshotRecord) => boolean;
  readonly onEnd?: () => void;
  /** Default: every type is. */
  readonly isKnownType?: (typeByte: number, isPage: boolean) => boolean;
}

const PART_BYTES_MIN = 256;

export class SnapshotReader {
  readonly #options: SnapshotReaderOptions;
  readonly #record = new SnapshotRecord();
  #state: "start" | "kind" | "header" | "content" | "end" = "start";
  /** The number of contiguous bytes that the current state needs. */
  #needBytes = format.START_BYTES;
  /** Buffers those bytes when they span several writes. */
  #part: Buffer = Buffer.alloc(0);
  #partBytes = 0;
  #hasPages = false;
  #hasColdValues = false;
  #databaseCount = 1;
  #entryCount = 0;
  #recordCount = 0;

  constructor(options: SnapshotReaderOptions) {
    this.#options = options;
  }

  /** Throws RESTORE_MALFORMED. */
  write(bytes: Uint8Array): void {
    const piece = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    let at = 0;
    while (at < piece.length) {
      if (this.#state === "end") {
        throw malformed("there are bytes behind its end");
      }
      if (this.#partBytes === 0 && this.#state === "kind") {
        at = this.#takeRecords(piece, at);
        if (at === piece.length) return;
      }
      if (this.#partBytes === 0 && piece.length - at >= this.#needBytes) {
        const start = at;
        at += this.#needBytes;
        this.#take(piece, start);
        continue;
      }
      at += this.#keepPart(piece, at);
      if (this.#partBytes === this.#needBytes) {
        this.#take(this.#part, 0);
        this.#partBytes = 0;
        if (this.#part.length > PART_BYTES_MIN) this.#part = Buffer.alloc(0);
      }
    }
  }

  /** Throws RESTORE_MALFORMED when something is missing. */
  end(): void {
    if (this.#state !== "end") {
      throw malformed("it ends too early");
    }
  }

  /** The fast path, for records that lie entirely within `piece`. Returns the offset at which it stopped. */
  #takeRecords(piece: Buffer, from: number): number {
    let at = from;
    while (piece.length - at >= format.RECORD_HEADER_BYTES_MAX && piece[at] !== format.KIND_END) {
      const headerBytes = this.#takeKind(piece[at]);
      this.#takeEntryHeader(piece, at, headerBytes);
      at += headerBytes;
      // A record with an empty key and value was consumed together with its header.
      if (this.#state !== "content") continue;
      const start = at;
      if (piece.length - start < this.#needBytes) break;
      at += this.#needBytes;
      this.#takeContent(piece, start);
    }
    return at;
  }

  /** Buffers as many of the needed bytes as `piece` has, and returns their number. */
  #keepPart(piece: Buffer, at: number): number {
    const length = Math.min(this.#needBytes - this.#partBytes, piece.length - at);
    const needed = this.#partBytes + length;
    if (needed > this.#part.length) {
      const grown = Math.max(PART_BYTES_MIN, Math.min(this.#needBytes, needed * 2));
      const part = Buffer.allocUnsafeSlow(grown);
      this.#part.copy(part, 0, 0, this.#partBytes);
      this.#part = part;
    }
    piece.copy(this.#part, this.#partBytes, at, at + length);
    this.#partBytes = needed;
    return length;
  }

  /** Consumes the bytes that the current state needs from `buffer[start...]`. */
  #take(buffer: Buffer, start: number): void {
    if (this.#state === "start") return this.#takeStart(buffer, start);
    if (this.#state === "content") return this.#takeContent(buffer, start);
    // The header's first byte, its kind, is already consumed.
    if (this.#state === "header")
      return this.#takeEntryHeader(buffer, start - 1, this.#needBytes + 1);
    if (buffer[start] === format.KIND_END) return this.#takeEnd();
    this.#needBytes = this.#takeKind(buffer[start]) - 1;
    this.#state = "header";
  }

  #takeStart(buffer: Buffer, start: number): void {
    if (format.MAGIC_BYTES.some((byte, place) => buffer[start + place] !== byte)) {
      throw malformed("it does not begin as one");
    }
    const version = buffer[start + format.MAGIC_BYTES.length];
    if (version === 0 || version > format.FORMAT_VERSION) {
      throw malformed(
        `it has version ${version}, this program reads up to ${format.FORMAT_VERSION}`,
      );
    }
    this.#hasPages = version !== format.FORMAT_VERSION_WITHOUT_PAGES;
    const { isPage } = this.#record;
    this.#hasColdValues =
      version >
      (isPage
        ? format.FORMAT_VERSION_WITHOUT_COLD_PAGES
        : format.FORMAT_VERSION_WITHOUT_COLD_VALUES);
    const databases = version > format.FORMAT_VERSION_WITHOUT_FLUSHED_KEYS ? PARTITIONS : DATABASES;
    this.#databaseCount =
      version < format.FORMAT_VERSION_WITHOUT_FLUSHED_KEYS || isPage ? 1 : databases;
    this.#entryCount = Number(buffer.readBigUInt64LE(start + format.OFFSET_COUNT));
    this.#recordCount = 0;
    this.#options.onStart?.(this.#entryCount, this.#record.isPage);
    this.#expectRecord();
  }

  #expectRecord(): void {
    this.#state = "kind";
    this.#needBytes = 1;
  }

  /** Returns the length of the header that begins with this byte. */
  #takeKind(byte: number): number {
    const kind = byte & format.KIND_MASK;
    const database = format.databaseOfKind(byte);
    const isKnown = kind === format.KIND_ENTRY || kind === format.KIND_ENTRY_WITH_EXPIRY;
    const isCold = (byte & format.KIND_COLD) !== 0;
    if (!isKnown || database >= this.#databaseCount || (isCold && !this.#hasColdValues)) {
      throw malformed(`it has a record of unknown kind ${byte}`);
    }
    this.#record.database = database;
    this.#record.isCold = isCold;
    return kind === format.KIND_ENTRY ? format.RECORD_HEADER_BYTES : format.RECORD_HEADER_BYTES_MAX;
  }

  #takeEntryHeader(buffer: Buffer, start: number, headerBytes: number): void {
    const hasExpiry = headerBytes === format.RECORD_HEADER_BYTES_MAX;
    const record = this.#record;
    const keyLength = buffer.readUInt32LE(start + format.OFFSET_KEY_LENGTH);
    const valueLength = buffer.readUInt32LE(start + format.OFFSET_VALUE_LENGTH);
    record.typeByte = buffer[start + format.OFFSET_TYPE]!;
    record.expireAtMs = hasExpiry ? buffer.readDoubleLE(start + format.OFFSET_EXPIRY) : 0;
    if (this.#options.isKnownType?.(record.typeByte, record.isPage) === false) {
      throw malformed(`it has a value of unknown type ${record.typeByte}`);
    }
    if (keyLength > KEY_BYTES_MAX) {
      throw malformed(`it has a key of ${keyLength} bytes, the limit is ${KEY_BYTES_MAX}`);
    }
    if (valueLength > VALUE_BYTES_MAX) {
      throw malformed(`it has a value of ${valueLength} bytes, the limit is ${VALUE_BYTES_MAX}`);
    }
    if (hasExpiry && !(record.expireAtMs > 0 && record.expireAtMs < Infinity)) {
      throw malformed(`it has an expiry of ${record.expireAtMs} ms`);
    }
    if (this.#recordCount === this.#entryCount) {
      throw malformed("it has more entries than it announces");
    }
    record.keyEnd = keyLength;
    record.valueEnd = keyLength + valueLength;
    this.#state = "content";
    this.#needBytes = record.valueEnd;
    if (this.#needBytes === 0) {
      this.#takeContent(buffer, start + headerBytes);
    }
  }

  #takeContent(buffer: Buffer, start: number): void {
    const record = this.#record;
    record.buffer = buffer;
    record.keyStart = start;
    record.keyEnd += start;
    record.valueEnd += start;
    if (!this.#options.onRecord(record)) {
      throw malformed("it has a key twice");
    }
    this.#recordCount += 1;
    this.#expectRecord();
  }

  #takeEnd(): void {
    if (this.#recordCount !== this.#entryCount) {
      throw malformed(`it announces ${this.#entryCount} entries and has ${this.#recordCount}`);
    }
    if (this.#hasPages && !this.#record.isPage) {
      this.#record.isPage = true;
      this.#state = "start";
      this.#needBytes = format.START_BYTES;
      return;
    }
    this.#state = "end";
    this.#options.onEnd?.();
  }
}

function malformed(reason: string): KeyspaceError {
  return new KeyspaceError("RESTORE_MALFORMED", `the keyspace snapshot cannot be read: ${reason}`);
}
