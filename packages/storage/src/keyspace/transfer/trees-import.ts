/**
 * Applies the sender's steps (steps.ts) to the B+ trees of a large collection that is being imported. Each step is
 * validated first, so the trees stay intact if one is refused.
 */
import { KeyspaceError } from "../entries/errors.ts";
import type { ByteRange, EntryRef } from "../entries/ports.ts";
import { countStrings, endAt, startAt } from "../pages/prefixed.ts";
import { RowTree } from "../pages/row-tree.ts";
import { TREE_ROOT_BYTES, type TreeRoot } from "../pages/tree-root.ts";
import type { CollectionEntries } from "../values/collection-entries.ts";
import { HASH_PREFIX_BYTES } from "../values/hashed-key.ts";
import { rootIn, type TreePlace } from "../values/paged-value.ts";
import type { UnfinishedTrees } from "../values/unfinished-trees.ts";
import { demand, NO_INNER_TREE, readSteps, StepKind, type Step } from "./steps.ts";

export class TreesImport {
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
    const place = this.#unfinished.layoutOf(value[0])!.at(step.tree);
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

function wholeOf(buffer: Buffer): ByteRange {
  return { buffer, start: 0, end: buffer.length };
}
