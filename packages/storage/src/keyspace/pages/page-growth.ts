/**
 * Adds up how much the pages of collections have grown. A page does not know its key, so the key claims the sum when it gets its changed
 * roots back (`EntryMeter.claimPages`).
 */
import type { LiveEntries } from "../entries/live-entries.ts";
import type { EntryMeter, EntryRef } from "../entries/ports.ts";
import { exactBytes } from "../entries/store.ts";

export class PageGrowth implements EntryMeter {
  readonly #live: LiveEntries;
  readonly #isShared: (ref: EntryRef) => boolean;
  #bytes = 0;

  /** `isShared` recognizes a page that belongs to no collection. */
  constructor(live: LiveEntries, isShared: (ref: EntryRef) => boolean) {
    this.#live = live;
    this.#isShared = isShared;
  }

  get isOn(): boolean {
    return this.#live.meter !== null;
  }

  set isOn(isOn: boolean) {
    this.#live.meter = isOn ? this : null;
    this.#bytes = 0;
  }

  count(ref: EntryRef, sign: 1 | -1): void {
    if (!this.#isShared(ref)) this.#bytes += sign * exactBytes.bytesOf(this.#live.store, ref);
  }

  /** Pages of this size have left their collection, although they are freed later. */
  subtract(bytes: number): void {
    this.#bytes -= bytes;
  }

  /** Returns the growth since the last call. */
  take(): number {
    const bytes = this.#bytes;
    this.#bytes = 0;
    return bytes;
  }

  /** Runs a change of pages that no key may claim. */
  without(change: () => void): void {
    const { meter } = this.#live;
    this.#live.meter = null;
    try {
      change();
    } finally {
      this.#live.meter = meter;
    }
  }
}
