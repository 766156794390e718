/** Memory of the keyspace four bytes at a time, for short strings. */

const WORD_BYTES = 4;

/** To make a view takes longer than to copy several strings. It goes with its memory. */
const views = new WeakMap<Uint8Array, DataView>();

/** For memory that stays: each new one costs an entry in a table. */
export function wordsOf(bytes: Uint8Array): DataView {
  let view = views.get(bytes);
  if (view === undefined) {
    view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    views.set(bytes, view);
  }
  return view;
}

/** Copies `length` bytes, to other memory. */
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
  // It may have bytes in it that are there already.
  target.setInt32(at + last, source.getInt32(start + last, true), true);
}

/** What is longer is copied faster by the engine. */
export const WORD_COPY_BYTES_MAX = 99;
