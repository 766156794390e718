/**
 * Large sorted sets: two trees. One has the members by their hashes, each with its score; the other has score and member in
 * order, and so knows ranks.
 */
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import { PageTree } from "../../pages/page-tree.ts";
import { lengthAt, startAt } from "../../pages/prefixed.ts";
import type { ElementSink } from "../../pages/string-rows.ts";
import { TreeBuilder } from "../../pages/tree-builder.ts";
import { TreeCursor } from "../../pages/tree-cursor.ts";
import { TreePath } from "../../pages/tree-path.ts";
import { TREE_ROOT_BYTES, TreeRoot } from "../../pages/tree-root.ts";
import { TreeWalk } from "../../pages/tree-walk.ts";
import type { CollectionEntries } from "../collection-entries.ts";
import { scanByHash } from "../hash-order-scan.ts";
import { HASH_PREFIX_BYTES, HashedKey } from "../hashed-key.ts";
import { buildHashedTree } from "../hashed-tree.ts";
import type { MemberList } from "../member-list.ts";
import { TreesInValue } from "../paged-value.ts";
import type { RankRange } from "./rank-range.ts";
import { readScore, SCORE_BYTES, writeScore } from "./score-bytes.ts";
import { ScoredMember } from "./scored-member.ts";
import { ScoresReader } from "./scores-reader.ts";
import type { RowOf } from "./sorted-set-walk.ts";

/** Places of the roots in the value. */
const SCORES = 0;
const ORDER = 1;
export const SORTED_SET_ROOTS_BYTES: number = 2 * TREE_ROOT_BYTES;

const LEAF_BYTES_MAX = 1000;

export class PagedSortedSets {
  readonly trees: TreesInValue;
  readonly #order: PageTree;
  readonly #scores: PageTree;
  readonly #entries: CollectionEntries;
  /** For all walks: nothing of it is kept from one leaf to the next. */
  readonly #leaves: TreePath;
  readonly #scoresRoot: TreeRoot = new TreeRoot();
  readonly #orderRoot: TreeRoot = new TreeRoot();
  /** The member that was last looked for. */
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
    });
    this.#order = new PageTree(entries.pages, {
      element: "key",
      keyBytesMin: SCORE_BYTES,
      leafBytesMax: LEAF_BYTES_MAX,
    });
    this.#leaves = new TreePath(entries.pages, this.#order.shape);
    this.trees = new TreesInValue(entries, [this.#scores, this.#order]);
  }

  length(ref: EntryRef): number {
    return this.trees.read(ref, ORDER, this.#orderRoot).count;
  }

  /** The leaves of the order, for a walk. */
  rows(ref: EntryRef): RowOf {
    const root = this.trees.read(ref, ORDER, new TreeRoot());
    const path = this.#leaves;
    return (rank) => {
      path.toLeaf(root, rank);
      return {
        buffer: path.buffer,
        start: path.leafStart,
        rank: path.leafRank,
        count: path.leafCount,
      };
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

  /** How many come before these bytes. */
  rankOf(ref: EntryRef, { buffer, start, end }: ByteRange): number {
    const root = this.trees.read(ref, ORDER, this.#orderRoot);
    this.#order.find(root, buffer, start, end);
    return this.#order.at.rank;
  }

  /** Adds the member that was looked for and not found. */
  add(ref: EntryRef, member: ScoredMember): void {
    this.#scores.addKey(this.#scoresRoot, this.#hashed, member.score);
    this.trees.write(ref, SCORES, this.#scoresRoot);
    const root = this.trees.read(ref, ORDER, this.#orderRoot);
    this.#order.put(root, member, null);
    this.trees.write(ref, ORDER, root);
  }

  /** Gives the member that was found with the score `old` another one. */
  change(ref: EntryRef, old: number, member: ScoredMember): void {
    this.#scores.replace(this.#scoresRoot, member.score);
    this.trees.write(ref, SCORES, this.#scoresRoot);
    const root = this.trees.read(ref, ORDER, this.#orderRoot);
    this.#removeFromOrder(root, old);
    this.#order.put(root, member, null);
    this.trees.write(ref, ORDER, root);
  }

  /** Removes the member that was found with this score. Returns 0 when nothing is left, and so the key is gone. */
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
      this.#copyMembers(order, from, to, (bytes, start, end) => {
        const hashed = this.#hashed.set(bytes, start + SCORE_BYTES, end);
        this.#scores.delete(scores, hashed.buffer, 0, hashed.end);
      });
      this.#order.remove(order, from, to - from);
    } else {
      // Those that stay are fewer than those that go.
      this.#order.remove(order, from, to - from);
      this.#scores.free(scores);
      this.#addScores(scores, order);
    }
    this.trees.write(ref, SCORES, scores);
    this.trees.write(ref, ORDER, order);
    return ref;
  }

  /** Hands on the member of this rank, which is not the only one, and removes it. Returns its score. */
  takeAt(ref: EntryRef, rank: number, sink: ElementSink): number {
    this.#order.seek(this.trees.read(ref, ORDER, this.#orderRoot), rank);
    const { buffer, keyStart, keyEnd } = this.#order.at;
    const score = readScore(buffer, keyStart);
    sink.bulkRange(buffer, keyStart + SCORE_BYTES, keyEnd);
    this.#removeSought(ref);
    return score;
  }

  /** The member on which the order stands. */
  #removeSought(ref: EntryRef): void {
    const { buffer, keyStart, keyEnd } = this.#order.at;
    const hashed = this.#hashed.set(buffer, keyStart + SCORE_BYTES, keyEnd);
    this.#order.removeFound(this.#orderRoot);
    const scores = this.trees.read(ref, SCORES, this.#scoresRoot);
    this.#scores.delete(scores, hashed.buffer, 0, hashed.end);
    this.trees.write(ref, SCORES, scores);
    this.trees.write(ref, ORDER, this.#orderRoot);
  }

  /** Gives an entry whose value has room for the roots what a packed set had. `row` is a copy. */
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

  /** Gives an entry whose value has room for the roots these members, of which there is one at least. */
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

  /** See hash-order-scan.ts. */
  scan(
    ref: EntryRef,
    cursor: number,
    count: number,
    visit: (buffer: Buffer, start: number, end: number, score: number) => void,
  ): number {
    const root = this.trees.read(ref, SCORES, new TreeRoot());
    const members = new TreeCursor(this.#entries.pages, this.#scores.shape, root);
    return scanByHash(members, cursor, count, () => {
      const { buffer, keyStart, keyEnd, valueStart } = members.at;
      visit(buffer, keyStart + HASH_PREFIX_BYTES, keyEnd, readScore(buffer, valueStart));
    });
  }

  #addScores(scores: TreeRoot, order: TreeRoot): void {
    const value = { buffer: Buffer.alloc(SCORE_BYTES), start: 0, end: SCORE_BYTES };
    this.#copyMembers(order, 0, order.count, (bytes, start, end) => {
      bytes.copy(value.buffer, 0, start, start + SCORE_BYTES);
      this.#scores.put(scores, this.#hashed.set(bytes, start + SCORE_BYTES, end), value);
    });
  }

  /** Visits copies of what these ranks have: pages may change meanwhile, but for those of the order. */
  #copyMembers(
    order: TreeRoot,
    from: number,
    to: number,
    visit: (bytes: Buffer, start: number, end: number) => void,
  ): void {
    const { at } = this.#order;
    for (let rank = from; rank < to;) {
      this.#order.seek(order, rank);
      const { entries } = this.#entries.pages.live.store;
      const start = at.leafStart + at.offset;
      const row = Buffer.from(
        at.buffer.subarray(start, at.leafStart + entries.valueLength(at.leafRef)),
      );
      const end = Math.min(to, at.leafRank + at.leafCount);
      for (let place = 0; rank < end; rank += 1) {
        const member = startAt(row, place);
        place = member + lengthAt(row, place);
        visit(row, member, place);
      }
    }
  }

  #removeFromOrder(root: TreeRoot, score: number): void {
    const { buffer, end } = this.#hashed;
    const old = this.#old.set(score, buffer, HASH_PREFIX_BYTES, end);
    this.#order.delete(root, old.buffer, 0, old.end);
  }
}
