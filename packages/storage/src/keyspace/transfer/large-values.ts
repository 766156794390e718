/** Copies values of any size between keyspaces. See "Large values in chunks" in packages/storage/DESIGN.md. */
import { VALUE_BYTES_MAX } from "../entries/entry-layout.ts";
import { HAS_PAGES, type LiveEntries } from "../entries/live-entries.ts";
import { wholeOf, type ByteRange, type EntryRef } from "../entries/ports.ts";
import { TREE_ROOT_BYTES, type TreeRoot } from "../pages/tree-root.ts";
import { rootIn, type CollectionEntries, type TreePlace } from "../values/collection-entries.ts";
import {
  isKnownType,
  isWellPacked,
  pagedValueOf,
  type Collections,
} from "../values/stored-types.ts";
import { UNFINISHED_BYTES, UNFINISHED_TREES, UnfinishedTrees } from "../values/unfinished-trees.ts";
import { TYPE_MASK } from "../values/value-type.ts";
import {
  demand,
  readSteps,
  StepKind,
  encodeStep,
  NO_INNER_TREE,
  type Step,
  type ExportOptions,
  type ValueExport,
  type Chunk,
} from "./steps.ts";
import { TreesExport } from "./trees-export.ts";
import { KeyspaceError } from "../entries/errors.ts";
import { countStrings, endAt, startAt } from "../pages/prefixed.ts";
import { RowTree } from "../pages/row-tree.ts";
import { HASH_PREFIX_BYTES } from "../values/hashed-tree.ts";

/** An upper bound on the size of a key's entry if its elements are in pages (B+ tree nodes). */
const PAGED_ENTRY_BYTES_MAX = 256;

export class LargeValues {
  readonly #entries: CollectionEntries;
  readonly #collections: Collections;
  readonly #trees: TreesImport;

  constructor(entries: CollectionEntries, collections: Collections) {
    this.#entries = entries;
    this.#collections = collections;
    this.#trees = new TreesImport(entries, collections.unfinished);
  }

  /** The export must be closed. */
  beginExport(ref: EntryRef, options: ExportOptions): ValueExport {
    const { live } = this.#entries;
    const typeByte = live.store.entries.typeByte(ref);
    if ((typeByte & HAS_PAGES) === 0) return new BytesExport(live, options);
    const { layout } = pagedValueOf(this.#collections, typeByte);
    const type = typeByte & TYPE_MASK;
    const trees = UnfinishedTrees.travelling(layout, type, this.#collections.deadlines.areIn(ref));
    return new TreesExport(this.#entries, type, trees, options);
  }

  /**
   * Applies the next chunk of an export. Until it is finished, the key holds a string that clients must not see, and has no expiry.
   * "missing" means that the earlier chunks are no longer there. Throws IMPORT_MALFORMED, after which the key can still be removed.
   */
  import(key: ByteRange, chunk: Buffer, nowMs: number): "unfinished" | "finished" | "missing" {
    const { live } = this.#entries;
    let ref = live.find(key.buffer, key.start, key.end, nowMs);
    let isFinished = false;
    for (const step of readSteps(chunk)) {
      if (step.kind === StepKind.BeginBytes) {
        ref = this.#entries.make(key, UNFINISHED_BYTES, 0, nowMs);
      } else if (step.kind === StepKind.BeginTrees) {
        ref = this.#beginTrees(key, step, nowMs);
      } else if (ref === 0) {
        return "missing";
      } else if (live.store.entries.typeByte(ref) !== UNFINISHED_TREES) {
        demand(
          live.store.entries.typeByte(ref) === UNFINISHED_BYTES,
          "a value is already finished",
        );
        ref = step.kind === StepKind.Finish ? this.#finishBytes(ref, step) : this.#write(ref, step);
      } else if (step.kind === StepKind.Finish) {
        ref = this.#finishTrees(ref, step);
      } else {
        try {
          this.#trees.apply(ref, step);
        } finally {
          live.meter?.claimPages?.(ref);
        }
      }
      isFinished = step.kind === StepKind.Finish;
    }
    return isFinished ? "finished" : "unfinished";
  }

  #beginTrees(key: ByteRange, { first: type, second }: Step, nowMs: number): EntryRef {
    const all = this.#collections.unfinished.layoutOf(type);
    demand(all !== undefined, "a value has an unknown type");
    const layout = UnfinishedTrees.travelling(all, type, second === 1);
    const ref = this.#entries.make(key, UNFINISHED_TREES, UnfinishedTrees.lengthOf(layout), nowMs);
    this.#entries.bytesOf(ref).fill(0)[0] = type;
    return ref;
  }

  #write(ref: EntryRef, { kind, first: offset, second: capacityBytes, payload }: Step): EntryRef {
    const { live } = this.#entries;
    const length = live.store.entries.valueLength(ref);
    const end = offset + payload.length;
    const isValid = offset <= length && end <= Math.min(capacityBytes, VALUE_BYTES_MAX);
    demand(kind === StepKind.Write && isValid, "a step does not suit its value");
    if (offset < length) live.prepareWrite(ref);
    const grown =
      end > length ? live.extend(ref, end, Math.min(capacityBytes, VALUE_BYTES_MAX)) : ref;
    payload.copy(this.#entries.bytesOf(grown), offset);
    return grown;
  }

  #finishBytes(ref: EntryRef, { first: typeByte, second: length }: Step): EntryRef {
    const { live } = this.#entries;
    const value = this.#entries.bytesOf(ref);
    demand(isFinishedType(typeByte) && (typeByte & HAS_PAGES) === 0, "a value has an unknown type");
    demand(
      length <= value.length && isWellPacked(typeByte, value, 0, length),
      "a value is cut off",
    );
    if (length < value.length) return this.#entries.reshape(ref, typeByte, length);
    // `reshape` would copy the value if a snapshot holds it.
    live.epochs.preserve(live.store, ref, live.hashOf(ref));
    live.store.entries.setTypeByte(ref, typeByte);
    return ref;
  }

  /** Builds the final entry from the sender's entry and the receiver's tree roots. */
  #finishTrees(ref: EntryRef, { first: typeByte, payload }: Step): EntryRef {
    const { unfinished } = this.#collections;
    const value = this.#entries.bytesOf(ref);
    const isSameType = (typeByte & (HAS_PAGES | TYPE_MASK)) === (HAS_PAGES | value[0]);
    demand(isFinishedType(typeByte) && isSameType, "a value has an unknown type");
    const isWhole = rootIn(value, unfinished.parts).count === 0;
    demand(isWhole && payload.length <= PAGED_ENTRY_BYTES_MAX, "a value is cut off");
    const paged = pagedValueOf(this.#collections, typeByte);
    const entry = Buffer.from(payload);
    paged.layout.forEach((place, index) => {
      const root = rootIn(value, unfinished.layoutOf(value[0])![index]);
      demand(root.count === rootIn(entry, place).count, "a value lacks elements or has too many");
      if (place.offset + TREE_ROOT_BYTES <= entry.length) root.write(entry, place.offset);
    });
    const finished = this.#entries.reshape(ref, typeByte, entry.length);
    entry.copy(this.#entries.bytesOf(finished));
    paged.imported?.(finished);
    return finished;
  }
}

function isFinishedType(typeByte: number): boolean {
  return isKnownType(typeByte) && typeByte !== UNFINISHED_BYTES && typeByte !== UNFINISHED_TREES;
}

const BLOCKS_PER_CHUNK = 8;
/** One call compares this many blocks at most. */
const COMPARED_BLOCKS_MAX = 128;

/**
 * Exports a value that is one run of bytes rather than a tree. Commands write into such a value in place, so the export
 * makes repeated passes over it and sends the blocks whose digests have changed.
 */
class BytesExport implements ValueExport {
  readonly #live: LiveEntries;
  readonly #options: ExportOptions;
  /** The digests of the blocks that the receiver has. */
  readonly #digests: string[] = [];
  #hasBegun = false;
  /** Whether the value may have changed since the latest pass began. */
  #isChanged = true;
  #nextBlock = 0;
  /** The number of blocks in the current pass, or 0 between passes. */
  #blockCount = 0;

  constructor(live: LiveEntries, options: ExportOptions) {
    this.#live = live;
    this.#options = options;
  }

  suits(ref: EntryRef): boolean {
    return (this.#live.store.entries.typeByte(ref) & HAS_PAGES) === 0;
  }

  markChanged(): void {
    this.#isChanged = true;
  }

  nextChunk(ref: EntryRef, finishes: boolean): Chunk {
    const { entries } = this.#live.store;
    const { chunkBytes, digest } = this.#options;
    const blockBytes = Math.ceil(chunkBytes / BLOCKS_PER_CHUNK);
    const length = entries.valueLength(ref);
    const value = entries.valueBytes(ref);
    const capacityBytes = length + entries.idleBytes(ref);
    const steps = this.#hasBegun ? [] : [encodeStep(StepKind.BeginBytes)];
    this.#hasBegun = true;
    if (this.#blockCount === 0 && this.#isChanged) {
      this.#isChanged = false;
      this.#blockCount = Infinity;
    }
    // The pass never extends past a short block, because that would leave a hole at the receiver.
    this.#blockCount = Math.min(this.#blockCount, Math.ceil(length / blockBytes));
    const end = Math.min(this.#blockCount, this.#nextBlock + COMPARED_BLOCKS_MAX);
    const isIdle = this.#nextBlock >= end;
    let costBytes = 0;
    for (; this.#nextBlock < end && costBytes < chunkBytes; this.#nextBlock++) {
      const first = this.#nextBlock * blockBytes;
      const payload = value.subarray(first, first + blockBytes);
      const current = digest(payload);
      if (current === this.#digests[this.#nextBlock]) continue;
      this.#digests[this.#nextBlock] = current;
      steps.push(encodeStep(StepKind.Write, { first, second: capacityBytes, payload }));
      costBytes += steps.at(-1)!.length;
    }
    const endsPass = this.#nextBlock >= this.#blockCount;
    if (endsPass) this.#nextBlock = this.#blockCount = 0;
    const isCurrent = endsPass && !this.#isChanged;
    if (isCurrent && finishes) {
      steps.push(encodeStep(StepKind.Finish, { first: entries.typeByte(ref), second: length }));
    }
    return { steps, costBytes, endsPass, isCurrent, isIdle };
  }

  close(): void {}
}

/**
 * Applies the sender's steps (steps.ts) to the B+ trees of a large collection that is being imported. Each step is
 * validated first, so the trees stay intact if one is refused.
 */
class TreesImport {
  readonly #entries: CollectionEntries;
  readonly #unfinished: UnfinishedTrees;

  constructor(entries: CollectionEntries, unfinished: UnfinishedTrees) {
    this.#entries = entries;
    this.#unfinished = unfinished;
  }

  /** Throws IMPORT_MALFORMED. */
  apply(ref: EntryRef, step: Step): void {
    this.#entries.live.prepareWrite(ref);
    const value = this.#entries.bytesOf(ref);
    if (step.kind === StepKind.Part) return this.#addPart(ref, value, step);
    const place = this.#unfinished.layoutIn(value)!.at(step.tree);
    demand(place !== undefined, "a step names an unknown tree");
    return changeRoot(value, place, (root) => {
      if (step.innerTree === NO_INNER_TREE) return this.#change(place, root, step);
      const inner = place.inner?.at(step.innerTree);
      const element = elementOf(place, root, wholeOf(step.parent));
      demand(inner !== undefined && element !== null, "a step names an unknown tree");
      const store = (): void => void place.tree.put(root, wholeOf(step.parent), wholeOf(element));
      try {
        changeRoot(element, inner, (innerRoot) => this.#change(inner, innerRoot, step));
      } catch (error) {
        // After any other error, the trees are unusable until the rollback.
        if (error instanceof KeyspaceError && error.code === "IMPORT_MALFORMED") store();
        throw error;
      }
      return store();
    });
  }

  #addPart(ref: EntryRef, value: Buffer, { first: isLast, payload }: Step): void {
    const { parts } = this.#unfinished;
    const { tree } = parts;
    const received: Buffer[] = [];
    let whole = null as Buffer | null;
    changeRoot(value, parts, (root) => {
      const number = Buffer.alloc(4);
      number.writeUInt32BE(root.count);
      if (isLast === 0) return void tree.put(root, wholeOf(number), wholeOf(payload));
      for (let rank = 0; rank < root.count; rank++) {
        tree.seek(root, rank);
        received.push(tree.at.buffer.subarray(tree.at.valueStart, tree.at.valueEnd));
      }
      whole = Buffer.concat([...received, payload]);
      return tree.free(root);
    });
    for (const step of whole === null ? [] : readSteps(whole)) {
      demand(step.kind !== StepKind.Part, "a part has parts");
      this.apply(ref, step);
    }
  }

  #change(place: TreePlace, root: TreeRoot, { kind, first, second, payload }: Step): void {
    const { tree } = place;
    if (kind === StepKind.Clear) return this.#unfinished.free(place, root);
    if (!(tree instanceof RowTree)) {
      demand(kind === StepKind.Put || kind === StepKind.Delete, "a step does not suit its tree");
      if (kind === StepKind.Put) return this.#put(place, root, payload);
      const key = this.#ownKey(place, payload);
      const element = place.inner === undefined ? null : elementOf(place, root, key);
      for (const inner of element === null ? [] : place.inner!) {
        inner.tree.free(rootIn(element!, inner));
      }
      return void tree.delete(root, key.buffer, key.start, key.end);
    }
    demand(first + second <= root.count, "a step lies behind the end of its list");
    if (kind === StepKind.Remove) return tree.remove(root, first, second);
    const count = countStrings(payload, 0, payload.length, true);
    demand(kind === StepKind.Insert && count > 0, "a step does not suit its tree");
    return tree.insert(root, first, { ...wholeOf(payload), count });
  }

  #put(place: TreePlace, root: TreeRoot, elements: Buffer): void {
    const { tree, inner } = place;
    const isPair = tree.shape.element === "pair";
    const strings = countStrings(elements, 0, elements.length);
    demand(strings > 0 && !(isPair && strings % 2 === 1), "an element is cut off");
    let at = 0;
    const next = (): Buffer => elements.subarray(startAt(elements, at), (at = endAt(elements, at)));
    while (at < elements.length) {
      const key = this.#ownKey(place, next());
      let value = isPair ? next() : null;
      const { valueBytes = value?.length } = tree.shape;
      demand(value?.length === valueBytes, "an element has a wrong length");
      if (inner !== undefined) value = withRootsOf(elementOf(place, root, key), value!, inner);
      tree.put(root, key, value === null ? null : wholeOf(value));
    }
  }

  /** Keyspaces have different hash seeds, so a hash in a key is recomputed. */
  #ownKey({ tree: { shape } }: TreePlace, key: Buffer): ByteRange {
    const { keyBytesMin = 0, hashOffset } = shape;
    demand(key.length >= keyBytesMin, "a key is cut off");
    if (hashOffset === undefined) return wholeOf(key);
    const own = Buffer.from(key);
    const hash = this.#entries.live.hasher.hash(key, hashOffset + HASH_PREFIX_BYTES, key.length);
    own.writeUInt32BE(hash, hashOffset);
    return wholeOf(own);
  }
}

/** A copy of the value of a key. */
function elementOf({ tree }: TreePlace, root: TreeRoot, key: ByteRange): Buffer | null {
  if (!tree.find(root, key.buffer, key.start, key.end)) return null;
  return Buffer.from(tree.at.buffer.subarray(tree.at.valueStart, tree.at.valueEnd));
}

/** The sender's element with the receiver's inner trees, which are empty in a new element. */
function withRootsOf(own: Buffer | null, sent: Buffer, inner: readonly TreePlace[]): Buffer {
  const element = Buffer.from(sent);
  for (const { offset } of inner) {
    demand(offset + TREE_ROOT_BYTES <= element.length, "an element is cut off");
    if (own === null) element.fill(0, offset, offset + TREE_ROOT_BYTES);
    else own.copy(element, offset, offset, offset + TREE_ROOT_BYTES);
  }
  return element;
}

function changeRoot(value: Buffer, place: TreePlace, change: (root: TreeRoot) => void): void {
  const root = rootIn(value, place);
  try {
    change(root);
  } finally {
    root.write(value, place.offset);
  }
}
