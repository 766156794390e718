/**
 * A strict DER (X.690) reader. The ASN.1 library fails on lists of more than 10,000 elements, and decodes names
 * leniently, which is a security hole.
 *
 *   +-----+----------------------+-----------------+
 *   | tag | length               | content         |
 *   |     | < 0x80: itself       |                 |
 *   |     | 0x8n: n bytes follow |                 |
 *   +-----+----------------------+-----------------+
 *
 * It accepts only one-byte tags and definite lengths in their shortest form, so that the same bytes have only one
 * interpretation.
 */

export const TAG = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  objectIdentifier: 0x06,
  enumerated: 0x0a,
  utf8String: 0x0c,
  numericString: 0x12,
  printableString: 0x13,
  teletexString: 0x14,
  ia5String: 0x16,
  utcTime: 0x17,
  generalizedTime: 0x18,
  visibleString: 0x1a,
  universalString: 0x1c,
  bmpString: 0x1e,
  sequence: 0x30,
  set: 0x31,
} as const;

/** The bytes are not DER, or do not have the expected structure. */
export class DerError extends Error {
  override readonly name = "DerError";
}

/** One element. Its buffer views are created on demand. */
export class DerElement {
  readonly tag: number;
  readonly #bytes: Buffer;
  readonly #start: number;
  readonly #contentStart: number;
  readonly #end: number;

  constructor(bytes: Buffer, start: number, contentStart: number, end: number) {
    this.tag = bytes[start];
    this.#bytes = bytes;
    this.#start = start;
    this.#contentStart = contentStart;
    this.#end = end;
  }

  get content(): Buffer {
    return this.#bytes.subarray(this.#contentStart, this.#end);
  }

  /** Includes the tag and length. */
  get whole(): Buffer {
    return this.#bytes.subarray(this.#start, this.#end);
  }
}

export class DerReader {
  #bytes: Buffer;
  /** The offset after the last element read. */
  #at = 0;
  #end: number;
  #start = 0;
  #contentStart = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#end = bytes.length;
  }

  get isDone(): boolean {
    return this.#at === this.#end;
  }

  /** Null at the end. */
  get nextTag(): number | null {
    return this.isDone ? null : this.#bytes[this.#at];
  }

  /** The content offsets of the last element read. */
  get contentStart(): number {
    return this.#contentStart;
  }

  get contentEnd(): number {
    return this.#at;
  }

  /** @throws DerError at the end, on an indefinite or overlong length, and on an unexpected tag */
  next(expectedTag?: number): DerElement {
    this.step(expectedTag);
    return new DerElement(this.#bytes, this.#start, this.#contentStart, this.#at);
  }

  /** Advances like `next` without allocating, for lists of a million entries. @throws DerError */
  step(expectedTag?: number): void {
    const bytes = this.#bytes;
    const start = this.#at;
    if (start + 2 > this.#end) throw new DerError("the data ends too early");
    const tag = bytes[start];
    if ((tag & 0x1f) === 0x1f) throw new DerError("a tag of several bytes");
    if (expectedTag !== undefined && tag !== expectedTag) {
      throw new DerError(`tag 0x${tag.toString(16)} where 0x${expectedTag.toString(16)} is wanted`);
    }
    const first = bytes[start + 1];
    const lengthBytes = first < 0x80 ? 0 : first & 0x7f;
    const length = lengthBytes === 0 ? first : this.#longLength(start + 2, lengthBytes);
    const from = start + 2 + lengthBytes;
    if (first === 0x80 || from + length > this.#end) throw new DerError("a wrong length");
    this.#start = start;
    this.#contentStart = from;
    this.#at = from + length;
  }

  /** Points this reader at the content of the last element that `outer` read. */
  enter(outer: DerReader): void {
    this.#bytes = outer.#bytes;
    this.#at = outer.#contentStart;
    this.#end = outer.#at;
  }

  /** Reads the next element only if it has this tag. */
  optional(tag: number): DerElement | null {
    return this.nextTag === tag ? this.next(tag) : null;
  }

  /** @throws DerError if bytes remain */
  end(): void {
    if (!this.isDone) throw new DerError("more data than expected");
  }

  #longLength(at: number, count: number): number {
    if (count > 4 || at + count > this.#end) throw new DerError("a wrong length");
    const length = this.#bytes.readUIntBE(at, count);
    if (length < 0x80 || length < 2 ** (8 * (count - 1))) throw new DerError("an overlong length");
    return length;
  }
}

/** Every element of a SEQUENCE OF or SET OF. */
export function elementsOf(content: Buffer): readonly DerElement[] {
  const reader = new DerReader(content);
  const elements: DerElement[] = [];
  while (!reader.isDone) elements.push(reader.next());
  return elements;
}
