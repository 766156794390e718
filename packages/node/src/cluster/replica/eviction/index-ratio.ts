/**
 * The bytes of search indexes per byte of data. An index frees the memory of an evicted key a moment after the eviction, so the
 * measured ratio is too high until then, and following it would evict ever more keys. The ratio therefore falls at once, but rises only
 * after it has been exceeded for `RISE_DELAY_MS`.
 */
const RISE_DELAY_MS = 1000;

export class IndexRatio {
  #ratio = 0;
  #confirmedAtMs = -Infinity;

  update(indexBytes: number, dataBytes: number, nowMs: number): number {
    const measured = dataBytes === 0 ? 0 : indexBytes / dataBytes;
    if (measured <= this.#ratio || nowMs - this.#confirmedAtMs >= RISE_DELAY_MS) {
      this.#ratio = measured;
      this.#confirmedAtMs = nowMs;
    }
    return this.#ratio;
  }
}
