import type { ByteRange } from "../entries/ports.ts";
import type { TreeRoot } from "./tree-root.ts";

/**
 * Observes the changes of one tree, identified by its root page. Page numbers are never reused, so a root other than `rootId` means a
 * different tree. A watcher may read pages but must not change them.
 */
export interface TreeWatcher {
  /**
   * The number of the tree's root page, which `TreeWatchers` keeps current. It is -1 once the watcher no longer follows
   * any tree.
   */
  rootId: number;
  /** Called when the watcher is detached other than by `remove`. */
  lost(): void;
  /** `added` elements are about to replace `removed` elements at `rank`. A new key is in `key`. */
  splicing(root: TreeRoot, rank: number, removed: number, added: number, key?: ByteRange): void;
}

export class TreeWatchers {
  readonly #byRootId = new Map<number, TreeWatcher>();

  /** The watchers that have been notified of a change since `forgetNotified`. */
  #notified: Set<TreeWatcher> | null = null;

  /** Returns the watcher to notify of a change. */
  of(root: TreeRoot): TreeWatcher | undefined {
    const watcher = this.#byRootId.size === 0 ? undefined : this.#byRootId.get(root.id);
    if (watcher !== undefined) (this.#notified ??= new Set()).add(watcher);
    return watcher;
  }

  forgetNotified(): void {
    this.#notified = null;
  }

  /** Detaches the watchers whose changes have been rolled back. They send their trees again. */
  dropNotified(): void {
    for (const watcher of this.#notified ?? []) this.#drop(watcher);
    this.#notified = null;
  }

  /** A tree has one watcher at most. An empty tree, whose `rootId` is 0, needs none. */
  add(watcher: TreeWatcher, rootId: number): void {
    this.remove(watcher);
    watcher.rootId = rootId;
    if (rootId === 0) return;
    const former = this.#byRootId.get(rootId);
    if (former !== undefined) this.#drop(former);
    this.#byRootId.set(rootId, watcher);
  }

  remove(watcher: TreeWatcher): void {
    this.#byRootId.delete(watcher.rootId);
    watcher.rootId = -1;
    this.#notified?.delete(watcher);
  }

  /** Detaches all watchers, because page numbers restart after the store is cleared. */
  clear(): void {
    for (const watcher of this.#byRootId.values()) this.#drop(watcher);
  }

  #drop(watcher: TreeWatcher): void {
    this.remove(watcher);
    watcher.lost();
  }

  /** Changes a tree's root page and updates its watcher. */
  setRootId(root: TreeRoot, id: number): void {
    const watcher = this.of(root);
    if (watcher !== undefined) {
      this.add(watcher, id);
      this.#notified!.add(watcher);
    }
    root.id = id;
  }
}
