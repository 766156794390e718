/**
 * The root of a tree. It is stored in the value that owns the tree, read before each change and written back afterwards.
 *
 *   | page 48 bits | height | elements 48 bits |
 */
import { PAGE_ID_BYTES, readPageId, writePageId } from "./page-id.ts";

export const TREE_ROOT_BYTES: number = PAGE_ID_BYTES + 1 + PAGE_ID_BYTES;

export class TreeRoot {
  /** The root page, or 0 if the tree is empty. */
  id = 0;
  /** The number of levels of inner pages, or 0 if the root is a leaf. */
  height = 0;
  /** The number of elements. */
  count = 0;

  read(buffer: Uint8Array, at: number): this {
    this.id = readPageId(buffer, at);
    this.height = buffer[at + PAGE_ID_BYTES];
    this.count = readPageId(buffer, at + PAGE_ID_BYTES + 1);
    return this;
  }

  write(buffer: Uint8Array, at: number): void {
    writePageId(buffer, at, this.id);
    buffer[at + PAGE_ID_BYTES] = this.height;
    writePageId(buffer, at + PAGE_ID_BYTES + 1, this.count);
  }

  clear(): void {
    this.id = 0;
    this.height = 0;
    this.count = 0;
  }
}
