/**
 * The body of a backup. Frames are verified one by one, so the body can be streamed:
 *
 *   length u32, highest bit set in the last frame | tag (16) | bytes
 *
 * With a key, the bytes are encrypted and the tag is that of AES-256-GCM, so frames cannot be forged. Without a key,
 * the tag is a digest that detects accidental corruption. Both cover the header's digest, the frame's number and its
 * length, which detects frames that are reordered, taken from another file or missing at the end.
 */
import { beginDecryption, beginEncryption, isAuthentic } from "@ferrite/storage";
import { createHash, timingSafeEqual } from "node:crypto";
import { BackupError } from "../export/errors.ts";

/** Reads exact byte counts from a stream of buffers. */
export class ByteSource {
  /** The file name, for error messages. */
  readonly name: string;
  readonly #pieces: AsyncIterator<Buffer>;
  #held: Buffer = Buffer.alloc(0);
  /** The position of the next unread byte. */
  offset = 0;

  constructor(name: string, pieces: AsyncIterable<Buffer>) {
    this.name = name;
    this.#pieces = pieces[Symbol.asyncIterator]();
  }

  /** @throws BackupError CUT if the stream ends first */
  async read(length: number): Promise<Buffer> {
    const bytes = await this.peek(length);
    if (bytes.length < length) {
      throw new BackupError(
        "CUT",
        `${this.name} is truncated at byte ${this.offset + bytes.length}: it was not written or ` +
          "copied completely",
      );
    }
    this.#held = this.#held.subarray(length);
    this.offset += length;
    return bytes;
  }

  /** Returns the next bytes without consuming them. The result is shorter at the end of the stream. */
  async peek(length: number): Promise<Buffer> {
    const pieces = [this.#held];
    for (let heldBytes = this.#held.length; heldBytes < length;) {
      const next = await this.#pieces.next();
      if (next.done === true) break;
      pieces.push(next.value);
      heldBytes += next.value.length;
    }
    if (pieces.length > 1) this.#held = Buffer.concat(pieces);
    return this.#held.subarray(0, length);
  }

  async hasMore(): Promise<boolean> {
    return (await this.peek(1)).length > 0;
  }

  async close(): Promise<void> {
    await this.#pieces.return?.();
  }
}

export const FRAME_BYTES = 256 * 1024;
const FRAME_BYTES_MAX = 1024 * 1024;
/** The body bytes in each frame of a file with cold values. This is the unit that corruption destroys. */
export const BLOCK_BYTES = 16 * 1024;
/** The longest corrupt range after which an intact frame is still found. */
export const SEARCH_BYTES_MAX = 1024 * 1024;
/** Bounds the time of one such search to seconds. */
const SEARCH_HASHED_BYTES_MAX = 4 * 1024 ** 3;
const TAG_BYTES = 16;
const HEAD_BYTES = 4 + TAG_BYTES;
const LAST = 0x80000000;

export interface FrameBinding {
  /** Null if the frames are not encrypted. */
  readonly key: Buffer | null;
  readonly headerDigest: Buffer;
}

/** Regroups the input into parts of `partBytes`. The last part may be shorter, and is empty only if the input is. */
async function* partsOf(
  pieces: AsyncIterable<Buffer>,
  partBytes: number,
): AsyncGenerator<{ readonly bytes: Buffer; readonly isLast: boolean }> {
  let waiting: Buffer[] = [];
  let waitingBytes = 0;
  for await (const piece of pieces) {
    waiting.push(piece);
    waitingBytes += piece.length;
    if (waitingBytes <= partBytes) continue;
    const all = Buffer.concat(waiting);
    let at = 0;
    for (; all.length - at > partBytes; at += partBytes) {
      yield { bytes: all.subarray(at, at + partBytes), isLast: false };
    }
    waiting = [all.subarray(at)];
    waitingBytes = all.length - at;
  }
  yield { bytes: Buffer.concat(waiting), isLast: true };
}

export interface FrameLayout {
  /** The input bytes in each frame. */
  readonly partBytes: number;
  readonly compress: (part: Buffer) => Buffer;
}

/** Yields small frames in groups, so that the destination gets large writes. */
export async function* sealFrames(
  pieces: AsyncIterable<Buffer>,
  binding: FrameBinding,
  { partBytes, compress }: FrameLayout = { partBytes: FRAME_BYTES, compress: (part) => part },
): AsyncGenerator<Buffer> {
  const group: Buffer[] = [];
  let number = 0;
  for await (const { bytes, isLast } of partsOf(pieces, partBytes)) {
    group.push(seal(compress(bytes), { binding, number: number++, isLast }));
    if (isLast || group.length * partBytes >= FRAME_BYTES) yield Buffer.concat(group.splice(0));
  }
}

/** @throws BackupError CUT, DAMAGED */
export async function* openFrames(
  source: ByteSource,
  binding: FrameBinding,
): AsyncGenerator<Buffer> {
  for (let number = 0; ; number++) {
    const { bytes, isLast } = await readFrame(source, binding, number);
    if (bytes.length > 0) yield bytes;
    if (isLast) return await requireEnd(source);
  }
}

/**
 * Yields `count` frames, with an error in place of each corrupt or missing one. @throws BackupError DAMAGED if data
 * follows the last frame
 */
export async function* salvageFrames(
  source: ByteSource,
  binding: FrameBinding,
  count: number,
): AsyncGenerator<Buffer | BackupError> {
  for (let number = 0; number < count;) {
    try {
      yield (await readFrame(source, binding, number)).bytes;
      number++;
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      const next = await skipToIntactFrame(source, binding, { number, count });
      for (; number < next; number++) yield error;
      if (next === count) return;
    }
  }
  await requireEnd(source);
}

/** Consumes nothing if the frame is corrupt. @throws BackupError CUT, DAMAGED */
async function readFrame(
  source: ByteSource,
  binding: FrameBinding,
  number: number,
): Promise<{ readonly bytes: Buffer; readonly isLast: boolean }> {
  const head = await source.peek(HEAD_BYTES);
  const word = head.length < HEAD_BYTES ? 0 : head.readUInt32LE(0);
  const isLast = word >= LAST;
  const length = word % LAST;
  if (length > FRAME_BYTES_MAX) throw damaged(source, HEAD_BYTES, `a part claims ${length} bytes`);
  const frame = await source.peek(HEAD_BYTES + length);
  // For an incomplete frame, `read` below reports the truncation.
  const bytes =
    frame.length < HEAD_BYTES + length ? frame : open(frame, { binding, number, isLast });
  if (bytes === null) throw damaged(source, frame.length, "the checksum does not match");
  await source.read(HEAD_BYTES + length);
  return { bytes, isLast };
}

/**
 * Searches for the first intact frame after the corrupt frame `number`, whose length cannot be trusted. Returns its
 * number, or `count` if there is none within the limits.
 */
async function skipToIntactFrame(
  source: ByteSource,
  binding: FrameBinding,
  { number, count }: { readonly number: number; readonly count: number },
): Promise<number> {
  const window = await source.peek(SEARCH_BYTES_MAX);
  let hashedBytes = 0;
  for (let at = 1; at + HEAD_BYTES < window.length; at++) {
    const word = window.readUInt32LE(at);
    const length = word % LAST;
    if (length === 0 || length > 2 * BLOCK_BYTES || at + HEAD_BYTES + length > window.length)
      continue;
    const frame = window.subarray(at, at + HEAD_BYTES + length);
    const highest = Math.min(count - 1, number + Math.floor(at / HEAD_BYTES));
    for (let next = number + 1; next <= highest; next++) {
      hashedBytes += Math.max(length, BLOCK_BYTES);
      if (hashedBytes > SEARCH_HASHED_BYTES_MAX) return count;
      if (open(frame, { binding, number: next, isLast: word >= LAST }) === null) continue;
      await source.read(at);
      return next;
    }
  }
  return count;
}

async function requireEnd(source: ByteSource): Promise<void> {
  if (await source.hasMore()) throw damaged(source, 0, "there is data after its end");
}

interface FramePosition {
  readonly binding: FrameBinding;
  readonly number: number;
  readonly isLast: boolean;
}

function seal(bytes: Buffer, place: FramePosition): Buffer {
  const { binding, number, isLast } = place;
  const word = lengthWord(bytes.length, isLast);
  const associated = associatedData(place, word);
  if (binding.key === null) return Buffer.concat([word, digest(associated, bytes), bytes]);
  const cipher = beginEncryption({ key: binding.key, nonce: nonceOf(number), aad: associated });
  const encrypted = cipher.update(bytes);
  cipher.final();
  return Buffer.concat([word, cipher.getAuthTag(), encrypted]);
}

/** Returns null if the tag does not match. */
function open(frame: Buffer, place: FramePosition): Buffer | null {
  const { key } = place.binding;
  const tag = frame.subarray(4, HEAD_BYTES);
  const bytes = frame.subarray(HEAD_BYTES);
  const associated = associatedData(place, frame.subarray(0, 4));
  if (key === null) return timingSafeEqual(digest(associated, bytes), tag) ? bytes : null;
  const decipher = beginDecryption({ key, nonce: nonceOf(place.number), aad: associated }, tag);
  const plain = decipher.update(bytes);
  return isAuthentic(decipher) ? plain : null;
}

function lengthWord(length: number, isLast: boolean): Buffer {
  const word = Buffer.alloc(4);
  word.writeUInt32LE(isLast ? length + LAST : length);
  return word;
}

function associatedData({ binding, number }: FramePosition, word: Buffer): Buffer {
  return Buffer.concat([binding.headerDigest, nonceOf(number), word]);
}

/** Each backup has its own key, so the frame number is a unique GCM nonce. */
function nonceOf(number: number): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeBigUInt64LE(BigInt(number));
  return nonce;
}

function digest(associated: Buffer, bytes: Buffer): Buffer {
  return createHash("sha256").update(associated).update(bytes).digest().subarray(0, TAG_BYTES);
}

function damaged(source: ByteSource, aheadBytes: number, why: string): BackupError {
  return new BackupError(
    "DAMAGED",
    `${source.name} is corrupt before byte ${source.offset + aheadBytes}: ${why}`,
  );
}
