/**
 * Makes the changes of one request undoable. Entries and pages are recorded where they change (entries/entry-journal.ts), so commands
 * need not know about it. Other state registers how it is restored, and effects that cannot be undone wait for the commit.
 */
import { EntryJournal, type JournalSize } from "./entries/entry-journal.ts";
import type { LiveEntries } from "./entries/live-entries.ts";
import type { Pages } from "./pages/pages.ts";

/** State outside the entries. */
export interface Restorable {
  /** Returns a function that restores the present state. It gets the argument of `rollBack`. */
  capture(): (willRunAgain: boolean) => void;
}

/** Keeps the array's memory, which setting its length would free, so that an ordinary request allocates nothing here. */
function empty(items: unknown[]): void {
  while (items.length > 0) items.pop();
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
  readonly #undos: ((willRunAgain: boolean) => void)[] = [];
  readonly #captured: Restorable[] = [];
  #effects: (() => void)[] | null = null;
  readonly #cleanups: (() => void)[] = [];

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
    const effects = this.#effects;
    this.#detach();
    this.#close();
    this.#cleanUp();
    if (effects !== null) for (const effect of effects) effect();
  }

  /** `willRunAgain` is passed to the functions of `onRollBack`. */
  rollBack(willRunAgain = false): void {
    this.#detach();
    for (let at = this.#undos.length - 1; at >= 0; at--) this.#undos[at](willRunAgain);
    this.#keyImages.rollBack();
    this.#pageImages.rollBack();
    this.#pages.rolledBack();
    this.#close();
    this.#onRolledBack();
    this.#cleanUp();
  }

  /** Registers how a change is undone. Later changes are undone first, and the entries last. It does nothing outside a request. */
  onRollBack(undo: (willRunAgain: boolean) => void): void {
    if (this.isOpen) this.#undos.push(undo);
  }

  /** Call this before `state` changes. It is captured once per request. */
  preserve(state: Restorable): void {
    if (!this.isOpen || this.#captured.includes(state)) return;
    this.#captured.push(state);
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
    this.#cleanups.push(cleanUp);
  }

  #cleanUp(): void {
    for (const cleanUp of this.#cleanups) cleanUp();
    empty(this.#cleanups);
  }

  #detach(): void {
    this.#keys.epochs.journal = this.#pages.live.epochs.journal = null;
  }

  #close(): void {
    this.isOpen = this.holdsEffects = false;
    this.copiedBytes = this.retainedBytes = 0;
    this.#effects = null;
    empty(this.#undos);
    empty(this.#captured);
    this.#keyImages.clear();
    this.#pageImages.clear();
  }
}
