/**
 * Exports a large collection of any type as the elements of its B+ trees, in steps (steps.ts). Watchers on the trees
 * show what has changed. An inner tree belongs to an element of an outer tree, as the pending entries belong to a
 * consumer group.
 */
import { HAS_PAGES } from "../entries/live-entries.ts";
import { NO_BYTES, type ByteRange, type EntryRef } from "../entries/ports.ts";
import type { WalkPosition, TreeWatcher } from "../pages/pages.ts";
import { TreeCursor } from "../pages/tree-walk.ts";
import { TreeRoot } from "../pages/tree-root.ts";
import { rootIn, type CollectionEntries, type TreePlace } from "../values/collection-entries.ts";
import { TYPE_MASK, ValueType } from "../values/value-type.ts";
import {
  encodeStep,
  NO_INNER_TREE,
  StepKind,
  type Step,
  type TreeName,
  type Chunk,
  type ExportOptions,
  type ValueExport,
} from "./steps.ts";
import { ENCODING_EXPIRING } from "../values/collection-entries.ts";

/** Storing an element under its key takes about as long as storing this many plain bytes. */
const KEYED_ELEMENT_COST_BYTES = 48;

interface SentTree extends TreeWatcher {
  readonly name: TreeName;
  readonly place: TreePlace;
  /** Null until the receiver's tree has been cleared. */
  changes: TreeChanges | null;
}

export class TreesExport implements ValueExport {
  readonly #entries: CollectionEntries;
  readonly #options: ExportOptions;
  readonly #type: number;
  readonly #trees: readonly SentTree[];
  /** Indexed by outer tree, then by the key of the element that owns the inner trees. */
  readonly #innerTrees = new Map<SentTree, Map<string, readonly SentTree[]>>();
  /** Inner trees that may have something to send. */
  readonly #waiting = new Set<SentTree>();
  /** All cursors read this root. */
  readonly #root = new TreeRoot();
  readonly #cursors = new Map<TreePlace, TreeCursor>();
  #steps: Buffer[];
  #costBytes = 0;
  #position: WalkPosition | undefined;
  /** A step that is longer than a chunk, or what is left of it. No other step is made until it is sent. */
  #longStep: Buffer | null = null;
  /** The elements that the current pass has yet to send. A pass sends as many as were waiting when it began. */
  #passLeft = 0;

  constructor(
    entries: CollectionEntries,
    type: number,
    layout: readonly TreePlace[],
    options: ExportOptions,
  ) {
    this.#entries = entries;
    this.#options = options;
    this.#type = type;
    this.#trees = layout.map((place, tree) =>
      this.#newTree(place, { tree, innerTree: NO_INNER_TREE, parent: NO_BYTES }),
    );
    // The second number says that a set comes with the trees of deadlines.
    const second = Number(type === ValueType.Set && layout.length > 1);
    this.#steps = [encodeStep(StepKind.BeginTrees, { first: type, second })];
  }

  suits(ref: EntryRef): boolean {
    const typeByte = this.#entries.live.store.entries.typeByte(ref);
    if (typeByte >>> 4 === ENCODING_EXPIRING && this.#trees.length === 1) return false;
    return (typeByte & (HAS_PAGES | TYPE_MASK)) === (HAS_PAGES | this.#type);
  }

  markChanged(): void {}

  nextChunk(ref: EntryRef, finishes: boolean): Chunk {
    const { entries } = this.#entries.live.store;
    const value = this.#entries.bytesOf(ref);
    if (this.#longStep !== null) this.#addPart(this.#longStep);
    else {
      if (this.#passLeft <= 0) this.#passLeft = this.#backlog(value);
      for (const tree of this.#trees) this.#send(tree, value);
      for (const tree of this.#waiting) {
        if (!this.#send(tree, value)) break;
        this.#waiting.delete(tree);
      }
    }
    const isCurrent =
      this.#longStep === null &&
      this.#waiting.size === 0 &&
      this.#trees.every((tree) => this.#backlogOf(tree, value) === 0);
    if (isCurrent) this.#passLeft = 0;
    const steps = this.#steps;
    if (isCurrent && finishes) {
      const finish = { first: entries.typeByte(ref), second: value.length, payload: value };
      steps.push(encodeStep(StepKind.Finish, finish));
    }
    const endsPass = this.#longStep === null && this.#passLeft <= 0;
    const costBytes = this.#costBytes;
    const position = this.#position;
    this.#position = undefined;
    this.#steps = [];
    this.#costBytes = 0;
    return { steps, costBytes, endsPass, isCurrent, isIdle: costBytes === 0, position };
  }

  close(): void {
    for (const tree of this.#trees) this.#forget(tree);
  }

  #newTree(place: TreePlace, name: TreeName): SentTree {
    const wake = (): void => {
      if (name.innerTree !== NO_INNER_TREE) this.#waiting.add(tree);
    };
    const tree: SentTree = {
      name,
      place,
      rootId: -1,
      changes: null,
      lost: wake,
      splicing: (root: TreeRoot, rank: number, removed: number, added: number, key?: ByteRange) => {
        wake();
        Object.assign(this.#root, root);
        if (tree.changes!.note(this.#cursorOf(place), rank, removed, added, key)) return;
        this.#entries.pages.watchers.remove(tree);
        tree.changes!.close();
      },
    };
    return tree;
  }

  /** An inner tree counts as one element until it is begun, so that no step has to read all of them. */
  #backlog(value: Buffer): number {
    let backlog = this.#trees.reduce((sum, tree) => sum + this.#backlogOf(tree, value), 0);
    for (const { changes } of this.#waiting) backlog += changes?.backlog ?? 1;
    return backlog;
  }

  #backlogOf(tree: SentTree, value: Buffer): number {
    const { id, count } = rootIn(value, tree.place, this.#root);
    return id === tree.rootId ? tree.changes!.backlog : count + 1;
  }

  /** True if the tree has nothing more to send. */
  #send(tree: SentTree, value: Buffer): boolean {
    const sink = this.#sinkOf(tree);
    if (sink.filled >= 1) return false;
    const root = this.#readRoot(tree, value);
    // The parent element was removed, and the outer tree's changes carry that removal.
    if (root === null) return true;
    if (root.id !== tree.rootId) {
      this.#forget(tree);
      if (tree.name.innerTree !== NO_INNER_TREE) {
        this.#waiting.add(tree);
        if (tree.changes === null) this.#passLeft += root.count;
      }
      this.#entries.pages.watchers.add(tree, root.id);
      tree.changes = this.#newChanges(tree, root);
      sink.add(StepKind.Clear, {}, 1);
    }
    const cursor = this.#cursorOf(tree.place);
    tree.changes!.send(cursor, sink);
    const { leafId, ids } = cursor.at;
    // The cursor has not moved if the tree had only deletions to send, so its path may be shorter than the tree.
    const height = Math.min(root.height, ids.length - 1);
    if (sink.filled >= 1) this.#position = { leafId, ids, height, isBackward: false };
    return tree.changes!.backlog === 0;
  }

  #readRoot({ name, place }: SentTree, value: Buffer): TreeRoot | null {
    const outer = this.#trees[name.tree].place;
    const root = rootIn(value, outer, this.#root);
    if (place === outer) return root;
    const { at } = this.#cursorOf(outer);
    const isThere = root.count > 0 && at.toKey(root, name.parent, 0, name.parent.length);
    return isThere ? root.read(at.buffer, at.valueStart + place.offset) : null;
  }

  #newChanges(tree: SentTree, root: TreeRoot): TreeChanges {
    const { place, name } = tree;
    if (place.tree.shape.element === "value") return new ListChanges(root);
    const { inner } = place;
    if (inner === undefined) return new KeyedChanges(root, this.#options, null);
    const byKey = new Map<string, readonly SentTree[]>();
    this.#innerTrees.set(tree, byKey);
    return new KeyedChanges(root, this.#options, (key, isThere) => {
      const text = key.toString("latin1");
      if (!isThere) {
        for (const each of byKey.get(text) ?? []) this.#forget(each);
        byKey.delete(text);
        return;
      }
      const parent = Buffer.from(key);
      const trees =
        byKey.get(text) ??
        inner.map((each, innerTree) => this.#newTree(each, { ...name, innerTree, parent }));
      byKey.set(text, trees);
      // The root of any of the element's inner trees may have changed.
      for (const each of trees) this.#waiting.add(each);
    });
  }

  #forget(tree: SentTree): void {
    this.#entries.pages.watchers.remove(tree);
    this.#waiting.delete(tree);
    tree.changes?.close();
    for (const trees of this.#innerTrees.get(tree)?.values() ?? []) {
      for (const each of trees) this.#forget(each);
    }
    this.#innerTrees.delete(tree);
  }

  #sinkOf({ name, place }: SentTree): StepSink {
    const { chunkBytes } = this.#options;
    const elementCostBytes = place.tree.shape.element === "value" ? 0 : KEYED_ELEMENT_COST_BYTES;
    const filled = (): number => (this.#longStep === null ? this.#costBytes / chunkBytes : 1);
    return {
      get filled() {
        return filled();
      },
      add: (kind: StepKind, fields: Partial<Step>, count: number) => {
        const step = encodeStep(kind, { ...name, ...fields });
        this.#passLeft -= count;
        if (step.length > chunkBytes) return this.#addPart(step);
        this.#costBytes += step.length + count * elementCostBytes;
        return void this.#steps.push(step);
      },
    };
  }

  #addPart(step: Buffer): void {
    const payload = step.subarray(0, this.#options.chunkBytes);
    this.#longStep = payload.length < step.length ? step.subarray(payload.length) : null;
    this.#steps.push(
      encodeStep(StepKind.Part, { first: Number(this.#longStep === null), payload }),
    );
    this.#costBytes += payload.length;
  }

  #cursorOf(place: TreePlace): TreeCursor {
    return this.#cursors.getOrInsertComputed(
      place,
      ({ tree }) => new TreeCursor(this.#entries.pages, tree.shape, this.#root),
    );
  }
}

/** A list with more separate changes merges the two closest ones, and so sends the elements between them again. */
const LIST_GAPS_MAX = 1024;
/** After a larger removal, or a change of a longer key, the tree is sent again, so that no write is slowed down much. */
const REMOVED_KEYS_MAX = 16_384;
const CHANGED_KEY_BYTES_MAX = 16_000;
/** The memory that a remembered key takes besides its bytes. */
const CHANGED_KEY_OVERHEAD_BYTES = 64;

export interface StepSink {
  /** The part of the chunk that is used, from 0 to 1 or above. */
  readonly filled: number;
  /** The step changes `count` elements. */
  add(kind: StepKind, step: Partial<Step>, count: number): void;
}

/**
 * Tracks what the receiver of a large value lacks of one of its trees: the unsent part, and changes to the part already
 * sent. They are sent in chunks, which consist of steps (steps.ts).
 */
export interface TreeChanges {
  /** About how many elements wait to be sent. It is 0 exactly if the receiver is up to date. */
  readonly backlog: number;
  /** See `TreeWatcher.splicing`. False if the change cannot be remembered. */
  note(cursor: TreeCursor, rank: number, removed: number, added: number, key?: ByteRange): boolean;
  /** Adds steps until the sink is full or nothing is left. */
  send(cursor: TreeCursor, sink: StepSink): void;
  close(): void;
}

/** At the rank `start`, the receiver has `stale` elements in place of the sender's `missing` ones. */
interface Gap {
  start: number;
  missing: number;
  stale: number;
}

class ListChanges implements TreeChanges {
  /** Sorted and never adjacent. A list that is used as a queue has one gap at each end. */
  readonly #gaps: Gap[];

  constructor({ count }: TreeRoot) {
    this.#gaps = count === 0 ? [] : [{ start: 0, missing: count, stale: 0 }];
  }

  get backlog(): number {
    return this.#gaps.reduce((sum, { missing, stale }) => sum + missing + Math.min(stale, 1), 0);
  }

  note(_cursor: TreeCursor, rank: number, removed: number, added: number): boolean {
    const gaps = this.#gaps;
    let first = 0;
    while (first < gaps.length && gaps[first].start + gaps[first].missing < rank) first++;
    let end = first;
    while (end < gaps.length && gaps[end].start <= rank + removed) end++;
    for (let later = end; later < gaps.length; later++) gaps[later].start += added - removed;
    const gap = spanOf(gaps.slice(first, end), rank, rank + removed);
    gap.missing += added - removed;
    gaps.splice(first, end - first, ...(gap.missing + gap.stale === 0 ? [] : [gap]));
    if (gaps.length > LIST_GAPS_MAX) this.#mergeClosest();
    return true;
  }

  #mergeClosest(): void {
    const gaps = this.#gaps;
    const distance = (at: number): number => gaps[at + 1].start - gaps[at].start - gaps[at].missing;
    let best = 0;
    for (let at = 1; at < gaps.length - 1; at++) if (distance(at) < distance(best)) best = at;
    gaps.splice(best, 2, spanOf(gaps.slice(best, best + 2), Infinity, 0));
  }

  /** All elements before the first gap are the same on both sides, so its rank is the same too. */
  send(cursor: TreeCursor, sink: StepSink): void {
    while (this.#gaps.length > 0 && sink.filled < 1) {
      const gap = this.#gaps[0];
      if (gap.stale > 0) {
        sink.add(StepKind.Remove, { first: gap.start, second: gap.stale }, 1);
        gap.stale = 0;
      } else {
        cursor.toRank(gap.start);
        const count = Math.min(gap.missing, cursor.at.leafCount - cursor.at.place);
        sink.add(StepKind.Insert, { first: gap.start, payload: elementsAt(cursor, count) }, count);
        gap.start += count;
        gap.missing -= count;
      }
      if (gap.missing === 0) this.#gaps.shift();
    }
  }

  close(): void {}
}

/** One gap that covers these gaps and these ranks. */
function spanOf(gaps: readonly Gap[], fromRank: number, toRank: number): Gap {
  const start = Math.min(fromRank, ...gaps.map((gap) => gap.start));
  const missing = Math.max(toRank, ...gaps.map((gap) => gap.start + gap.missing)) - start;
  const stale = gaps.reduce((sum, gap) => sum + gap.stale - gap.missing, missing);
  return { start, missing, stale };
}

class KeyedChanges implements TreeChanges {
  readonly #options: ExportOptions;
  readonly #onKey: ((key: Buffer, isThere: boolean) => void) | null;
  /** Keys up to `#sentKey` that were added, changed or removed. */
  readonly #changed = new Set<string>();
  /** The scan resumes after this key. */
  #sentKey: Buffer | null = null;
  /** An estimate, which is 0 exactly when the scan is over. */
  #unscanned: number;

  /** `onKey` is called for each key that is sent. */
  constructor(
    { count }: TreeRoot,
    options: ExportOptions,
    onKey: ((key: Buffer, isThere: boolean) => void) | null,
  ) {
    this.#unscanned = count;
    this.#options = options;
    this.#onKey = onKey;
  }

  get backlog(): number {
    return this.#unscanned + this.#changed.size;
  }

  note(
    cursor: TreeCursor,
    rank: number,
    removed: number,
    _added: number,
    key?: ByteRange,
  ): boolean {
    if (key !== undefined) return this.#remember(key.buffer, key.start, key.end);
    if (removed > REMOVED_KEYS_MAX) return false;
    const { at } = cursor;
    cursor.toRank(rank);
    for (let left = removed; left > 0; left--) {
      if (!this.#remember(at.buffer, at.keyStart, at.keyEnd)) return false;
      if (left > 1) cursor.next();
    }
    return true;
  }

  #remember(buffer: Uint8Array, start: number, end: number): boolean {
    const key = Buffer.from(buffer.buffer, buffer.byteOffset + start, end - start);
    if (this.#unscanned > 0 && (this.#sentKey === null || key.compare(this.#sentKey) > 0)) {
      return true;
    }
    if (key.length > CHANGED_KEY_BYTES_MAX) return false;
    const name = key.toString("latin1");
    if (this.#changed.has(name)) return true;
    if (this.#options.changeBytesLeft < bytesOf(name)) return false;
    this.#options.changeBytesLeft -= bytesOf(name);
    this.#changed.add(name);
    return true;
  }

  /** Changes get only half of a chunk at first, so that they cannot hold up the scan. */
  send(cursor: TreeCursor, sink: StepSink): void {
    this.#sendChanged(cursor, sink, 1 / 2);
    while (this.#unscanned > 0 && sink.filled < 1) this.#sendLeaf(cursor, sink);
    this.#sendChanged(cursor, sink, 1);
  }

  #sendChanged(cursor: TreeCursor, sink: StepSink, filledMax: number): void {
    for (const name of this.#changed) {
      if (sink.filled >= filledMax) return;
      this.#changed.delete(name);
      this.#options.changeBytesLeft += bytesOf(name);
      const key = Buffer.from(name, "latin1");
      const isThere = seek(cursor, key);
      if (isThere) sink.add(StepKind.Put, { payload: elementsAt(cursor, 1) }, 1);
      else sink.add(StepKind.Delete, { payload: key }, 1);
      this.#onKey?.(key, isThere);
    }
  }

  #sendLeaf(cursor: TreeCursor, sink: StepSink): void {
    const { at } = cursor;
    if (this.#sentKey === null) cursor.toRank(0);
    else if (seek(cursor, this.#sentKey)) cursor.next();
    if (!cursor.isAtElement) {
      this.#unscanned = 0;
      return;
    }
    const count = at.leafCount - at.place;
    sink.add(StepKind.Put, { payload: elementsAt(cursor, count) }, count);
    this.#unscanned = Math.max(this.#unscanned - count, 1);
    for (let left = count; left > 0; left--) {
      this.#onKey?.(keyAt(cursor), true);
      if (left > 1) at.nextInLeaf();
    }
    this.#sentKey = Buffer.from(keyAt(cursor));
  }

  close(): void {
    for (const name of this.#changed) this.#options.changeBytesLeft += bytesOf(name);
    this.#changed.clear();
  }
}

function bytesOf(name: string): number {
  return name.length + CHANGED_KEY_OVERHEAD_BYTES;
}

/** Moves to the first key at or after `key`, and returns whether it is an exact match. */
function seek(cursor: TreeCursor, key: Buffer): boolean {
  cursor.toKey(key, 0, key.length);
  return cursor.isAtElement && key.equals(keyAt(cursor));
}

function keyAt({ at }: TreeCursor): Buffer {
  return at.buffer.subarray(at.keyStart, at.keyEnd);
}

/** The bytes of `count` elements of one leaf. */
function elementsAt({ at }: TreeCursor, count: number): Buffer {
  const start = at.leafStart + at.offset;
  if (at.place + count === at.leafCount) return at.buffer.subarray(start, at.leafEnd);
  let end = start;
  for (let left = count; left > 0; left--) end = at.behind(at.buffer, end);
  return at.buffer.subarray(start, end);
}
