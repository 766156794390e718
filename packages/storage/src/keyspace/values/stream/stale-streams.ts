/**
 * Repairs streams in snapshots from earlier releases. There, an XTRIM that removed only a first row (a run of entries)
 * in which all entries were already deleted did not write back the stream's head, its metadata. Such a stale head
 * counts one row too many, and may name a root page that was replaced by its only child. No entries are lost.
 */
import { treeProblem } from "../../entries/errors.ts";
import { innerEnd, innerPageId } from "../../pages/inner-page.ts";
import { readPageId } from "../../pages/page-id.ts";
import type { Pages } from "../../pages/pages.ts";
import { checkTree } from "../../pages/tree-check.ts";
import { TreeRoot } from "../../pages/tree-root.ts";
import type { TreeShape } from "../../pages/tree-shape.ts";
import type { CollectionEntries } from "../collection-entries.ts";
import { STREAM_HEAD_BYTES, STREAM_TYPE_BYTE, StreamHead } from "./stream-head.ts";
import type { StreamTrees } from "./stream-trees.ts";

/** Returns false if no stream needed repair or one cannot be repaired. The caller must validate everything again afterwards. */
export function repairStaleStreams(
  { live, pages }: CollectionEntries,
  trees: StreamTrees,
): boolean {
  const { entries, index } = live.store;
  const stale: StreamHead[] = [];
  const unclaimed = allPages(pages);
  index.walk(0, Infinity, (ref) => {
    if (entries.typeByte(ref) !== STREAM_TYPE_BYTE) return true;
    if (entries.valueLength(ref) !== STREAM_HEAD_BYTES) return true;
    const head = new StreamHead().read(live, ref);
    if (!isWhole(() => trees.checkEntries(head))) stale.push(head);
    else for (const { id, height } of [head.rows, head.sizes]) claim(pages, id, height, unclaimed);
    return true;
  });
  for (const head of stale) {
    const meant = new StreamHead().read(live, head.ref);
    const sizeRoots = possibleRoots(pages, trees.sizes.shape, head.sizes, unclaimed);
    const fitting = possibleRoots(pages, trees.rows.shape, head.rows, unclaimed)
      .flatMap((rows) => sizeRoots.map((sizes) => ({ rows, sizes })))
      .filter((roots) => isWhole(() => trees.checkEntries(withRoots(meant, roots))));
    // If several candidates fit, the others belong to other streams, and the right one cannot be identified.
    if (fitting.length !== 1) return false;
    withRoots(meant, fitting[0]).write(live);
  }
  return stale.length > 0;
}

/** Returns the intact trees with one element fewer that `stale` may have become. */
function possibleRoots(
  pages: Pages,
  shape: TreeShape,
  stale: TreeRoot,
  unclaimed: ReadonlySet<number>,
): TreeRoot[] {
  if (stale.count <= 1) return stale.count === 1 ? [new TreeRoot()] : [];
  const isThere = pages.lookup(stale.id) !== 0;
  const ids = isThere ? [stale.id] : [...unclaimed];
  const heights = isThere ? [stale.height] : Array.from({ length: stale.height }, (_, at) => at);
  return ids.flatMap((id) =>
    heights
      .map((height) => Object.assign(new TreeRoot(), { id, height, count: stale.count - 1 }))
      .filter((root) => isWhole(() => checkTree(pages, shape, root))),
  );
}

function withRoots(head: StreamHead, roots: { rows: TreeRoot; sizes: TreeRoot }): StreamHead {
  Object.assign(head.rows, roots.rows);
  Object.assign(head.sizes, roots.sizes);
  return head;
}

function allPages(pages: Pages): Set<number> {
  const { entries, index } = pages.live.store;
  const ids = new Set<number>();
  index.walk(0, Infinity, (ref) => {
    ids.add(readPageId(entries.keyBuffer(ref), entries.keyStart(ref)));
    return true;
  });
  return ids;
}

/** Excludes the pages of an intact tree from the candidates, because a copy of the stale stream could otherwise match too. */
function claim(pages: Pages, id: number, height: number, unclaimed: Set<number>): void {
  if (id === 0 || !unclaimed.delete(id) || height === 0) return;
  const { entries } = pages.live.store;
  const ref = pages.find(id);
  const buffer = entries.valueBuffer(ref);
  const end = entries.valueStart(ref) + entries.valueLength(ref);
  for (let at = entries.valueStart(ref); at < end; at = innerEnd(buffer, at)) {
    claim(pages, innerPageId(buffer, at), height - 1, unclaimed);
  }
}

function isWhole(check: () => unknown): boolean {
  return treeProblem(check) === null;
}
