/** One tree for each database, whose root is in a reserved page. Such trees list keys, and belong to no collection. */
import { PARTITIONS } from "../entries/entry-layout.ts";
import { KeyspaceError } from "../entries/errors.ts";
import { PageTree } from "./page-tree.ts";
import { reservedPage, type KeyList, type Pages } from "./pages.ts";
import { TREE_ROOT_BYTES, TreeRoot, type TreeShape } from "./tree-root.ts";
import { checkTree } from "./whole-tree.ts";

export class DatabaseTrees {
  readonly tree: PageTree;
  /** The root that was loaded last. */
  readonly root: TreeRoot = new TreeRoot();
  readonly #pages: Pages;
  readonly #list: KeyList;

  constructor(pages: Pages, list: KeyList, shape: TreeShape) {
    this.#pages = pages;
    this.#list = list;
    this.tree = new PageTree(pages, shape);
  }

  load(database: number): TreeRoot {
    const page = this.#pages.lookup(reservedPage(this.#list, database));
    const { entries } = this.#pages.live.store;
    if (page === 0) this.root.clear();
    else this.root.read(entries.valueBuffer(page), entries.valueStart(page));
    return this.root;
  }

  save(database: number): void {
    const id = reservedPage(this.#list, database);
    if (this.root.count === 0) {
      if (this.#pages.lookup(id) !== 0) this.#pages.free(id);
      return;
    }
    const page = this.#pages.openKnown(id, TREE_ROOT_BYTES);
    const { entries } = this.#pages.live.store;
    this.root.write(entries.valueBuffer(page), entries.valueStart(page));
  }

  /** Swaps the trees of two databases. */
  exchange(first: number, second: number): void {
    this.#pages.growth.without(() => {
      const { id, height, count } = this.load(first);
      this.load(second);
      this.save(first);
      Object.assign(this.root, { id, height, count });
      this.save(second);
    });
  }

  /** Throws TREE_BROKEN if a tree is corrupt. Returns the number of pages. */
  checkPages(): number {
    let pages = 0;
    for (let database = 0; database < PARTITIONS; database += 1) {
      const id = reservedPage(this.#list, database);
      const page = this.#pages.lookup(id);
      if (page === 0) continue;
      const isWhole = this.#pages.live.store.entries.valueLength(page) === TREE_ROOT_BYTES;
      if (!isWhole || this.load(database).count === 0)
        throw new KeyspaceError("TREE_BROKEN", "a list of keys is cut");
      this.#pages.checked?.push(id);
      pages += checkTree(this.#pages, this.tree.shape, this.root) + 1;
    }
    return pages;
  }
}
