/**
 * Makes the changes of one request undoable. Entries and pages are recorded where they change (entries/entry-journal.ts), so commands
 * need not know about it. Other state registers how it is restored, and effects that cannot be undone wait for the commit.
 */
import { EntryJournal, type JournalSize } from "./entries/entry-journal.ts";
import type { LiveEntries } from "./entries/live-entries.ts";
import type { Pages } from "./pages/pages.ts";

/** State outside the entries that rarely changes within a request. */
export interface Restorable {
  /** Returns a function that restores the present state. */
  capture(): () => void;
}

export class Journal implements JournalSize {
  copiedBytes = 0;
  retainedBytes = 0;
  isOpen = false;
  /** Whether `afterCommit` postpones its effects. */
  holdsEffects = false;
  readonly #keys: LiveEntries;
  readonly #pages: Pages;
  readonly #keyImages: EntryJournal;
  readonly #pageImages: EntryJournal;
  readonly #onRolledBack: () => void;
  #undos: ((willRunAgain: boolean) => void)[] | null = null;
  #captured: Set<Restorable> | null = null;
  #effects: (() => void)[] | null = null;
  #cleanups: (() => void)[] | null = null;

  /** `onRolledBack` refreshes what is derived from the entries. */
  constructor(keys: LiveEntries, pages: Pages, onRolledBack: () => void) {
    this.#keys = keys;
    this.#pages = pages;
    this.#keyImages = new EntryJournal(keys, this, "keys");
    this.#pageImages = new EntryJournal(pages.live, this, "pages");
    this.#onRolledBack = onRolledBack;
  }

  /** `willCommit` says that the outcome is known from an earlier run, so that effects need not wait. */
  begin(willCommit = false): void {
    this.isOpen = true;
    this.#pages.begin();
    this.holdsEffects = !willCommit;
    this.#keys.epochs.journal = this.#keyImages;
    this.#pages.live.epochs.journal = this.#pageImages;
  }

  commit(): void {
    const cleanups = this.#cleanups;
    const effects = this.#effects;
    this.#detach();
    this.#close();
    if (cleanups !== null) for (const cleanUp of cleanups) cleanUp();
    if (effects !== null) for (const effect of effects) effect();
  }

  /** `willRunAgain` is passed to the functions of `onRollBack`. */
  rollBack(willRunAgain = false): void {
    this.#detach();
    for (const undo of this.#undos?.toReversed() ?? []) undo(willRunAgain);
    this.#keyImages.rollBack();
    this.#pageImages.rollBack();
    this.#pages.rolledBack();
    const cleanups = this.#cleanups;
    this.#close();
    this.#onRolledBack();
    if (cleanups !== null) for (const cleanUp of cleanups) cleanUp();
  }

  /** Registers how a change is undone. Later changes are undone first, and the entries last. It does nothing outside a request. */
  onRollBack(undo: (willRunAgain: boolean) => void): void {
    if (this.isOpen) (this.#undos ??= []).push(undo);
  }

  /** Call this before `state` changes. It is captured once per request. */
  preserve(state: Restorable): void {
    if (!this.isOpen || this.#captured?.has(state) === true) return;
    (this.#captured ??= new Set()).add(state);
    this.onRollBack(state.capture());
  }

  /** Runs `effect` now, or in order after the commit. A rollback drops it. */
  afterCommit(effect: () => void): void {
    if (this.holdsEffects) (this.#effects ??= []).push(effect);
    else effect();
  }

  /** Whether this is the effect that was postponed last, so that more can be added to it without changing the order. */
  isLastEffect(effect: () => void): boolean {
    return this.#effects?.at(-1) === effect;
  }

  /** Runs `cleanUp` after the open request has been committed or rolled back. */
  afterEnd(cleanUp: () => void): void {
    (this.#cleanups ??= []).push(cleanUp);
  }

  #detach(): void {
    this.#keys.epochs.journal = this.#pages.live.epochs.journal = null;
  }

  #close(): void {
    this.isOpen = this.holdsEffects = false;
    this.copiedBytes = this.retainedBytes = 0;
    this.#undos = this.#captured = this.#effects = this.#cleanups = null;
    this.#keyImages.clear();
    this.#pageImages.clear();
  }
}
