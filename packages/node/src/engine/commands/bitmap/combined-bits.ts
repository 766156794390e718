/** The operations of BITOP over strings of any length, in 64-bit words. V8 compiles the loops without allocating a bigint. */
import { copyBytes, type ByteRange } from "@ferrite/storage";

export type BitOperation = "and" | "or" | "xor" | "not" | "diff" | "diff1" | "andor" | "one";

/** The result is computed a block at a time, which stays in the CPU's cache. Copying a source into a block aligns and pads it. */
export const BLOCK_BYTES: number = 16 * 1024;
/** Each loop takes four words at a time. */
const STEP_BYTES = 32;

class Block {
  readonly words = new BigInt64Array(BLOCK_BYTES / 8);
  readonly bytes = Buffer.from(this.words.buffer);

  /** Takes `length` bytes from `offset` on. A shorter source counts as padded with zeros. */
  load({ buffer, start, end }: ByteRange, offset: number, length: number): BigInt64Array {
    const from = Math.min(start + offset, end);
    const copied = Math.min(length, end - from);
    copyBytes(buffer, from, from + copied, this.bytes, 0);
    if (copied < length) this.bytes.fill(0, copied, length);
    return this.words;
  }
}

const [result, source, other] = [new Block(), new Block(), new Block()];
const ALL_ONES = new BigInt64Array(BLOCK_BYTES / 8).fill(-1n);

/**
 * `length` is that of the longest source. `makeTarget` is called after the first block of every source has been read, so it may free
 * sources that are no longer than that. The target may also be one of the sources.
 */
export function combineBits(
  sources: readonly ByteRange[],
  operation: BitOperation,
  length: number,
  makeTarget: () => Pick<ByteRange, "buffer" | "start">,
): void {
  let target: ReturnType<typeof makeTarget> | undefined;
  for (let offset = 0; offset < length; offset += BLOCK_BYTES) {
    const blockLength = Math.min(length - offset, BLOCK_BYTES);
    combineBlock(sources, operation, offset, blockLength);
    target ??= makeTarget();
    result.bytes.copy(target.buffer, target.start + offset, 0, blockLength);
  }
}

function combineBlock(
  sources: readonly ByteRange[],
  operation: BitOperation,
  offset: number,
  length: number,
): void {
  const count = Math.ceil(length / STEP_BYTES) * (STEP_BYTES / 8);
  const words = result.load(sources[0], offset, length);
  if (operation === "not") return xor(words, ALL_ONES, count);
  // For ONE, `other` collects the bits that repeat. For DIFF, DIFF1 and ANDOR, it is the union of the other sources.
  const isPlain = operation === "and" || operation === "or" || operation === "xor";
  if (!isPlain) other.bytes.fill(0, 0, length);
  for (let index = 1; index < sources.length; index++) {
    const { start, end } = sources[index];
    if (start + offset >= end) {
      if (operation === "and") return void result.bytes.fill(0, 0, length);
      continue;
    }
    const next = source.load(sources[index], offset, length);
    if (operation === "and") and(words, next, count);
    else if (operation === "or") or(words, next, count);
    else if (operation === "xor") xor(words, next, count);
    else if (operation === "one") {
      for (let at = 0; at < count; at++) other.words[at] |= words[at] & next[at];
      or(words, next, count);
    } else or(other.words, next, count);
  }
  if (isPlain) return;
  if (operation === "diff1") xor(words, ALL_ONES, count);
  else if (operation !== "andor") xor(other.words, ALL_ONES, count);
  and(words, other.words, count);
}

function and(target: BigInt64Array, words: BigInt64Array, count: number): void {
  for (let at = 0; at < count; at += 4) {
    target[at] &= words[at];
    target[at + 1] &= words[at + 1];
    target[at + 2] &= words[at + 2];
    target[at + 3] &= words[at + 3];
  }
}

function or(target: BigInt64Array, words: BigInt64Array, count: number): void {
  for (let at = 0; at < count; at += 4) {
    target[at] |= words[at];
    target[at + 1] |= words[at + 1];
    target[at + 2] |= words[at + 2];
    target[at + 3] |= words[at + 3];
  }
}

function xor(target: BigInt64Array, words: BigInt64Array, count: number): void {
  for (let at = 0; at < count; at += 4) {
    target[at] ^= words[at];
    target[at + 1] ^= words[at + 1];
    target[at + 2] ^= words[at + 2];
    target[at + 3] ^= words[at + 3];
  }
}
