/** Moves values into segments, and says where they are. `LiveEntries` makes a value resident again before it is modified. */
import { COLD_KEY_BYTES_MAX, type Stub } from "../entries/entry-layout.ts";
import type { LiveEntries } from "../entries/live-entries.ts";
import type { EntryRef } from "../entries/ports.ts";
import type { Journal } from "../journal.ts";
import type { CollectionEntries } from "../values/collection-entries.ts";
import { mayBeCold, type Collections } from "../values/stored-types.ts";
import { ColdPages } from "./cold-pages.ts";
import { ColdReturns } from "./cold-returns.ts";
import type { ColdSegments, ColdPlace } from "./cold-segments.ts";

/** A shorter value would free little more memory than its stub takes. */
export const COLD_VALUE_BYTES_MIN = 256;

export class ColdEntries {
  readonly segments: ColdSegments;
  /** The methods of this class concern whole values. A value with pages is never cold as a whole. */
  readonly pages: ColdPages;
  readonly returns: ColdReturns;
  /** Whether the feature level lets pages move. */
  movesPages = true;
  readonly #live: LiveEntries;
  readonly #pagesLive: LiveEntries;

  constructor(
    entries: CollectionEntries,
    collections: Collections,
    segments: ColdSegments,
    journal: Journal,
  ) {
    this.#live = entries.live;
    this.#pagesLive = entries.pages.live;
    this.segments = segments;
    this.pages = new ColdPages(entries, collections, segments);
    this.returns = new ColdReturns(entries.live, entries.pages, segments, journal);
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

  /** Visits all parts of a value that are in sealed segments. `pageId` is 0 for a whole value. */
  forEachPlace(ref: EntryRef, visit: (place: ColdPlace, pageId: number) => void): void {
    const place = this.placeOf(ref);
    if (place === null) this.pages.forEachPlace(ref, visit);
    else visit(place, 0);
  }

  /** The places that any access to the value's elements is likely to need: the value, or the only leaf of a small collection's tree. */
  firstPlaces(ref: EntryRef): ColdPlace[] {
    const place = this.placeOf(ref);
    if (place !== null) return [place];
    const places: ColdPlace[] = [];
    this.pages.forEachPlace(ref, (leaf) => places.push(leaf), true);
    return places;
  }

  /** Announces a read of the value's `firstPlaces`, and returns whether it would throw. See `ColdValues.expect`. */
  expect(ref: EntryRef): boolean {
    return this.firstPlaces(ref).filter((place) => this.segments.expect(place)).length > 0;
  }

  /** Appends an eligible or already cold value to the open segment, and returns its new entry. */
  spill(ref: EntryRef, segmentBytes: number): EntryRef {
    const { segments } = this;
    const value = this.#live.store.entries.valueBytes(ref);
    const cold = this.#live.relocate(ref, segments.append(value, segmentBytes));
    if (segments.openBytes >= segmentBytes) segments.seal();
    return cold;
  }

  checkInvariants(): void {
    const stubs: Stub[] = [];
    for (const { index, entries } of [this.#live.store, this.#pagesLive.store]) {
      index.forEach((ref) => {
        if (entries.wide.isCold(ref)) stubs.push(entries.wide.stubOf(ref));
      });
    }
    this.segments.checkInvariants(stubs);
  }
}
