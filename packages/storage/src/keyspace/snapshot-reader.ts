/**
 * Parses a snapshot whose bytes may be split at any position. The input may be corrupt or malicious, so every field is validated before
 * use. Allocations follow the bytes received (at most twice as many), never a declared length.
 */
import { DATABASES, KEY_BYTES_MAX, PARTITIONS, VALUE_BYTES_MAX } from "./entries/entry-layout.ts";
import { KeyspaceError } from "./entries/errors.ts";
import {
  FORMAT_VERSION,
  FORMAT_VERSION_WITHOUT_COLD_PAGES,
  FORMAT_VERSION_WITHOUT_COLD_VALUES,
  FORMAT_VERSION_WITHOUT_PAGES,
  FORMAT_VERSION_WITHOUT_FLUSHED_KEYS,
  databaseOfKind,
  KIND_COLD,
  KIND_END,
  KIND_ENTRY,
  KIND_ENTRY_WITH_EXPIRY,
  KIND_MASK,
  MAGIC_BYTES,
  OFFSET_COUNT_HIGH,
  OFFSET_COUNT_LOW,
  OFFSET_EXPIRY,
  OFFSET_KEY_LENGTH,
  OFFSET_TYPE,
  OFFSET_VALUE_LENGTH,
  RECORD_HEADER_BYTES,
  RECORD_HEADER_BYTES_MAX,
  START_BYTES,
} from "./entries/snapshot-format.ts";

/** One parsed entry. Its bytes are valid only during the callback. */
export interface SnapshotRecord {
  /** Whether the record is a page (a B+ tree node of a large collection) rather than a key. */
  isPage: boolean;
  /** Whether the record's value is a stub, and the real value is in a segment. */
  isCold: boolean;
  database: number;
  typeByte: number;
  /** 0 means no expiry. */
  expireAtMs: number;
  buffer: Buffer;
  keyStart: number;
  keyEnd: number;
  valueEnd: number;
}

export interface SnapshotReaderOptions {
  /** Called before the keys and again before the pages. `entryCount` is the declared number and must not be trusted. */
  readonly onStart: (entryCount: number, isPages: boolean) => void;
  /** Stores an entry. Returns false for a duplicate key. */
  readonly onRecord: (record: SnapshotRecord) => boolean;
  readonly onEnd: () => void;
  readonly isKnownType: (typeByte: number, isPage: boolean) => boolean;
}

const PART_BYTES_MIN = 256;

export class SnapshotReader {
  readonly #options: SnapshotReaderOptions;
  readonly #record: SnapshotRecord = {
    isPage: false,
    isCold: false,
    database: 0,
    typeByte: 0,
    expireAtMs: 0,
    buffer: Buffer.alloc(0),
    keyStart: 0,
    keyEnd: 0,
    valueEnd: 0,
  };
  #state: "start" | "header" | "content" | "end" = "start";
  /** The number of contiguous bytes that the current state needs. */
  #needBytes = START_BYTES;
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
      if (this.#partBytes === 0 && this.#state === "header") {
        at = this.#takeRecords(piece, at);
        if (at === piece.length) return;
      }
      if (this.#partBytes === 0 && piece.length - at >= this.#needBytes) {
        const start = at;
        at += this.#needBytes;
        at -= this.#take(piece, start);
        continue;
      }
      at += this.#keepPart(piece, at);
      if (this.#partBytes === this.#needBytes) {
        this.#takePart();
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
    while (piece.length - at >= RECORD_HEADER_BYTES_MAX && piece[at] !== KIND_END) {
      const headerBytes = this.#takeKind(piece[at]);
      this.#takeEntryHeader(piece, at, headerBytes === RECORD_HEADER_BYTES_MAX);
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

  #takePart(): void {
    const part = this.#part;
    const partBytes = this.#partBytes;
    const missing = this.#take(part, 0);
    // A header that turns out to be longer is kept and completed.
    this.#partBytes = missing > 0 ? partBytes : 0;
    if (this.#partBytes === 0 && part.length > PART_BYTES_MIN) {
      this.#part = Buffer.alloc(0);
    }
  }

  /**
   * Consumes the bytes that the current state needs from `buffer[start...]`. Returns 0, or the number of bytes offered if the header turns
   * out to be longer. The caller must then offer them again with the rest.
   */
  #take(buffer: Buffer, start: number): number {
    if (this.#state === "start") {
      this.#takeStart(buffer, start);
      return 0;
    }
    if (this.#state === "content") {
      this.#takeContent(buffer, start);
      return 0;
    }
    return this.#takeHeader(buffer, start);
  }

  #takeStart(buffer: Buffer, start: number): void {
    for (let place = 0; place < MAGIC_BYTES.length; place += 1) {
      if (buffer[start + place] !== MAGIC_BYTES[place]) {
        throw malformed("it does not begin as one");
      }
    }
    const version = buffer[start + MAGIC_BYTES.length];
    if (version === 0 || version > FORMAT_VERSION) {
      throw malformed(`it has version ${version}, this program reads up to ${FORMAT_VERSION}`);
    }
    this.#hasPages = version !== FORMAT_VERSION_WITHOUT_PAGES;
    this.#hasColdValues =
      version >
      (this.#record.isPage
        ? FORMAT_VERSION_WITHOUT_COLD_PAGES
        : FORMAT_VERSION_WITHOUT_COLD_VALUES);
    if (version < FORMAT_VERSION_WITHOUT_FLUSHED_KEYS || this.#record.isPage)
      this.#databaseCount = 1;
    else
      this.#databaseCount = version > FORMAT_VERSION_WITHOUT_FLUSHED_KEYS ? PARTITIONS : DATABASES;
    const high = buffer.readUInt32LE(start + OFFSET_COUNT_HIGH);
    this.#entryCount = high * 2 ** 32 + buffer.readUInt32LE(start + OFFSET_COUNT_LOW);
    this.#recordCount = 0;
    this.#options.onStart(this.#entryCount, this.#record.isPage);
    this.#expectHeader();
  }

  #expectHeader(): void {
    this.#state = "header";
    this.#needBytes = 1;
  }

  #takeHeader(buffer: Buffer, start: number): number {
    if (buffer[start] === KIND_END) {
      this.#takeEnd();
      return 0;
    }
    const headerBytes = this.#takeKind(buffer[start]);
    if (this.#needBytes < headerBytes) {
      const given = this.#needBytes;
      this.#needBytes = headerBytes;
      return given;
    }
    this.#takeEntryHeader(buffer, start, headerBytes === RECORD_HEADER_BYTES_MAX);
    return 0;
  }

  /** Returns the length of the header that begins with this byte. */
  #takeKind(byte: number): number {
    const kind = byte & KIND_MASK;
    const database = databaseOfKind(byte);
    const isKnown = kind === KIND_ENTRY || kind === KIND_ENTRY_WITH_EXPIRY;
    const isCold = (byte & KIND_COLD) !== 0;
    if (!isKnown || database >= this.#databaseCount || (isCold && !this.#hasColdValues)) {
      throw malformed(`it has a record of unknown kind ${byte}`);
    }
    this.#record.database = database;
    this.#record.isCold = isCold;
    return kind === KIND_ENTRY ? RECORD_HEADER_BYTES : RECORD_HEADER_BYTES_MAX;
  }

  #takeEntryHeader(buffer: Buffer, start: number, hasExpiry: boolean): void {
    const record = this.#record;
    const keyLength = buffer.readUInt32LE(start + OFFSET_KEY_LENGTH);
    const valueLength = buffer.readUInt32LE(start + OFFSET_VALUE_LENGTH);
    record.typeByte = buffer[start + OFFSET_TYPE]!;
    record.expireAtMs = hasExpiry ? buffer.readDoubleLE(start + OFFSET_EXPIRY) : 0;
    if (!this.#options.isKnownType(record.typeByte, record.isPage)) {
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
      this.#takeContent(buffer, start);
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
    this.#expectHeader();
  }

  #takeEnd(): void {
    if (this.#recordCount !== this.#entryCount) {
      throw malformed(`it announces ${this.#entryCount} entries and has ${this.#recordCount}`);
    }
    if (this.#hasPages && !this.#record.isPage) {
      this.#record.isPage = true;
      this.#state = "start";
      this.#needBytes = START_BYTES;
      return;
    }
    this.#state = "end";
    this.#options.onEnd();
  }
}

function malformed(reason: string): KeyspaceError {
  return new KeyspaceError("RESTORE_MALFORMED", `the keyspace snapshot cannot be read: ${reason}`);
}
