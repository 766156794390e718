/**
 * Encrypts and decrypts the bodies of log records. The tag follows the ciphertext inside the body, so the body's checksum covers both,
 * and a torn write can be detected without a key:
 *
 *    0        64                                       extent
 *    +--------+--------------------+----------+---- .. ----+----------+
 *    | header | entries, hard state| tag (16) | zeros      | end mark |
 *    +--------+--------------------+----------+---- .. ----+----------+
 *             |<---- encrypted --->|
 *             |<---------- bodySize --------->|
 *
 *    nonce (12): salt of this opening (8, first bit set) | low 32 bits of the record's sequence
 *    AAD:        the file's context (32) | header bytes 0..55, the body's checksum as zeros
 *
 * Nonces are unique under a data key, which belongs to one segment. The sequence number alone is not enough, because a torn record is
 * erased at the next start, and its sequence number is reused for other data. Each opening of a segment for writing therefore draws a
 * salt of 63 random bits. Within an opening, sequence numbers only grow (a failed write is retried with identical bytes or stops the
 * log), and a segment has fewer than 2^32 records. Two openings draw the same salt with probability 2^-63. A counter stored in the file
 * would repeat if an older copy of the disk were restored; a random salt does not. The segment header's nonce has its first bit clear
 * (segment-format.ts).
 */
import { createSecretKey, type KeyObject } from "node:crypto";
import { beginEncryption, nonceBytes, unseal } from "../encryption/aead.ts";
import { fileContextBytes, type FileKey, type RandomBytes } from "../encryption/file-envelope.ts";
import { recordHeaderBytes } from "./record-format.ts";

/** Bytes of a record's header that the tag covers: all but its own checksum and end mark. */
const coveredHeaderBytes = 56;
const sequenceAt = 8;
const sequenceBytes = 4;
const bodyChecksumAt = 40;
const saltAt = 48;
const saltBytes = 8;
/** Long bodies are encrypted in pieces of this size, so that each is copied back while it is still in the CPU cache. */
const pieceBytes = 128 * 1024;

/** The key, nonce and AAD for a record. The arrays are reused for each record. */
class RecordParameters {
  readonly key: KeyObject;
  readonly nonce: Uint8Array = new Uint8Array(nonceBytes);
  readonly aad: Uint8Array = new Uint8Array(fileContextBytes + coveredHeaderBytes);

  constructor(key: FileKey) {
    this.key = createSecretKey(key.bytes);
    this.aad.set(key.context, 0);
  }

  /** Derives the nonce and AAD from a header that is complete except for its checksums. */
  take(header: Uint8Array): this {
    this.aad.set(header.subarray(0, coveredHeaderBytes), fileContextBytes);
    this.aad.fill(0, fileContextBytes + bodyChecksumAt, fileContextBytes + bodyChecksumAt + 4);
    this.nonce.set(header.subarray(saltAt, saltAt + saltBytes), 0);
    this.nonce.set(header.subarray(sequenceAt, sequenceAt + sequenceBytes), saltBytes);
    return this;
  }
}

/** Encrypts the records that are written to a segment between opening and closing it. */
export class RecordSealer {
  readonly #parameters: RecordParameters;
  readonly #salt: Uint8Array;

  constructor(key: FileKey, randomBytes: RandomBytes) {
    this.#parameters = new RecordParameters(key);
    this.#salt = Uint8Array.from(randomBytes(saltBytes));
    this.#salt[0] |= 0x80;
  }

  /**
   * Encrypts the body in place and appends the tag. The header must be complete except for the checksums and the salt, which this
   * method writes.
   */
  seal(record: Uint8Array, bodyBytes: number): void {
    record.set(this.#salt, saltAt);
    const cipher = beginEncryption(this.#parameters.take(record));
    const bodyEnd = recordHeaderBytes + bodyBytes;
    for (let at = recordHeaderBytes; at < bodyEnd; at += pieceBytes) {
      record.set(cipher.update(record.subarray(at, Math.min(at + pieceBytes, bodyEnd))), at);
    }
    cipher.final();
    record.set(cipher.getAuthTag(), bodyEnd);
  }
}

/** Decrypts the records of one segment. */
export class RecordOpener {
  readonly #parameters: RecordParameters;

  constructor(key: FileKey) {
    this.#parameters = new RecordParameters(key);
  }

  /** Returns a plaintext copy of `body`, which ends with the tag, or null if authentication fails. */
  open(header: Uint8Array, body: Uint8Array): Uint8Array | null {
    return unseal(this.#parameters.take(header), body);
  }
}
