/**
 * The encoding of a cache entry as a string value. All numbers are little-endian.
 *
 *   byte  0        1          2            4              8            12          16           20       24        28
 *         | format | exponent | dimensions | question u32 | answer u32 | parts u32 | tokens u32 | ms u32 | far u32 | 0 u32 |
 *   32    | embedding | question, UTF-8 | answer, UTF-8 | where each part of the answer ends, u32 |
 *
 * In the header, `question` and `answer` are byte lengths, and `parts` counts the chunks of a streamed response. In
 * format 1 the embedding is one float32 per dimension, and `exponent` and `far` are 0. In format 2 it is packed, and
 * those two fields hold its `Packing` (packed-floats.ts). Creation and expiry times come from the key.
 */
import { packedBytes, packFloats, packingOf, unpackFloats } from "./packed-floats.ts";

const PLAIN_FORMAT = 1;
const FORMAT = 2;
const HEAD_BYTES = 32;
const FLOAT_BYTES = 4;
const END_BYTES = 4;
export const DIMENSIONS_MAX = 4096;

export interface CacheEntry {
  readonly embedding: Float32Array;
  readonly question: string;
  readonly answer: string;
  /** The end of each part, in bytes; empty if the response was not streamed. */
  readonly partEnds: readonly number[];
  /** What the response cost the language model; 0 if unknown. */
  readonly tokens: number;
  readonly milliseconds: number;
}

/** Uses format 2 only if it is shorter, which it is not for many zeros. */
export function writeCacheEntry(answer: CacheEntry): Buffer {
  const { embedding, partEnds } = answer;
  const packing = packingOf(embedding);
  const { greatestExponent, farCount } = packing;
  const isPacked = packedBytes(embedding.length, farCount) < embedding.byteLength;
  const questionAt =
    HEAD_BYTES + (isPacked ? packedBytes(embedding.length, farCount) : embedding.byteLength);
  const questionBytes = Buffer.byteLength(answer.question);
  const textBytes = Buffer.byteLength(answer.answer);
  const bytes = Buffer.allocUnsafe(
    questionAt + questionBytes + textBytes + partEnds.length * END_BYTES,
  );
  bytes[0] = isPacked ? FORMAT : PLAIN_FORMAT;
  bytes[1] = isPacked ? greatestExponent : 0;
  bytes.writeUInt16LE(embedding.length, 2);
  bytes.writeUInt32LE(questionBytes, 4);
  bytes.writeUInt32LE(textBytes, 8);
  bytes.writeUInt32LE(partEnds.length, 12);
  bytes.writeUInt32LE(answer.tokens, 16);
  bytes.writeUInt32LE(answer.milliseconds, 20);
  bytes.writeUInt32LE(isPacked ? farCount : 0, 24);
  bytes.writeUInt32LE(0, 28);
  if (isPacked) packFloats(embedding, packing, bytes, HEAD_BYTES);
  else
    bytes.set(
      new Uint8Array(embedding.buffer, embedding.byteOffset, embedding.byteLength),
      HEAD_BYTES,
    );
  let at = questionAt + bytes.write(answer.question, questionAt);
  at += bytes.write(answer.answer, at);
  for (const end of partEnds) at = bytes.writeUInt32LE(end, at);
  return bytes;
}

/** Returns null if the bytes are not a valid entry. */
export function readAnswer(bytes: Buffer): CacheEntry | null {
  const embedding = new Float32Array(dimensionsIn(bytes));
  if (copyEmbedding(bytes, embedding) === 0) return null;
  const questionAt = questionStart(bytes);
  const answerAt = questionAt + bytes.readUInt32LE(4);
  const partsAt = answerAt + bytes.readUInt32LE(8);
  const partEnds = Array.from({ length: bytes.readUInt32LE(12) }, (_, part) =>
    bytes.readUInt32LE(partsAt + part * END_BYTES),
  );
  return {
    embedding,
    question: bytes.toString("utf8", questionAt, answerAt),
    answer: bytes.toString("utf8", answerAt, partsAt),
    partEnds,
    tokens: bytes.readUInt32LE(16),
    milliseconds: bytes.readUInt32LE(20),
  };
}

/** Copies the embedding to the start of `target` and returns its dimensions, or 0 for an invalid entry. */
export function copyEmbedding(bytes: Buffer, target: Float32Array): number {
  const dimensions = dimensionsIn(bytes);
  if (dimensions === 0) return 0;
  if (bytes[0] === FORMAT) {
    const packing = { greatestExponent: bytes[1], farCount: bytes.readUInt32LE(24) };
    const isWhole = unpackFloats(bytes, HEAD_BYTES, packing, target.subarray(0, dimensions));
    return isWhole ? dimensions : 0;
  }
  const into = new Uint8Array(target.buffer, target.byteOffset, dimensions * FLOAT_BYTES);
  bytes.copy(into, 0, HEAD_BYTES, HEAD_BYTES + into.length);
  return dimensions;
}

/** Returns null for an invalid entry, or a question longer than `bytesMax`. */
export function readQuestion(bytes: Buffer, bytesMax: number): string | null {
  if (dimensionsIn(bytes) === 0) return null;
  const length = bytes.readUInt32LE(4);
  const start = questionStart(bytes);
  return length > bytesMax ? null : bytes.toString("utf8", start, start + length);
}

/** Returns 0 for an invalid entry. */
export function dimensionsIn(bytes: Buffer): number {
  if (bytes.length < HEAD_BYTES || (bytes[0] !== FORMAT && bytes[0] !== PLAIN_FORMAT)) return 0;
  const dimensions = bytes.readUInt16LE(2);
  const textBytes = bytes.readUInt32LE(4) + bytes.readUInt32LE(8);
  const sizeBytes = questionStart(bytes) + textBytes + bytes.readUInt32LE(12) * END_BYTES;
  return bytes.length === sizeBytes && dimensions <= DIMENSIONS_MAX ? dimensions : 0;
}

function questionStart(bytes: Buffer): number {
  const dimensions = bytes.readUInt16LE(2);
  if (bytes[0] === PLAIN_FORMAT) return HEAD_BYTES + dimensions * FLOAT_BYTES;
  return HEAD_BYTES + packedBytes(dimensions, bytes.readUInt32LE(24));
}
