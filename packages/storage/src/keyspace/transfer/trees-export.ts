/**
 * Exports a large collection of any type as the elements of its B+ trees, in steps (steps.ts). Watchers on the trees
 * show what has changed. An inner tree belongs to an element of an outer tree, as the pending entries belong to a
 * consumer group.
 */
import { HAS_PAGES } from "../entries/live-entries.ts";
import type { ByteRange, EntryRef } from "../entries/ports.ts";
import type { WalkPosition } from "../pages/pages.ts";
import { TreeCursor } from "../pages/tree-cursor.ts";
import { TreeRoot } from "../pages/tree-root.ts";
import type { TreeWatcher } from "../pages/tree-watcher.ts";
import type { CollectionEntries } from "../values/collection-entries.ts";
import { rootIn, type TreePlace } from "../values/paged-value.ts";
import { TYPE_MASK } from "../values/value-type.ts";
import { encodeStep, NO_INNER_TREE, StepKind, type Step, type TreeName } from "./steps.ts";
import { KeyedChanges, ListChanges, type StepSink, type TreeChanges } from "./tree-changes.ts";
import type { Chunk, ExportOptions, ValueExport } from "./value-export.ts";

/** Storing an element under its key takes about as long as storing this many plain bytes. */
const KEYED_ELEMENT_COST_BYTES = 48;
const NO_BYTES = Buffer.alloc(0);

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
    this.#steps = [encodeStep(StepKind.BeginTrees, { first: type })];
  }

  suits(ref: EntryRef): boolean {
    const typeByte = this.#entries.live.store.entries.typeByte(ref);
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
    const chunk = {
      steps,
      costBytes,
      endsPass,
      isCurrent,
      isIdle: costBytes === 0,
      position: this.#position,
    };
    this.#position = undefined;
    this.#steps = [];
    this.#costBytes = 0;
    return chunk;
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
    let cursor = this.#cursors.get(place);
    if (cursor === undefined) {
      cursor = new TreeCursor(this.#entries.pages, place.tree.shape, this.#root);
      this.#cursors.set(place, cursor);
    }
    return cursor;
  }
}
