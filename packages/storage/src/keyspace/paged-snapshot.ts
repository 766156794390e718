/**
 * Writes the keys and then the pages (B+ tree nodes) of their large collections. Both parts show the same point in
 * time.
 */
import type { KeyspaceSnapshot, SnapshotBytes } from "./entries/ports.ts";

export class PagedSnapshot implements KeyspaceSnapshot {
  readonly #keys: KeyspaceSnapshot;
  readonly #pages: KeyspaceSnapshot;
  #areKeysDone = false;

  constructor(keys: KeyspaceSnapshot, pages: KeyspaceSnapshot) {
    this.#keys = keys;
    this.#pages = pages;
  }

  step(out: SnapshotBytes, budget: { readonly slots: number; readonly bytes: number }): boolean {
    if (!this.#areKeysDone) {
      this.#areKeysDone = this.#keys.step(out, budget);
      return false;
    }
    return this.#pages.step(out, budget);
  }

  cancel(): void {
    this.#keys.cancel();
    this.#pages.cancel();
  }
}
