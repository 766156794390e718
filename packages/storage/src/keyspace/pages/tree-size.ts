/** The memory that a tree takes, from all its pages or, for MEMORY USAGE, from a few paths to its leaves. */
import type { EntryMeasure } from "../entries/entry-measure.ts";
import type { Pages } from "./pages.ts";
import { TreePath } from "./tree-path.ts";
import type { TreeRoot } from "./tree-root.ts";
import type { TreeShape } from "./tree-shape.ts";

const SAMPLES = 10;

export function treeBytes(
  pages: Pages,
  shape: TreeShape,
  root: TreeRoot,
  measure: EntryMeasure,
): number {
  if (root.count === 0) return 0;
  const pageBytes = (id: number): number => measure.bytesOf(pages.live.store, pages.find(id));
  const subtreeBytes = (id: number, height: number): number =>
    height === 0
      ? pageBytes(id)
      : pages
          .childrenOf(id)
          .reduce((sum, child) => sum + subtreeBytes(child, height - 1), pageBytes(id));
  if (!measure.isSampled) return subtreeBytes(root.id, root.height);
  const path = new TreePath(pages, shape);
  let bytesEach = 0;
  for (let sample = 0; sample < SAMPLES; sample += 1) {
    path.toUnreadLeaf(root, Math.floor(((sample + 0.5) / SAMPLES) * root.count));
    bytesEach += pageBytes(path.leafId) / path.leafCount;
    for (let height = 1; height <= root.height; height += 1) {
      const below = height === root.height ? root.count : path.counts[height + 1];
      bytesEach += pageBytes(path.ids[height]) / below;
    }
  }
  return Math.round((bytesEach / SAMPLES) * root.count);
}
