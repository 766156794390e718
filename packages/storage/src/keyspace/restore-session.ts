/** Loads the entries of a snapshot atomically: a failed restore leaves the keyspace empty. */
import type { ColdSegments } from "./cold/cold-segments.ts";
import {
  COLD_KEY_BYTES_MAX,
  readStub,
  STUB_BYTES,
  DATABASES,
  type Stub,
} from "./entries/entry-layout.ts";
import { BLOCK_BYTES_MAX } from "./entries/arena.ts";
import { KeyspaceError, treeAssertion, treeProblem } from "./entries/errors.ts";
import { HAS_PAGES, type LiveEntries } from "./entries/live-entries.ts";
import type { EntryRef } from "./entries/ports.ts";
import { copyWords, WORD_COPY_BYTES_MAX, wordsOf } from "./entries/copy-bytes.ts";
import { PAGE_ID_BYTES, readPageId } from "./pages/tree-root.ts";
import { BOOKS, isReservedPage, PAGE_TYPE_BYTE, BURIED_BYTES, type Pages } from "./pages/pages.ts";
import { SnapshotReader, type SnapshotRecord } from "./snapshot-reader.ts";
import {
  isKnownType,
  isWellPacked,
  mayBeCold,
  pagedValueOf,
  type Collections,
} from "./values/stored-types.ts";
import { CHANGED_STRING_TYPE_BYTE, STRING_TYPE_BYTE } from "./values/strings.ts";
import { innerEnd, INNER_HEAD_BYTES, innerPageId } from "./pages/inner-page.ts";

/** A key whose value in a snapshot is invalid. */
export interface InvalidKey {
  readonly database: number;
  readonly name: Buffer;
  readonly problem: string;
}

export interface RestoreOptions {
  /** Receives the records of resident strings, which are then not stored. A record is valid only during the call. */
  readonly takeString?: ((record: Readonly<SnapshotRecord>) => void) | undefined;
  /** Stores each resident value without pages as an empty string once it is validated, which is enough to verify a snapshot. */
  readonly emptiesValues?: boolean;
  /** Receives each other key without pages once it is stored. If it returns true, the key is removed again. */
  readonly takeKey?: (ref: EntryRef) => boolean;
  /**
   * While this returns true, resident pages are *spooled*: they go to new segments, from which they are validated like resident ones.
   * Such a keyspace serves a tool that reads it. It is not the state of a node.
   */
  readonly isShort?: () => boolean;
  /** With this, the snapshot is loaded without its invalid keys. Without it, they fail the restore. */
  readonly onInvalid?: ((key: InvalidKey) => void) | undefined;
}

export interface RestoreTargets {
  readonly keys: LiveEntries;
  readonly pages: Pages;
  readonly segments: ColdSegments;
  /** Rebuilds what is derived from the values if it is wrong, and removes invalid collections. */
  readonly settle: (onInvalid: (ref: EntryRef, problem: string) => void) => void;
  readonly clear: () => void;
}

/** An error names this many keys, each with at most this many bytes. */
const NAMED_KEYS_MAX = 10;
const NAMED_KEY_BYTES_MAX = 200;

export class RestoreSession {
  readonly #targets: RestoreTargets;
  readonly #reader: SnapshotReader;
  readonly #onInvalid: RestoreOptions["onInvalid"];
  readonly #invalid: InvalidKey[] = [];
  #open = true;

  /** The target stores must be empty. */
  constructor(
    { takeString, emptiesValues = false, takeKey, isShort, onInvalid }: RestoreOptions,
    targets: RestoreTargets,
  ) {
    this.#onInvalid = onInvalid;
    this.#targets = targets;
    const { keys, segments } = targets;
    const pages = targets.pages.live;
    /** `ref` is 0 for a duplicate key. */
    const stored = (ref: EntryRef): boolean => {
      if (takeKey === undefined || ref === 0) return ref !== 0;
      const { entries } = keys.store;
      if ((entries.typeByte(ref) & HAS_PAGES) !== 0 || !takeKey(ref)) return true;
      // The segment must outlive this key, because later stubs may name it.
      if (entries.wide.isCold(ref)) segments.retain(entries.wide.stubOf(ref));
      keys.inDatabase(entries.databaseOf(ref), () => keys.forget(ref));
      return true;
    };
    this.#reader = new SnapshotReader({
      onStart: (entryCount, isPages) => (isPages ? pages : keys).store.index.expect(entryCount),
      onEnd: () => {
        keys.store.index.expect(0);
        pages.store.index.expect(0);
      },
      onRecord: (record) => {
        const { typeByte, buffer, keyEnd, valueEnd } = record;
        if (record.isPage) return addPage(targets, record, isShort);
        if (record.isCold) {
          const stub = stubOf(record, segments);
          if (stub !== null) return stored(addCold(keys, record, stub));
          return this.#reject(record, "its cold value lies in no segment");
        }
        if (!isWellPacked(typeByte, buffer, keyEnd, valueEnd)) {
          return this.#reject(record, "its elements cannot be read");
        }
        if (emptiesValues && (typeByte & HAS_PAGES) === 0) {
          record.typeByte = STRING_TYPE_BYTE;
          record.valueEnd = keyEnd;
        }
        if (takeString === undefined || !isString(typeByte)) return stored(add(keys, record));
        if (record.database < DATABASES) takeString(record);
        return true;
      },
      isKnownType: (typeByte, isPage) =>
        isPage ? typeByte === PAGE_TYPE_BYTE : isKnownType(typeByte),
    });
  }

  /** Throws RESTORE_MALFORMED for invalid bytes, and RESTORE_CLOSED after a failure or after `end`. */
  write(bytes: Uint8Array): void {
    this.#guarded(() => this.#reader.write(bytes));
  }

  /** Throws RESTORE_MALFORMED if the snapshot is truncated, and RESTORE_INVALID_VALUES as `onInvalid` describes. */
  end(): void {
    this.#guarded(() => {
      const { keys, segments, settle } = this.#targets;
      this.#reader.end();
      if (!segments.settleRestored()) {
        throw new KeyspaceError("RESTORE_MALFORMED", "the cold values do not match the segments");
      }
      settle((ref, problem) => {
        const { entries } = keys.store;
        const keyStart = entries.keyStart(ref);
        const keyEnd = keyStart + entries.keyLength(ref);
        const database = entries.databaseOf(ref);
        this.#reject({ database, buffer: entries.keyBuffer(ref), keyStart, keyEnd }, problem);
      });
      if (this.#onInvalid !== undefined) this.#invalid.forEach((key) => this.#onInvalid!(key));
      else if (this.#invalid.length > 0) throw invalidValues(this.#invalid);
    });
    this.#open = false;
  }

  #reject(
    key: Pick<SnapshotRecord, "database" | "buffer" | "keyStart" | "keyEnd">,
    problem: string,
  ): true {
    const name = Buffer.from(key.buffer.subarray(key.keyStart, key.keyEnd));
    // The keys of hidden databases have been flushed, so nothing is lost with them.
    if (key.database < DATABASES) this.#invalid.push({ database: key.database, name, problem });
    return true;
  }

  #guarded(work: () => void): void {
    if (!this.#open) {
      throw new KeyspaceError("RESTORE_CLOSED", "this restore has ended or failed");
    }
    try {
      work();
    } catch (error) {
      this.#open = false;
      // A partial state must never be served.
      this.#targets.clear();
      throw error;
    }
  }
}

function invalidValues(keys: readonly InvalidKey[]): KeyspaceError {
  const named = keys.slice(0, NAMED_KEYS_MAX).map(({ database, name, problem }) => {
    const text = JSON.stringify(name.toString("utf8", 0, NAMED_KEY_BYTES_MAX));
    return `${text} in database ${database} (${problem})`;
  });
  if (keys.length > named.length) named.push(`and ${keys.length - named.length} more`);
  return new KeyspaceError(
    "RESTORE_INVALID_VALUES",
    `the snapshot has invalid values under these keys: ${named.join(", ")}`,
  );
}

/** A shorter page would free little more memory than its stub takes. */
const SPOOLED_BYTES_MIN = 128;
const SPOOL_SEGMENT_BYTES: number = 4 * 1024 * 1024;

/** Returns false for a duplicate page. */
function addPage(
  { pages, segments }: RestoreTargets,
  record: SnapshotRecord,
  isShort: RestoreOptions["isShort"],
): boolean {
  const { buffer, keyStart, keyEnd, valueEnd } = record;
  if (keyEnd - keyStart !== PAGE_ID_BYTES)
    throw new KeyspaceError("RESTORE_MALFORMED", "a page has no number");
  const id = readPageId(buffer, keyStart);
  const mayMove = id !== BOOKS && !isReservedPage(id);
  if (record.isCold) {
    const stub = mayMove ? stubOf(record, segments) : null;
    // An invalid page is omitted, so that the validation of the trees names its key.
    return stub === null || addCold(pages.live, record, stub) !== 0;
  }
  if (isShort === undefined || !mayMove || valueEnd - keyEnd < SPOOLED_BYTES_MIN || !isShort())
    return put(pages.live, record) !== 0;
  const { openId, openBytes } = segments;
  pages.isSpooled ??= ({ segmentId, offsetBytes }) =>
    segmentId > openId || (segmentId === openId && offsetBytes >= openBytes);
  // The open segment is sealed only after it has got a page, because an unused one would be dropped before the stubs that name it arrive.
  const roomBytes = Math.max(SPOOL_SEGMENT_BYTES, openBytes + valueEnd - keyEnd);
  const stub = segments.append(buffer.subarray(keyEnd, valueEnd), roomBytes);
  const isNew = addCold(pages.live, record, stub) !== 0;
  if (segments.openBytes + BLOCK_BYTES_MAX > SPOOL_SEGMENT_BYTES) segments.seal();
  return isNew;
}

/** Returns 0 for a duplicate key. */
function add(live: LiveEntries, record: SnapshotRecord): EntryRef {
  return record.database === 0 ? put(live, record) : putInDatabase(live, record);
}

/** Separate from `add`, where the closure would cost an allocation for every record. */
function putInDatabase(live: LiveEntries, record: SnapshotRecord): EntryRef {
  return live.inDatabase(record.database, () => put(live, record));
}

function put(live: LiveEntries, record: SnapshotRecord): EntryRef {
  const { typeByte, expireAtMs, buffer, keyStart, keyEnd, valueEnd } = record;
  const { hasher, store } = live;
  const hash = hasher.hash(buffer, keyStart, keyEnd);
  if (store.index.find(hash, buffer, keyStart, keyEnd) !== 0) return 0;
  const made = live.make(typeByte, buffer, keyStart, keyEnd, valueEnd - keyEnd, expireAtMs, 0);
  const { entries } = store;
  const length = valueEnd - keyEnd;
  if (length > WORD_COPY_BYTES_MAX || entries.isWide(made))
    entries.writeValue(made, buffer, keyEnd, valueEnd);
  else
    copyWords(
      wordsOf(buffer),
      keyEnd,
      length,
      entries.arena.viewOf(made),
      entries.valueStart(made),
    );
  store.index.insert(hash, made);
  return made;
}

/** Returns null unless the record holds a valid stub. */
function stubOf(record: SnapshotRecord, segments: ColdSegments): Stub | null {
  const { typeByte, buffer, keyStart, keyEnd, valueEnd } = record;
  const isShaped = valueEnd - keyEnd === STUB_BYTES && keyEnd - keyStart <= COLD_KEY_BYTES_MAX;
  const stub = isShaped && (record.isPage || mayBeCold(typeByte)) ? readStub(buffer, keyEnd) : null;
  return stub !== null && segments.covers(stub) ? stub : null;
}

/** Returns 0 for a duplicate key. */
function addCold(live: LiveEntries, record: SnapshotRecord, stub: Stub): EntryRef {
  const { typeByte, buffer, keyStart, keyEnd } = record;
  const { entries, index, volatile } = live.store;
  const hash = live.hasher.hash(buffer, keyStart, keyEnd);
  const { database, expireAtMs } = record;
  if (live.inDatabase(database, () => index.find(hash, buffer, keyStart, keyEnd)) !== 0) return 0;
  const fields = { database, typeByte, epoch: live.epochs.current, accessClock: 0, expireAtMs };
  const made = entries.createWide(fields, buffer, keyStart, keyEnd, stub);
  if (expireAtMs !== 0) volatile.add(made, expireAtMs);
  index.insert(hash, made);
  return made;
}

function isString(typeByte: number): boolean {
  return typeByte === STRING_TYPE_BYTE || typeByte === CHANGED_STRING_TYPE_BYTE;
}

/*
 * Checks that each page (a B+ tree node of a large collection) belongs to exactly one collection, and restores that rule in a
 * snapshot that breaks it.
 */

const demand = treeAssertion("the books of the pages");

/**
 * Makes a restored snapshot consistent. Invalid collections are passed to `onInvalid` and removed. Everything that is derived from
 * the collections is rebuilt if any part of it is wrong.
 */
export function settleRestoredPages(
  keys: LiveEntries,
  pages: Pages,
  collections: Collections,
  onInvalid: (ref: EntryRef, problem: string) => void,
): void {
  const isConsistent = (): boolean =>
    treeProblem(() => checkPages(keys, pages, collections)) === null;
  if (isConsistent() || (collections.streams.repairStale() && isConsistent())) return;
  const { deadlines, blessed } = collections;
  const { listsAll } = deadlines.calendar;
  deadlines.requireListings(false);
  const { index, entries } = keys.store;
  // The marks of BLESS cannot be derived, so corrupt ones fail the restore.
  pages.checked = [];
  blessed.trees.checkPages();
  const owned = new Set(pages.checked);
  const invalid: (readonly [EntryRef, string])[] = [];
  index.forEach((ref) => {
    const typeByte = entries.typeByte(ref);
    if ((typeByte & HAS_PAGES) === 0) return;
    const ids: number[] = (pages.checked = []);
    const problem =
      treeProblem(() => pagedValueOf(collections, typeByte).check(ref)) ??
      (ids.some((id) => owned.has(id)) ? "it shares a page with another collection" : null);
    if (problem === null) for (const id of ids) owned.add(id);
    else invalid.push([ref, problem]);
  });
  pages.checked = null;
  for (const [ref, problem] of invalid) onInvalid(ref, problem);
  pages.keepOnly(owned);
  blessed.restored();
  for (const [ref] of invalid) {
    // As a string, the entry is removed without a walk through its broken trees.
    entries.setTypeByte(ref, STRING_TYPE_BYTE);
    keys.removeEntry(ref);
  }
  deadlines.requireListings(true);
  deadlines.requireListings(listsAll);
}

/** Throws TREE_BROKEN unless the pages are consistent. */
export function checkPages(keys: LiveEntries, pages: Pages, collections: Collections): void {
  if (pages.count === 0) return;
  const { index, entries } = keys.store;
  const { deadlines, blessed } = collections;
  // Nothing is looked up in a tree before that tree has been verified.
  let owned = checkMetadata(pages) + deadlines.calendar.trees.checkPages();
  owned += blessed.trees.checkPages();
  index.forEach((ref) => {
    const typeByte = entries.typeByte(ref);
    if ((typeByte & HAS_PAGES) !== 0) owned += pagedValueOf(collections, typeByte).check(ref);
  });
  deadlines.checkListings();
  if (owned !== pages.count) {
    throw new KeyspaceError("TREE_BROKEN", "there are pages that belong to no collection");
  }
}

/**
 * Validates the metadata page (page 0) and the deleted trees that it lists. Used after a restore and in tests.
 * Throws TREE_BROKEN, or returns the number of pages that no collection owns: the metadata page and those of deleted trees.
 */
export function checkMetadata(pages: Pages): number {
  const books = pages.lookup(BOOKS);
  if (books === 0) return 0;
  const { entries } = pages.live.store;
  const length = entries.valueLength(books);
  demand(length >= PAGE_ID_BYTES && (length - PAGE_ID_BYTES) % BURIED_BYTES === 0, "are cut");
  const start = entries.valueStart(books);
  const buffer = entries.valueBuffer(books);
  let newest = 0;
  pages.live.store.index.forEach((ref) => {
    if (!isReservedPage(pages.idOf(ref))) newest = Math.max(newest, pages.idOf(ref));
  });
  demand(readPageId(buffer, start) > newest, "give a number twice");
  let count = 1;
  for (let at = start + PAGE_ID_BYTES; at < start + length; at += BURIED_BYTES) {
    count += countBelow(pages, readPageId(buffer, at), buffer[at + PAGE_ID_BYTES]);
    demand(count <= pages.count, "have a page twice");
  }
  return count;
}

/** Counts the pages of a subtree. The total number of pages bounds the loop, so a cycle cannot make it run forever. */
function countBelow(pages: Pages, root: number, rootHeight: number): number {
  const { entries } = pages.live.store;
  const left = [{ id: root, height: rootHeight }];
  let count = 0;
  for (let next = left.pop(); next !== undefined; next = left.pop()) {
    count += 1;
    const ref = pages.lookup(next.id);
    demand(ref !== 0 && count + left.length <= pages.count, "name a page that is missing");
    if (next.height === 0) continue;
    demand(!pages.wasCold(ref), "name an inner page that is cold");
    const buffer = entries.valueBuffer(ref);
    const start = entries.valueStart(ref);
    const end = start + entries.valueLength(ref);
    for (let at = start; at < end; at = innerEnd(buffer, at)) {
      demand(at + INNER_HEAD_BYTES < end && innerEnd(buffer, at) <= end, "name a page that is cut");
      left.push({ id: innerPageId(buffer, at), height: next.height - 1 });
    }
  }
  return count;
}
