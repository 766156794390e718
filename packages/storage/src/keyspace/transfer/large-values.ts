/** Copies values of any size between keyspaces. See "Large values in chunks" in packages/storage/DESIGN.md. */
import { VALUE_BYTES_MAX } from "../entries/entry-layout.ts";
import { HAS_PAGES } from "../entries/live-entries.ts";
import type { ByteRange, EntryRef } from "../entries/ports.ts";
import { TREE_ROOT_BYTES } from "../pages/tree-root.ts";
import type { CollectionEntries } from "../values/collection-entries.ts";
import type { Collections } from "../values/collections.ts";
import { rootIn } from "../values/paged-value.ts";
import { isKnownType, isWellPacked, pagedValueOf } from "../values/stored-types.ts";
import { UNFINISHED_BYTES, UNFINISHED_TREES, UnfinishedTrees } from "../values/unfinished-trees.ts";
import { TYPE_MASK } from "../values/value-type.ts";
import { BytesExport } from "./bytes-export.ts";
import { demand, readSteps, StepKind, type Step } from "./steps.ts";
import { TreesExport } from "./trees-export.ts";
import { TreesImport } from "./trees-import.ts";
import type { ExportOptions, ValueExport } from "./value-export.ts";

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
    return new TreesExport(this.#entries, typeByte & TYPE_MASK, layout, options);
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
        ref = this.#beginTrees(key, step.first, nowMs);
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
        this.#trees.apply(ref, step);
      }
      isFinished = step.kind === StepKind.Finish;
    }
    return isFinished ? "finished" : "unfinished";
  }

  #beginTrees(key: ByteRange, type: number, nowMs: number): EntryRef {
    const layout = this.#collections.unfinished.layoutOf(type);
    demand(layout !== undefined, "a value has an unknown type");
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
