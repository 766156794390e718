/**
 * Finds the keys of a group, such as a hash slot, without scanning all keys. This index is derived from the keyspace and is not replicated
 * state. It stores no key names, only a tree of
 *
 *   | group 16 bits | hash of a key 32 bits |
 *
 * because the keyspace's own index leads from a hash to its keys.
 */
import { HASH_END } from "./entries/hash.ts";
import type { LiveEntries } from "./entries/live-entries.ts";
import type { EntryRef, IndexListener } from "./entries/ports.ts";
import { PageTree } from "./pages/page-tree.ts";
import { Pages } from "./pages/pages.ts";
import { TreeRoot } from "./pages/tree-root.ts";

/** Returns a number below 65,536. */
export type GroupOf = (buffer: Uint8Array, start: number, end: number) => number;

const KEY_BYTES = 6;
const SHAPE = { element: "key", elementBytes: 1 + KEY_BYTES, leafBytesMax: 500 } as const;
/** The number of pages (B-tree nodes) of removed subtrees that each removal frees. */
const DIGESTED_PAGES = 8;

export class KeyGroups implements IndexListener {
  readonly #live: LiveEntries;
  readonly #groupOf: GroupOf;
  #pages = new Pages({});
  #tree = new PageTree(this.#pages, SHAPE);
  #root = new TreeRoot();
  readonly #key = { buffer: Buffer.alloc(KEY_BYTES), start: 0, end: KEY_BYTES };
  /** Progress of the initial build: all keys with a lower hash are indexed. */
  #builtHash = 0;

  /** Tracks changes to the keyspace until `close`. A keyspace supports only one instance at a time. */
  constructor(live: LiveEntries, groupOf: GroupOf) {
    this.#live = live;
    this.#groupOf = groupOf;
    live.listener = this;
  }

  get isBuilt(): boolean {
    return this.#builtHash === HASH_END;
  }

  get dataBytes(): number {
    return this.#pages.live.store.dataBytes;
  }

  /** Indexes about `count` more of the keys that existed before this index. */
  build(count: number): void {
    let left = count;
    this.#builtHash = this.#live.store.index.walk(this.#builtHash, Infinity, (ref, hash) => {
      this.#list(ref, hash);
      return --left > 0;
    });
  }

  /**
   * Visits about `count` unexpired keys of a group, starting at the hash `cursor`. Returns the next cursor, or null at the end. A key that
   * exists throughout is visited exactly once. Requires `isBuilt`.
   */
  scan(
    group: number,
    { cursor, count, nowMs }: { cursor: number; count: number; nowMs: number },
    visit: (ref: EntryRef) => void,
  ): number | null {
    const { entries } = this.#live.store;
    const tree = this.#tree;
    let isAtElement = tree.seekKey(this.#root, this.#keyOf(group, cursor));
    for (let left = count; isAtElement; left--, isAtElement = tree.next(this.#root)) {
      const { buffer, keyStart } = tree.at;
      if (buffer.readUInt16BE(keyStart) !== group) break;
      const hash = buffer.readUInt32BE(keyStart + 2);
      if (left === 0) return hash;
      this.#visitKeys(group, hash, (ref) => {
        if (!entries.isExpired(ref, nowMs) && !entries.isFlushed(ref)) visit(ref);
      });
    }
    return null;
  }

  close(): void {
    this.#live.listener = null;
  }

  added(ref: EntryRef, hash: number): void {
    if (hash < this.#builtHash) this.#list(ref, hash);
  }

  removed(ref: EntryRef, hash: number): void {
    if (hash >= this.#builtHash) return;
    const group = this.#groupOfEntry(ref);
    let isShared = false;
    this.#visitKeys(group, hash, () => (isShared = true));
    if (isShared) return;
    this.#tree.delete(this.#root, this.#keyOf(group, hash).buffer, 0, KEY_BYTES);
    this.#pages.digest(DIGESTED_PAGES);
    this.#pages.live.makeRoom();
  }

  cleared(): void {
    this.#pages = new Pages({});
    this.#tree = new PageTree(this.#pages, SHAPE);
    this.#root = new TreeRoot();
  }

  capture(): () => void {
    const before = [this.#pages, this.#tree, this.#root] as const;
    return () => void ([this.#pages, this.#tree, this.#root] = before);
  }

  #list(ref: EntryRef, hash: number): void {
    this.#pages.live.makeRoom();
    this.#tree.put(this.#root, this.#keyOf(this.#groupOfEntry(ref), hash), null);
  }

  #visitKeys(group: number, hash: number, visit: (ref: EntryRef) => void): void {
    this.#live.store.index.walk(hash, 1, (ref, found) => {
      if (found === hash && this.#groupOfEntry(ref) === group) visit(ref);
      return false;
    });
  }

  #groupOfEntry(ref: EntryRef): number {
    const { entries } = this.#live.store;
    const start = entries.keyStart(ref);
    return this.#groupOf(entries.keyBuffer(ref), start, start + entries.keyLength(ref));
  }

  #keyOf(group: number, hash: number): { buffer: Buffer; start: number; end: number } {
    this.#key.buffer.writeUInt16BE(group, 0);
    this.#key.buffer.writeUInt32BE(hash, 2);
    return this.#key;
  }
}
