/** Walks over the leaves of a tree without reading them, because they may be on disk. No page may change meanwhile. */
import { innerCount, innerEnd, innerPageId } from "./inner-page.ts";
import type { Pages, WalkPosition } from "./pages.ts";
import type { TreeRoot } from "./tree-root.ts";

/** `rank` is that of the leaf's first element, and `parentId` is 0 for a root. Returns false to end the walk. */
export type LeafVisitor = (id: number, rank: number, count: number, parentId: number) => boolean;

/** Visits the leaf that holds `fromRank` and all later ones. Returns false if `visit` has ended the walk. */
export function walkLeaves(
  pages: Pages,
  root: TreeRoot,
  fromRank: number,
  visit: LeafVisitor,
): boolean {
  if (root.count <= Math.max(fromRank, 0)) return true;
  if (root.height === 0) return visit(root.id, 0, root.count, 0);
  const { entries } = pages.live.store;
  const below = (id: number, height: number, firstRank: number): boolean => {
    const ref = pages.find(id);
    const buffer = entries.valueBuffer(ref);
    const end = entries.valueStart(ref) + entries.valueLength(ref);
    let rank = firstRank;
    for (let at = entries.valueStart(ref); at < end; at = innerEnd(buffer, at)) {
      const child = innerPageId(buffer, at);
      const count = innerCount(buffer, at);
      const continues =
        rank + count <= fromRank ||
        (height === 1 ? visit(child, rank, count, id) : below(child, height - 1, rank));
      if (!continues) return false;
      rank += count;
    }
    return true;
  };
  return below(root.id, root.height, 0);
}

/**
 * Visits the leaves that follow a position in its direction, until `visit` returns false. A rollback may have removed
 * pages of the position's path, and the walk then ends there.
 */
export function walkOnward(
  pages: Pages,
  { leafId, ids, height, isBackward }: WalkPosition,
  visit: (id: number) => boolean,
): void {
  const childrenOf = (id: number): number[] =>
    isBackward ? pages.childrenOf(id).toReversed() : pages.childrenOf(id);
  const below = (id: number, level: number): boolean =>
    level === 0 ? visit(id) : childrenOf(id).every((child) => below(child, level - 1));
  for (let level = 1; level <= height && pages.lookup(ids[level]) !== 0; level += 1) {
    const children = childrenOf(ids[level]);
    const at = children.indexOf(level === 1 ? leafId : ids[level - 1]);
    if (at < 0 || !children.slice(at + 1).every((child) => below(child, level - 1))) return;
  }
}
