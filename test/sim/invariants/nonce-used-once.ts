/**
 * No two messages are encrypted with the same data key and nonce, which would reveal both and the authentication key.
 * Checked on every write of a record or segment header, even if a crash then loses the write.
 */
const HEADER_BYTES = 512;
const ENCRYPTED_FLAG = 2;
/** Offsets of the flags and the wrapped data key in a segment header (packages/storage, segment-format.ts). */
const FLAGS_AT = 10;
const SLOT = { start: 280, end: 352 } as const;
/** Offsets of the flags, the checksum and the two parts of the nonce in a record (record-format.ts). */
const RECORD_FLAGS_AT = 5;
const RECORD_CHECKSUM_AT = 56;
const SEQUENCE = { start: 8, end: 12 } as const;
const SALT = { start: 48, end: 56 } as const;

export class NonceUsedOnce {
  readonly #node: string;
  /** The data key of each segment, identified by its wrapped bytes. */
  readonly #keys: Map<string, string> = new Map();
  /** Maps a data key and nonce to the checksum of the message written with them. */
  readonly #used: Map<string, number> = new Map();

  readonly #report: (sentence: string) => void;

  /** `report` is called for each reuse. It must not throw, because the writer would treat that as a disk failure. */
  constructor(node: string, report: (sentence: string) => void) {
    this.#node = node;
    this.#report = report;
  }

  written(path: string, bytes: Uint8Array, position: number): void {
    if (!path.endsWith(".log")) return;
    const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    if (position === 0) this.#headerWritten(path, view);
    else if (position >= HEADER_BYTES) this.#recordWritten(path, view);
  }

  #headerWritten(path: string, header: Buffer): void {
    const isHeader = header.length === HEADER_BYTES && (header[FLAGS_AT] & ENCRYPTED_FLAG) !== 0;
    if (!isHeader) {
      this.#keys.delete(path);
      return;
    }
    const key = header.toString("latin1", SLOT.start, SLOT.end);
    this.#keys.set(path, key);
    this.#use(path, key, header.readUInt32LE(HEADER_BYTES - 8));
  }

  #recordWritten(path: string, record: Buffer): void {
    const key = this.#keys.get(path);
    const isRecord = key !== undefined && (record[RECORD_FLAGS_AT] & ENCRYPTED_FLAG) !== 0;
    if (!isRecord) return;
    const salt = record.toString("latin1", SALT.start, SALT.end);
    const sequence = record.toString("latin1", SEQUENCE.start, SEQUENCE.end);
    this.#use(path, key + salt + sequence, record.readUInt32LE(RECORD_CHECKSUM_AT));
  }

  #use(path: string, message: string, checksum: number): void {
    const before = this.#used.get(message);
    if (before !== undefined && before !== checksum) {
      this.#report(
        `nonce used once: ${this.#node} encrypts two messages under one key and nonce in ${path}`,
      );
    }
    this.#used.set(message, checksum);
  }
}
