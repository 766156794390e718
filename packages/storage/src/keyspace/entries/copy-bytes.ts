/** Copies ranges of bytes, with loops for the lengths at which a native call is slower. */

/** Up to this length, a loop is faster than a native copy (on Node 22: 37 ns per call, 1.2 ns per byte). */
const LOOP_COPY_BYTES_MAX = 24;

/** Copies `source[start, end)` to `target[at...]`; the ranges may overlap. */
export function copyBytes(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
): void {
  if (end - start <= LOOP_COPY_BYTES_MAX && source !== target) {
    for (let from = start; from < end; from += 1) {
      target[at + from - start] = source[from];
    }
    return;
  }
  Buffer.prototype.copy.call(source, target, at, start, end);
}

const WORD_BYTES = 4;

/** Creating a view costs more than copying several strings, so views are cached for the lifetime of their memory. */
const views = new WeakMap<Uint8Array, DataView>();

/** Use this only for long-lived memory, because each new array adds a cache entry. */
export function wordsOf(bytes: Uint8Array): DataView {
  let view = views.get(bytes);
  if (view === undefined) {
    view = viewOf(bytes);
    views.set(bytes, view);
  }
  return view;
}

/** Copies short strings word by word. The source and target ranges must not overlap. */
export function copyWords(
  source: DataView,
  start: number,
  length: number,
  target: DataView,
  at: number,
): void {
  const last = length - WORD_BYTES;
  if (last < 0) {
    for (let byte = 0; byte < length; byte += 1) {
      target.setUint8(at + byte, source.getUint8(start + byte));
    }
    return;
  }
  let done = 0;
  for (; done + 3 * WORD_BYTES < last; done += 4 * WORD_BYTES) {
    target.setBigInt64(at + done, source.getBigInt64(start + done, true), true);
    target.setBigInt64(at + done + 8, source.getBigInt64(start + done + 8, true), true);
  }
  for (; done < last; done += WORD_BYTES) {
    target.setInt32(at + done, source.getInt32(start + done, true), true);
  }
  // The last word may overlap bytes that are already copied.
  target.setInt32(at + last, source.getInt32(start + last, true), true);
}

/** A native copy is faster for longer strings. */
export const WORD_COPY_BYTES_MAX = 99;

export function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}
