/**
 * Inserts or removes bytes in the value of a narrow entry, as nearly every write to a collection does. An entry is
 * narrow if it fits into one block of the arena, and otherwise wide. Each byte is moved only once, even if the entry
 * changes its size class.
 */
import { CHUNK_SHIFT, UNIT_MASK, type Arena } from "./arena.ts";
import { copyBytes } from "./copy-bytes.ts";
import {
  FLAG_WIDE,
  headerBytes,
  LENGTH_BITS,
  LENGTH_MASK,
  NARROW_CONTENT_BYTES_MAX,
  WORD_LENGTHS,
} from "./entry-layout.ts";
import { sizeClassOf } from "./size-classes.ts";

/**
 * Replaces `removed` bytes at offset `at` of the value with `added` uninitialized bytes, and returns the entry, which may have moved.
 * Returns 0 without a change if the entry is or would become wide.
 */
export function spliceNarrow(
  arena: Arena,
  ref: number,
  at: number,
  removed: number,
  added: number,
): number {
  const words = arena.words[ref >>> CHUNK_SHIFT];
  const word = (ref & UNIT_MASK) << 1;
  const flags = words[word];
  if ((flags & FLAG_WIDE) !== 0) return 0;
  const lengths = words[word + WORD_LENGTHS];
  const keyLength = lengths & LENGTH_MASK;
  const length = lengths >>> LENGTH_BITS;
  const result = length - removed + added;
  if (keyLength + result > NARROW_CONTENT_BYTES_MAX) return 0;

  const buffer = arena.buffers[ref >>> CHUNK_SHIFT];
  const front = headerBytes(flags) + keyLength;
  const start = word << 2;
  const cut = start + front + at;
  const end = start + front + length;
  if (sizeClassOf(front + result) === sizeClassOf(front + length)) {
    if (removed !== added && cut + removed < end)
      buffer.copyWithin(cut + added, cut + removed, end);
    words[word + WORD_LENGTHS] = keyLength | (result << LENGTH_BITS);
    return ref;
  }
  const moved = arena.allocate(front + result);
  const target = arena.buffers[moved >>> CHUNK_SHIFT];
  const movedWord = (moved & UNIT_MASK) << 1;
  const to = movedWord << 2;
  copyBytes(buffer, start, cut, target, to);
  copyBytes(buffer, cut + removed, end, target, to + front + at + added);
  arena.words[moved >>> CHUNK_SHIFT][movedWord + WORD_LENGTHS] =
    keyLength | (result << LENGTH_BITS);
  arena.free(ref, front + length);
  return moved;
}
