import type { ByteRange } from "../entries/ports.ts";
import type { TreeRoot } from "./tree-root.ts";

/**
 * Follows the changes of one tree, which it knows by its topmost page. Page numbers are never used twice, so a tree with another
 * topmost page than `rootId` is another tree. A watcher may read pages but never change them.
 */
export interface TreeWatcher {
  /** `Pages` keeps it current. It is -1 once the watcher no longer follows any tree. */
  rootId: number;
  /** It no longer follows its tree, although it was not removed. */
  lost(): void;
  /** `added` elements are about to replace `removed` elements at `rank`. A new key is in `key`. */
  splicing(root: TreeRoot, rank: number, removed: number, added: number, key?: ByteRange): void;
}

export class TreeWatchers {
  readonly #byRootId = new Map<number, TreeWatcher>();

  of(root: TreeRoot): TreeWatcher | undefined {
    return this.#byRootId.size === 0 ? undefined : this.#byRootId.get(root.id);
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
  }

  /** Page numbers start over. */
  clear(): void {
    for (const watcher of this.#byRootId.values()) this.#drop(watcher);
  }

  #drop(watcher: TreeWatcher): void {
    this.remove(watcher);
    watcher.lost();
  }

  /** Gives a tree another topmost page. */
  setRootId(root: TreeRoot, id: number): void {
    const watcher = this.of(root);
    if (watcher !== undefined) this.add(watcher, id);
    root.id = id;
  }
}
