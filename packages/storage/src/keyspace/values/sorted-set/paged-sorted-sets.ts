/**
 * Large sorted sets have two trees. The score tree maps members, ordered by hash, to scores. The order tree is keyed by score and member,
 * and provides ranks.
 */
import { copyBytes } from "../../entries/copy-bytes.ts";
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import { PageTree } from "../../pages/page-tree.ts";
import { lengthAt, startAt } from "../../pages/prefixed.ts";
import type { ElementSink } from "../../pages/string-rows.ts";
import { TreeBuilder } from "../../pages/tree-builder.ts";
import { TreeCursor, TreeWalk } from "../../pages/tree-walk.ts";
import { TreePath } from "../../pages/tree-path.ts";
import { TREE_ROOT_BYTES, TreeRoot } from "../../pages/tree-root.ts";
import { TreesInValue, type CollectionEntries } from "../collection-entries.ts";
import { scanByHash, HASH_PREFIX_BYTES, HashedKey, buildHashedTree } from "../hashed-tree.ts";
import type { MemberList } from "../member-list.ts";
import { type RankRange, ScoredMember } from "./scored-member.ts";
import { readScore, SCORE_BYTES, writeScore } from "../score-bytes.ts";
import { ScoresReader, type RowOf } from "./sorted-set-walk.ts";

/** The indexes of the two roots in the value. */
const SCORES = 0;
const ORDER = 1;
export const SORTED_SET_ROOTS_BYTES: number = 2 * TREE_ROOT_BYTES;

const LEAF_BYTES_MAX = 1000;

export type MemberVisitor = (buffer: Buffer, start: number, end: number, score: number) => void;

export class PagedSortedSets {
  readonly trees: TreesInValue;
  readonly #order: PageTree;
  readonly #scores: PageTree;
  readonly #entries: CollectionEntries;
  /** All iterators can share this path, because none keeps it from one leaf to the next. */
  readonly #leaves: TreePath;
  readonly #scoresRoot: TreeRoot = new TreeRoot();
  readonly #orderRoot: TreeRoot = new TreeRoot();
  /** The member last passed to `find`. */
  readonly #hashed: HashedKey;
  readonly #old: ScoredMember = new ScoredMember();

  constructor(entries: CollectionEntries) {
    this.#entries = entries;
    this.#hashed = new HashedKey(entries.live.hasher);
    this.#scores = new PageTree(entries.pages, {
      element: "pair",
      keyBytesMin: HASH_PREFIX_BYTES,
      hashOffset: 0,
      valueBytes: SCORE_BYTES,
      leafBytesMax: LEAF_BYTES_MAX,
      mayBeCold: true,
    });
    this.#order = new PageTree(entries.pages, {
      element: "key",
      keyBytesMin: SCORE_BYTES,
      leafBytesMax: LEAF_BYTES_MAX,
      mayBeCold: true,
    });
    this.#leaves = new TreePath(entries.pages, this.#order.shape);
    this.trees = new TreesInValue(entries, [this.#scores, this.#order]);
  }

  length(ref: EntryRef): number {
    return this.trees.read(ref, ORDER, this.#orderRoot).count;
  }

  /** Exposes the leaves of the order tree for `SortedSetWalk`. */
  rows(ref: EntryRef): RowOf {
    const root = this.trees.read(ref, ORDER, new TreeRoot());
    const path = this.#leaves;
    return (rank) => {
      path.toLeaf(root, rank);
      const { buffer, leafStart, leafRank, leafCount } = path;
      return { buffer, start: leafStart, rank: leafRank, count: leafCount };
    };
  }

  /** The score of a member, or NaN. */
  find(ref: EntryRef, bytes: Uint8Array, start: number, end: number): number {
    const hashed = this.#hashed.set(bytes, start, end);
    const root = this.trees.read(ref, SCORES, this.#scoresRoot);
    if (!this.#scores.find(root, hashed.buffer, 0, hashed.end)) return NaN;
    const { at } = this.#scores;
    return readScore(at.buffer, at.valueStart);
  }

  /** Counts the scored members that sort before these bytes. */
  rankOf(ref: EntryRef, { buffer, start, end }: ByteRange): number {
    const root = this.trees.read(ref, ORDER, this.#orderRoot);
    this.#order.find(root, buffer, start, end);
    return this.#order.at.rank;
  }

  /** Adds the member that the preceding `find` did not find. */
  add(ref: EntryRef, member: ScoredMember): void {
    this.#scores.addKey(this.#scoresRoot, this.#hashed, member.score);
    this.trees.write(ref, SCORES, this.#scoresRoot);
    const root = this.trees.read(ref, ORDER, this.#orderRoot);
    this.#order.put(root, member, null);
    this.trees.write(ref, ORDER, root);
  }

  /** Changes the score of the member last found, whose current score is `old`. */
  change(ref: EntryRef, old: number, member: ScoredMember): void {
    this.#scores.replace(this.#scoresRoot, member.score);
    this.trees.write(ref, SCORES, this.#scoresRoot);
    const root = this.trees.read(ref, ORDER, this.#orderRoot);
    this.#removeFromOrder(root, old);
    this.#order.put(root, member, null);
    this.trees.write(ref, ORDER, root);
  }

  /** Removes the member last found, which has this score. Returns the entry, or 0 if the set became empty and was deleted. */
  removeFound(ref: EntryRef, score: number): EntryRef {
    const root = this.trees.read(ref, ORDER, this.#orderRoot);
    if (root.count === 1) {
      this.#entries.remove(ref);
      return 0;
    }
    this.#scores.removeFound(this.#scoresRoot);
    this.trees.write(ref, SCORES, this.#scoresRoot);
    this.#removeFromOrder(root, score);
    this.trees.write(ref, ORDER, root);
    return ref;
  }

  removeRange(ref: EntryRef, { from, to }: RankRange): EntryRef {
    const order = this.trees.read(ref, ORDER, this.#orderRoot);
    const left = order.count - (to - from);
    if (left === 0) {
      this.#entries.remove(ref);
      return 0;
    }
    if (to - from === 1) {
      this.#order.seek(order, from);
      this.#removeSought(ref);
      return ref;
    }
    const scores = this.trees.read(ref, SCORES, this.#scoresRoot);
    if (to - from <= left) {
      this.#visitMembers(order, from, to, (bytes, start, end) => {
        const hashed = this.#hashed.set(bytes, start + SCORE_BYTES, end);
        this.#scores.delete(scores, hashed.buffer, 0, hashed.end);
      });
      this.#order.remove(order, from, to - from);
    } else {
      // Fewer members remain than are removed, so rebuilding the score tree is cheaper.
      this.#order.remove(order, from, to - from);
      this.#scores.free(scores);
      this.#addScores(scores, order);
    }
    this.trees.write(ref, SCORES, scores);
    this.trees.write(ref, ORDER, order);
    return ref;
  }

  /** Emits and removes the member at this rank, and returns its score. It must not be the only member. */
  takeAt(ref: EntryRef, rank: number, sink: ElementSink): number {
    this.#order.seek(this.trees.read(ref, ORDER, this.#orderRoot), rank);
    const { buffer, keyStart, keyEnd } = this.#order.at;
    const score = readScore(buffer, keyStart);
    sink.bulkRange(buffer, keyStart + SCORE_BYTES, keyEnd);
    this.#removeSought(ref);
    return score;
  }

  /** Removes the member at the order tree's cursor. */
  #removeSought(ref: EntryRef): void {
    const { buffer, keyStart, keyEnd } = this.#order.at;
    const hashed = this.#hashed.set(buffer, keyStart + SCORE_BYTES, keyEnd);
    this.#order.removeFound(this.#orderRoot);
    const scores = this.trees.read(ref, SCORES, this.#scoresRoot);
    this.#scores.delete(scores, hashed.buffer, 0, hashed.end);
    this.trees.write(ref, SCORES, scores);
    this.trees.write(ref, ORDER, this.#orderRoot);
  }

  /** Builds both trees from `row`, a copy of a packed set. The entry's value must have space for the roots. */
  fill(ref: EntryRef, row: Uint8Array): void {
    const scores = this.#scoresRoot;
    const order = this.#orderRoot;
    scores.clear();
    order.clear();
    for (let at = 0; at < row.length;) {
      const start = startAt(row, at);
      at = start + lengthAt(row, at);
      this.#order.put(order, { buffer: row, start, end: at }, null);
    }
    this.#addScores(scores, order);
    this.trees.write(ref, SCORES, scores);
    this.trees.write(ref, ORDER, order);
  }

  /** Bulk-loads both trees from a non-empty list. The entry's value must have space for the roots. */
  build(ref: EntryRef, members: MemberList): void {
    const order = new TreeBuilder(this.#entries.pages, this.#order.shape);
    const scored = new ScoredMember();
    members.sortByScore();
    for (let place = 0; place < members.count; place += 1) {
      const { score, buffer, start, end } = members.seek(place);
      order.add(scored.set(score, buffer, start, end), null);
    }
    this.trees.write(ref, ORDER, order.end());
    const scores = buildHashedTree(this.#entries, this.#scores.shape, members, () => {
      writeScore(scored.score.buffer, 0, members.score);
      return scored.score;
    });
    this.trees.write(ref, SCORES, scores);
  }

  walkByHash(ref: EntryRef): ScoresReader {
    const root = this.trees.read(ref, SCORES, new TreeRoot());
    return new ScoresReader(new TreeWalk(this.#entries.pages, this.#scores.shape, root));
  }

  /** See hashed-tree.ts. */
  scan(ref: EntryRef, cursor: number, count: number, visit: MemberVisitor): number {
    const root = this.trees.read(ref, SCORES, new TreeRoot());
    const members = new TreeCursor(this.#entries.pages, this.#scores.shape, root);
    return scanByHash(members, cursor, count, () => {
      const { buffer, keyStart, keyEnd, valueStart } = members.at;
      visit(buffer, keyStart + HASH_PREFIX_BYTES, keyEnd, readScore(buffer, valueStart));
    });
  }

  #addScores(scores: TreeRoot, order: TreeRoot): void {
    const value = { buffer: Buffer.alloc(SCORE_BYTES), start: 0, end: SCORE_BYTES };
    this.#visitMembers(order, 0, order.count, (bytes, start, end) => {
      copyBytes(bytes, start, start + SCORE_BYTES, value.buffer, 0);
      this.#scores.put(scores, this.#hashed.set(bytes, start + SCORE_BYTES, end), value);
    });
  }

  /** Visits the scored members in this range of ranks. `visit` may change any tree except the order tree, whose leaves do not move meanwhile. */
  #visitMembers(
    order: TreeRoot,
    from: number,
    to: number,
    visit: (bytes: Buffer, start: number, end: number) => void,
  ): void {
    const { at } = this.#order;
    for (let rank = from; rank < to; rank += 1) {
      if (rank === from || !at.nextInLeaf()) this.#order.seek(order, rank);
      visit(at.buffer, at.keyStart, at.keyEnd);
    }
  }

  #removeFromOrder(root: TreeRoot, score: number): void {
    const { buffer, end } = this.#hashed;
    const old = this.#old.set(score, buffer, HASH_PREFIX_BYTES, end);
    this.#order.delete(root, old.buffer, 0, old.end);
  }
}
