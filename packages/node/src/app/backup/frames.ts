/**
 * The body of a backup. Frames are verified one by one, so the body can be streamed:
 *
 *   length u32, highest bit set in the last frame | tag (16) | bytes
 *
 * With a key, the bytes are encrypted and the tag is that of AES-256-GCM, so frames cannot be forged. Without a key,
 * the tag is a digest that detects accidental corruption. Both cover the header's digest, the frame's number and its
 * length, which detects frames that are reordered, taken from another file or missing at the end.
 */
import { createCipheriv, createDecipheriv, createHash, timingSafeEqual } from "node:crypto";
import type { ByteSource } from "./byte-source.ts";
import { BackupError } from "../export/errors.ts";

export const FRAME_BYTES: number = 256 * 1024;
const FRAME_BYTES_MAX: number = 1024 * 1024;
const TAG_BYTES = 16;
const HEAD_BYTES = 4 + TAG_BYTES;
const LAST = 0x80000000;

export interface FrameBinding {
  /** Null if the frames are not encrypted. */
  readonly key: Buffer | null;
  readonly headerDigest: Buffer;
}

/** Regroups the input into frames of `FRAME_BYTES`, followed by a shorter last frame. */
export async function* sealFrames(
  pieces: AsyncIterable<Buffer>,
  binding: FrameBinding,
): AsyncGenerator<Buffer> {
  let waiting: Buffer[] = [];
  let waitingBytes = 0;
  let number = 0;
  for await (const piece of pieces) {
    waiting.push(piece);
    waitingBytes += piece.length;
    if (waitingBytes < FRAME_BYTES) continue;
    const all = Buffer.concat(waiting);
    let at = 0;
    for (; all.length - at >= FRAME_BYTES; at += FRAME_BYTES) {
      yield seal(all.subarray(at, at + FRAME_BYTES), { binding, number: number++, isLast: false });
    }
    waiting = [all.subarray(at)];
    waitingBytes = all.length - at;
  }
  yield seal(Buffer.concat(waiting), { binding, number, isLast: true });
}

/** @throws BackupError CUT, DAMAGED */
export async function* openFrames(
  source: ByteSource,
  binding: FrameBinding,
): AsyncGenerator<Buffer> {
  for (let number = 0; ; number++) {
    const head = await source.read(HEAD_BYTES);
    const word = head.readUInt32LE(0);
    const isLast = word >= LAST;
    const length = isLast ? word - LAST : word;
    if (length > FRAME_BYTES_MAX) throw damaged(source, `a part claims ${length} bytes`);
    const bytes = await source.read(length);
    const opened = open({ head, bytes }, { binding, number, isLast });
    if (opened === null) throw damaged(source, "the checksum does not match");
    if (opened.length > 0) yield opened;
    if (!isLast) continue;
    if (await source.hasMore()) throw damaged(source, "there is data after its end");
    return;
  }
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
  const cipher = createCipheriv("aes-256-gcm", binding.key, nonceOf(number));
  cipher.setAAD(associated);
  const encrypted = cipher.update(bytes);
  cipher.final();
  return Buffer.concat([word, cipher.getAuthTag(), encrypted]);
}

/** Returns null if the tag does not match. */
function open(
  { head, bytes }: { readonly head: Buffer; readonly bytes: Buffer },
  place: FramePosition,
): Buffer | null {
  const { key } = place.binding;
  const tag = head.subarray(4);
  const associated = associatedData(place, head.subarray(0, 4));
  if (key === null) return timingSafeEqual(digest(associated, bytes), tag) ? bytes : null;
  const decipher = createDecipheriv("aes-256-gcm", key, nonceOf(place.number));
  decipher.setAAD(associated);
  decipher.setAuthTag(tag);
  const plain = decipher.update(bytes);
  try {
    decipher.final();
  } catch {
    // `final` throws if authentication fails.
    return null;
  }
  return plain;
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

function damaged(source: ByteSource, why: string): BackupError {
  return new BackupError(
    "DAMAGED",
    `${source.name} is corrupt before byte ${source.offset}: ${why}`,
  );
}
