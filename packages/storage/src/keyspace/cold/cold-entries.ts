/** Moves values into segments, and says where they are. `LiveEntries` makes a value resident again before it is modified. */
import { COLD_KEY_BYTES_MAX } from "../entries/cold-stub.ts";
import type { LiveEntries } from "../entries/live-entries.ts";
import type { EntryRef } from "../entries/ports.ts";
import { mayBeCold } from "../values/stored-types.ts";
import type { ColdSegments } from "./cold-segments.ts";
import type { ColdPlace } from "./ports.ts";

/** A shorter value would free little more memory than its stub takes. */
export const COLD_VALUE_BYTES_MIN = 256;

export class ColdEntries {
  readonly segments: ColdSegments;
  readonly #live: LiveEntries;

  constructor(live: LiveEntries, segments: ColdSegments) {
    this.#live = live;
    this.segments = segments;
  }

  /** See `LiveEntries.movesStubs`. */
  set movesStubs(moves: boolean) {
    this.#live.movesStubs = moves;
  }

  isCold(ref: EntryRef): boolean {
    return this.#live.store.entries.wide.isCold(ref);
  }

  /** Whether the value is resident and of a kind that can move to disk. */
  isEligible(ref: EntryRef, bytesMin: number = COLD_VALUE_BYTES_MIN): boolean {
    const { entries } = this.#live.store;
    return (
      !entries.wide.isCold(ref) &&
      entries.valueLength(ref) >= bytesMin &&
      mayBeCold(entries.typeByte(ref)) &&
      entries.keyLength(ref) <= COLD_KEY_BYTES_MAX
    );
  }

  /** Returns 0 for a resident value. */
  segmentIdOf(ref: EntryRef): number {
    const { wide } = this.#live.store.entries;
    return wide.isCold(ref) ? wide.segmentIdOf(ref) : 0;
  }

  /** Returns null if reading the value never needs the disk, because it is resident or in the open segment. */
  placeOf(ref: EntryRef): ColdPlace | null {
    const { wide } = this.#live.store.entries;
    return wide.isCold(ref) ? this.segments.placeOf(wide.stubOf(ref)) : null;
  }

  /** Appends an eligible or already cold value to the open segment, and returns its new entry. */
  spill(ref: EntryRef, segmentBytes: number): EntryRef {
    const { segments } = this;
    const { entries } = this.#live.store;
    const start = entries.valueStart(ref);
    const value = entries.valueBuffer(ref).subarray(start, start + entries.valueLength(ref));
    const cold = this.#live.relocate(ref, segments.append(value, segmentBytes));
    if (segments.openBytes >= segmentBytes) segments.seal();
    return cold;
  }

  checkInvariants(): void {
    const { index, entries } = this.#live.store;
    const refs: EntryRef[] = [];
    index.walk(0, Infinity, (ref) => {
      if (this.isCold(ref)) refs.push(ref);
      return true;
    });
    this.segments.checkInvariants(refs.map((ref) => entries.wide.stubOf(ref)));
  }
}
