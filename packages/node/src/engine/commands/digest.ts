/** The digest of DEBUG DIGEST, computed as in Redis. */

/** Returns the 20 bytes of a SHA-1 digest. It names scripts and compares the contents of keys, and protects nothing. */
export type Sha1 = (bytes: Uint8Array) => Buffer;

const DIGEST_BYTES = 20;

export class Digest {
  readonly bytes: Buffer = Buffer.alloc(DIGEST_BYTES);
  readonly #sha1: Sha1;

  constructor(sha1: Sha1) {
    this.#sha1 = sha1;
  }

  /** An empty digest, for a part that is added to this one as a whole. */
  part(): Digest {
    return new Digest(this.#sha1);
  }

  /** Mixes a part in. The order of calls does not affect the digest. */
  add(part: Uint8Array): void {
    const hash = this.#sha1(part);
    for (let index = 0; index < DIGEST_BYTES; index++) this.bytes[index] ^= hash[index];
  }

  /** Mixes a part in, so that the order of calls affects the digest. */
  append(part: Uint8Array | string): void {
    this.add(typeof part === "string" ? Buffer.from(part) : part);
    this.bytes.set(this.#sha1(this.bytes));
  }
}
