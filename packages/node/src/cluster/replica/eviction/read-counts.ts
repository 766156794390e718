/**
 * Finds the cold values and pages that this node reads often. Reads that follow each other closely count once, because a
 * command reads its value many times, and a scan reads each page with several commands.
 */
import type { ColdName, ColdPlace, ColdReadCounter } from "@ferrite/storage";

/** A value is popular after this many reads, each at least `READ_GAP_MS_MIN` and at most `READ_GAP_MS_MAX` after the previous one. */
export const POPULAR_READS = 6;
export const READ_GAP_MS_MIN = 100;
export const READ_GAP_MS_MAX = 30_000;
/** A value keeps its slot until it is popular or is not read any more. Others with the same slot are not counted meanwhile. */
const SLOT_BITS = 16;
/** The limit on the popular values that wait for the next report. Further ones are counted anew. */
export const REPORTED_MAX = 1024;

export interface PopularValue extends ColdName {
  /** The time from the first of its counted reads to the last. */
  readonly spanMs: number;
}

/** The fields of a slot. Times are milliseconds modulo 2^32. */
const [TAG, READS, FIRST_MS, LAST_MS, FIELDS] = [0, 1, 2, 3, 4];

export class ReadCounts implements ColdReadCounter {
  /** The time of the current tick. */
  nowMs = 0;
  readonly found: PopularValue[] = [];
  /** Allocated at the first read of a cold value. */
  #slots: Int32Array | null = null;
  #spanMs = 0;

  counts({ segmentId, offsetBytes }: ColdPlace): boolean {
    const slots = (this.#slots ??= new Int32Array(FIELDS << SLOT_BITS));
    const mixed = Math.imul(Math.imul(segmentId, 0x9e3779b1) ^ offsetBytes, 0x85ebca6b);
    const tag = Math.imul(mixed ^ (mixed >>> 15), 0xc2b2ae35);
    const at = (tag >>> (32 - SLOT_BITS)) * FIELDS;
    const nowMs = this.nowMs | 0;
    const gapMs = (nowMs - slots[at + LAST_MS]) >>> 0;
    if (slots[at + READS] === 0 || gapMs > READ_GAP_MS_MAX) {
      slots[at + TAG] = tag;
      slots[at + READS] = 0;
      slots[at + FIRST_MS] = nowMs;
    } else if (slots[at + TAG] !== tag || gapMs < READ_GAP_MS_MIN) return false;
    slots[at + LAST_MS] = nowMs;
    if (++slots[at + READS] < POPULAR_READS) return false;
    slots[at + READS] = 0;
    this.#spanMs = (nowMs - slots[at + FIRST_MS]) >>> 0;
    return this.found.length < REPORTED_MAX;
  }

  popular(name: ColdName): void {
    this.found.push({ ...name, spanMs: this.#spanMs });
  }
}
