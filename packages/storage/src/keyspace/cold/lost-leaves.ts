/** Removes unreadable leaves from a collection, and whatever its other trees say about their elements. It reads none of those leaves. */
import type { ByteRange, EntryRef } from "../entries/ports.ts";
import { compareBytes } from "../pages/byte-order.ts";
import type { TreePath } from "../pages/tree-path.ts";
import type { TreeRoot } from "../pages/tree-root.ts";
import { rootIn, type CollectionEntries, type TreePlace } from "../values/collection-entries.ts";
import { HASH_PREFIX_BYTES, HashedKey } from "../values/hashed-tree.ts";
import { readScore, SCORE_BYTES } from "../values/score-bytes.ts";
import { ScoredMember } from "../values/sorted-set/scored-member.ts";
import { pagedValueOf, type Collections } from "../values/stored-types.ts";
import { TYPE_MASK, ValueType } from "../values/value-type.ts";

/** Adjacent whole leaves of a tree, which is given by its index in the value's layout. The elements of a stream's tree are rows. */
export interface LeafRun {
  readonly tree: number;
  readonly rank: number;
  readonly count: number;
}

/** The keys around removed leaves. Null stands for the end of the tree. */
interface Gap {
  readonly after: Buffer | null;
  readonly before: Buffer | null;
}

interface Tree extends TreePlace {
  readonly root: TreeRoot;
}

/** `runs` are in ascending order. Returns false if nothing was left, so that the key was removed. */
export function dropLeaves(
  entries: CollectionEntries,
  collections: Collections,
  ref: EntryRef,
  runs: readonly LeafRun[],
): boolean {
  const typeByte = entries.live.store.entries.typeByte(ref);
  const type = typeByte & TYPE_MASK;
  if (type === ValueType.Stream) {
    const { streams } = collections;
    streams.open(ref);
    streams.rows.drop(runs);
    streams.close();
    return true;
  }
  const trees = pagedValueOf(collections, typeByte).layout.map((place): Tree => ({
    ...place,
    root: rootIn(entries.bytesOf(ref), place),
  }));
  const isExpiring = collections.deadlines.areIn(ref);
  const changed = trees.slice(0, type === ValueType.SortedSet ? 2 : 1);
  const gaps = changed.map((tree, index) =>
    removeRuns(
      tree,
      runs.filter((run) => run.tree === index),
      type === ValueType.SortedSet || isExpiring,
    ),
  );
  if (type === ValueType.SortedSet) refillSortedSet(entries, changed, gaps);
  entries.live.prepareWrite(ref);
  entries.live.meter?.claimPages?.(ref);
  for (const { root, offset } of changed) root.write(entries.bytesOf(ref), offset);
  if (changed[0].root.count === 0) {
    entries.remove(ref);
    return false;
  }
  if (isExpiring) {
    const names = gaps[0].flatMap((gap) => keysIn(trees[1], gap));
    (type === ValueType.Set ? collections.sets : collections.hashes).paged.removeDeadlines(
      ref,
      names.map(rangeOf),
    );
  }
  return true;
}

/** Finding the gaps reads the leaves beside them, so it is optional. */
function removeRuns({ tree, root }: Tree, runs: readonly LeafRun[], findsGaps: boolean): Gap[] {
  let removed = 0;
  const ranks = runs.map(({ rank, count }) => {
    tree.remove(root, rank - removed, count);
    return rank + count - (removed += count);
  });
  const keyAt = (rank: number): Buffer | null => {
    if (rank < 0 || rank >= root.count) return null;
    tree.seek(root, rank);
    return copyOfKey(tree.at);
  };
  return findsGaps ? ranks.map((rank) => ({ after: keyAt(rank - 1), before: keyAt(rank) })) : [];
}

function keysIn({ tree, root }: Tree, gap: Gap): Buffer[] {
  const keys: Buffer[] = [];
  let isThere = tree.seekKey(root, rangeOf(gap.after ?? Buffer.alloc(0)));
  for (; isThere; isThere = tree.next(root)) {
    const key = copyOfKey(tree.at);
    if (gap.before !== null && key.compare(gap.before) >= 0) break;
    if (gap.after?.equals(key) !== true) keys.push(key);
  }
  return keys;
}

/** Each tree has every member with its score, so a member is lost only if both of its leaves are. This reads the whole other tree. */
function refillSortedSet(
  { live }: CollectionEntries,
  [scores, order]: readonly Tree[],
  [scoreGaps, orderGaps]: readonly (readonly Gap[])[],
): void {
  const hashed = new HashedKey(live.hasher);
  const scored = new ScoredMember();
  const toOrder = missingKeys(scores, orderGaps, ({ buffer, keyStart, keyEnd, valueStart }) =>
    scored.set(readScore(buffer, valueStart), buffer, keyStart + HASH_PREFIX_BYTES, keyEnd),
  );
  const toScores = missingKeys(order, scoreGaps, ({ buffer, keyStart, keyEnd }) =>
    hashed.set(buffer, keyStart + SCORE_BYTES, keyEnd),
  );
  for (const { key } of toOrder) order.tree.put(order.root, rangeOf(key), null);
  for (const { key, source } of toScores)
    scores.tree.put(scores.root, rangeOf(key), { buffer: source, start: 0, end: SCORE_BYTES });
}

/** Finds the elements whose key in the other tree lies in one of its gaps, and returns that key and their own. */
function missingKeys(
  { tree, root }: Tree,
  gaps: readonly Gap[],
  otherKeyOf: (at: TreePath) => ByteRange,
): { readonly key: Buffer; readonly source: Buffer }[] {
  if (gaps.length === 0 || root.count === 0) return [];
  const missing = [];
  tree.seek(root, 0);
  do {
    const { buffer, start, end } = otherKeyOf(tree.at);
    const sideOf = (bound: Buffer): number =>
      compareBytes(buffer, start, end, bound, 0, bound.length);
    const gap = gaps.find(({ before }) => before === null || sideOf(before) < 0);
    if (gap !== undefined && (gap.after === null || sideOf(gap.after) > 0))
      missing.push({ key: Buffer.from(buffer.subarray(start, end)), source: copyOfKey(tree.at) });
  } while (tree.next(root));
  return missing;
}

function copyOfKey({ buffer, keyStart, keyEnd }: TreePath): Buffer {
  return Buffer.from(buffer.subarray(keyStart, keyEnd));
}

function rangeOf(buffer: Buffer): ByteRange {
  return { buffer, start: 0, end: buffer.length };
}
