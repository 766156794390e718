/**
 * Inserts or removes bytes in the value of a narrow entry, as nearly every write to a collection does. An entry is
 * narrow if it fits into one block of the arena, and otherwise wide. Each byte is moved only once, even if the entry
 * changes its size class.
 */
import { CHUNK_SHIFT, UNIT_MASK, sizeClassOf, type Arena } from "./arena.ts";
import { copyBytes, copyWords } from "./copy-bytes.ts";
import {
  FLAG_WIDE,
  headerBytes,
  LENGTH_BITS,
  LENGTH_MASK,
  NARROW_CONTENT_BYTES_MAX,
  WORD_LENGTHS,
} from "./entry-layout.ts";

/** A native copy is faster for longer ranges. */
const WORD_MOVED_BYTES_MAX = 256;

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
  const movedWord = (moved & UNIT_MASK) << 1;
  const to = movedWord << 2;
  copyBetween(arena, ref, start, cut, moved, to);
  copyBetween(arena, ref, cut + removed, end, moved, to + front + at + added);
  arena.words[moved >>> CHUNK_SHIFT][movedWord + WORD_LENGTHS] =
    keyLength | (result << LENGTH_BITS);
  arena.free(ref, front + length);
  return moved;
}

/** Copies `[start, end)` from the chunk of one block to the chunk of another. */
function copyBetween(
  arena: Arena,
  source: number,
  start: number,
  end: number,
  target: number,
  at: number,
): void {
  const { buffers } = arena;
  if (end - start <= WORD_MOVED_BYTES_MAX)
    copyWords(arena.viewOf(source), start, end - start, arena.viewOf(target), at);
  else copyBytes(buffers[source >>> CHUNK_SHIFT], start, end, buffers[target >>> CHUNK_SHIFT], at);
}
