/**
 * Counts the keys and bytes under chosen key prefixes and in each database, for memory quotas. The figures follow from the entries, so
 * snapshots omit them. A key's bytes are its `Sizes.exactBytes`, which includes cold values. See "Usage by prefix" in DESIGN.md.
 */
import { PARTITIONS } from "./entries/entry-layout.ts";
import { assertInvariant } from "./entries/errors.ts";
import type { LiveEntries } from "./entries/live-entries.ts";
import type { EntryMeter, EntryRef } from "./entries/ports.ts";
import { exactBytes } from "./entries/store.ts";
import type { Journal } from "./journal.ts";
import type { Pages } from "./pages/pages.ts";
import type { Sizes } from "./sizes.ts";

/** The last two count only the keys that are not blessed. */
export const UsageFigure = { Bytes: 0, Keys: 1, EvictableKeys: 2, VolatileKeys: 3 } as const;
export type UsageFigure = (typeof UsageFigure)[keyof typeof UsageFigure];
const FIGURES = 4;

/** Stands for all keys of a database where the index of a prefix is expected, and for a key that has none of the prefixes. */
export const NO_PREFIX = -1;

interface PrefixNode {
  /** The index of the prefix that ends here. */
  index: number;
  readonly next: Map<number, PrefixNode>;
}

const newNode = (): PrefixNode => ({ index: NO_PREFIX, next: new Map() });

export class KeyUsage implements EntryMeter {
  readonly #live: LiveEntries;
  readonly #pages: Pages;
  readonly #sizes: Sizes;
  readonly #journal: Journal;
  #prefixes: readonly string[] = [];
  #countsDatabases = false;
  #root: PrefixNode = newNode();
  /** One row for all keys, and one for each prefix. A row has the figures of each partition, so SWAPDB changes none. */
  #figures: Float64Array = new Float64Array(PARTITIONS * FIGURES);
  /** The former values of the figures that the open request has changed, by their positions. */
  readonly #before = new Map<number, number>();

  constructor(live: LiveEntries, pages: Pages, sizes: Sizes, journal: Journal) {
    this.#live = live;
    this.#pages = pages;
    this.#sizes = sizes;
    this.#journal = journal;
  }

  /** Chooses what is counted. `prefixes` are byte strings. A change visits all keys, and must not happen inside a request. */
  track(prefixes: readonly string[], countsDatabases: boolean): void {
    const isSame =
      prefixes.length === this.#prefixes.length &&
      prefixes.every((prefix, index) => prefix === this.#prefixes[index]);
    if (isSame && countsDatabases === this.#countsDatabases) return;
    this.#prefixes = prefixes;
    this.#countsDatabases = countsDatabases;
    this.#root = newNode();
    for (const [index, prefix] of prefixes.entries()) {
      let node = this.#root;
      for (const character of prefix)
        node = node.next.getOrInsertComputed(character.charCodeAt(0), newNode);
      node.index = index;
    }
    this.recount();
  }

  /** Counts from the beginning, as a restore requires. */
  recount(): void {
    const isOn = this.#countsDatabases || this.#prefixes.length > 0;
    this.#live.meter = isOn ? this : null;
    this.#pages.growth.isOn = isOn;
    this.#figures = new Float64Array((this.#prefixes.length + 1) * PARTITIONS * FIGURES);
    if (!isOn) return;
    this.#live.store.index.forEach((ref) => {
      const prefix = this.#prefixOfEntry(ref);
      if (this.#counts(prefix)) this.#addKey(ref, prefix, 1, this.#sizes.exactBytes(ref));
    });
  }

  /** The index of the longest prefix of a key, or `NO_PREFIX`. */
  prefixOf(buffer: Uint8Array, start: number, end: number): number {
    let longest = NO_PREFIX;
    let node: PrefixNode | undefined = this.#root;
    for (let at = start; node !== undefined; at += 1) {
      if (node.index !== NO_PREFIX) longest = node.index;
      node = at < end ? node.next.get(buffer[at]) : undefined;
    }
    return longest;
  }

  /** A figure of the keys in a database whose longest prefix is this one, or of all its keys for `NO_PREFIX`. */
  of(prefix: number, database: number, figure: UsageFigure): number {
    const partition = this.#live.store.entries.partitionOfDatabase(database);
    return this.#figures[positionOf(prefix, partition) + figure];
  }

  count(ref: EntryRef, sign: 1 | -1): void {
    const prefix = this.#prefixOfEntry(ref);
    if (this.#counts(prefix))
      this.#addKey(ref, prefix, sign, exactBytes.bytesOf(this.#live.store, ref));
  }

  claimPages(ref: EntryRef): void {
    const bytes = this.#pages.growth.take();
    if (bytes !== 0) this.#add(ref, this.#prefixOfEntry(ref), UsageFigure.Bytes, bytes);
  }

  /** Runs `release`, which frees the pages of `ref`. They are measured only if the key is counted. */
  releasePages(ref: EntryRef, release: () => void): void {
    const prefix = this.#prefixOfEntry(ref);
    if (this.#counts(prefix))
      this.#add(ref, prefix, UsageFigure.Bytes, -this.#sizes.pageBytes(ref));
    this.#pages.growth.without(release);
  }

  carryPages(from: EntryRef, to: EntryRef): void {
    const { entries } = this.#live.store;
    const [before, after] = [this.#prefixOfEntry(from), this.#prefixOfEntry(to)];
    if (before === after && entries.partitionOf(from) === entries.partitionOf(to)) return;
    if (!this.#counts(before) && !this.#counts(after)) return;
    const bytes = this.#sizes.pageBytes(to);
    this.#add(from, before, UsageFigure.Bytes, -bytes);
    this.#add(to, after, UsageFigure.Bytes, bytes);
  }

  cleared(): void {
    this.#figures.forEach((figure, position) => {
      if (figure !== 0) this.#change(position, -figure);
    });
  }

  /** Call this once the journal has restored the entries. */
  rolledBack(): void {
    for (const [position, figure] of this.#before) this.#figures[position] = figure;
    this.#pages.growth.take();
  }

  checkInvariants(): void {
    const counted = this.#figures;
    assertInvariant(this.#pages.growth.take() === 0, "no key has claimed a change of pages");
    this.recount();
    const isEqual = counted.every((figure, position) => figure === this.#figures[position]);
    assertInvariant(isEqual, "the usage of a prefix or database is miscounted");
  }

  #counts(prefix: number): boolean {
    return prefix !== NO_PREFIX || this.#countsDatabases;
  }

  #addKey(ref: EntryRef, prefix: number, sign: number, bytes: number): void {
    this.#add(ref, prefix, UsageFigure.Bytes, sign * bytes);
    this.#add(ref, prefix, UsageFigure.Keys, sign);
    if (this.#live.marks?.has(ref) === true) return;
    this.#add(ref, prefix, UsageFigure.EvictableKeys, sign);
    if (this.#live.store.entries.hasExpiry(ref))
      this.#add(ref, prefix, UsageFigure.VolatileKeys, sign);
  }

  #add(ref: EntryRef, prefix: number, figure: UsageFigure, amount: number): void {
    const partition = this.#live.store.entries.partitionOf(ref);
    if (prefix !== NO_PREFIX) this.#change(positionOf(prefix, partition) + figure, amount);
    if (this.#countsDatabases) this.#change(positionOf(NO_PREFIX, partition) + figure, amount);
  }

  #change(position: number, amount: number): void {
    if (this.#journal.isOpen && !this.#before.has(position)) {
      if (this.#before.size === 0) this.#journal.afterEnd(this.#forgetRequest);
      this.#before.set(position, this.#figures[position]);
    }
    this.#figures[position] += amount;
  }

  readonly #forgetRequest = (): void => this.#before.clear();

  #prefixOfEntry(ref: EntryRef): number {
    const { entries } = this.#live.store;
    const start = entries.keyStart(ref);
    return this.prefixOf(entries.keyBuffer(ref), start, start + entries.keyLength(ref));
  }
}

function positionOf(prefix: number, partition: number): number {
  return ((prefix + 1) * PARTITIONS + partition) * FIGURES;
}
