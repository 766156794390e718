/**
 * The idempotent IDs that a stream remembers for XADD IDMP. They are in one tree, whose keys begin with the kind of their record:
 *
 *   0 producer id    -> stamp, entry ID    finds a duplicate
 *   1 producer stamp ->                    finds a producer's oldest ID
 *   2 stamp          -> producer id        finds the IDs that have expired
 *   3 stamp          ->                    the newest ID of each producer, to count the producers
 *   4                -> duration in seconds, IDs per producer, IDs added, duplicates
 *
 *   producer: | length 16 bits | bytes |       stamp: | Unix ms | IDs added before |       Other numbers have 48 bits. All are big-endian.
 */
import { KeyspaceError } from "../../entries/errors.ts";
import { wholeOf, NO_BYTES, type ByteRange } from "../../entries/ports.ts";
import type { PageTree } from "../../pages/page-tree.ts";
import type { TreeRoot } from "../../pages/tree-root.ts";
import { STREAM_ID_BYTES, type StreamId } from "./stream-id.ts";

const [BY_ID, BY_PRODUCER, BY_AGE, NEWEST, SUMMARY] = [0, 1, 2, 3, 4].map((kind) =>
  Buffer.of(kind),
);
const NUMBER_BYTES = 6;
const STAMP_BYTES = 2 * NUMBER_BYTES;
const LAST_STAMP = Buffer.alloc(STAMP_BYTES, 0xff);

/** The limit per added ID. It exceeds one, so expired IDs cannot pile up. */
const EXPIRED_IDS_REMOVED_MAX = 2;

export type IdempotencySummary = Readonly<typeof DEFAULTS>;

export interface IdempotentProducer {
  readonly name: Buffer;
  /** Oldest first. */
  readonly ids: { readonly id: Buffer; readonly entryId: Buffer }[];
}

const DEFAULTS = { durationSeconds: 100, idsPerProducerMax: 100, added: 0, duplicates: 0 };

export class IdempotentIds {
  readonly #tree: PageTree;
  readonly #root: TreeRoot;

  constructor(tree: PageTree, root: TreeRoot) {
    this.#tree = tree;
    this.#root = root;
  }

  summary(): IdempotencySummary {
    const value = this.#get(SUMMARY);
    if (value === null) return DEFAULTS;
    const [durationSeconds, idsPerProducerMax, added, duplicates] = [0, 1, 2, 3].map((index) =>
      value.readUIntBE(index * NUMBER_BYTES, NUMBER_BYTES),
    );
    return { durationSeconds, idsPerProducerMax, added, duplicates };
  }

  /** Whether XCFGSET has changed a limit from its default. */
  get hasOwnLimits(): boolean {
    const { durationSeconds, idsPerProducerMax } = this.summary();
    return (
      durationSeconds !== DEFAULTS.durationSeconds ||
      idsPerProducerMax !== DEFAULTS.idsPerProducerMax
    );
  }

  /** Copies of the IDs that have not expired. */
  producers(nowMs: number): IdempotentProducer[] {
    if (this.#root.count === 0) return [];
    const producers = new Map<string, IdempotentProducer>();
    const end = this.#rank(NEWEST);
    for (let rank = this.#rank(BY_AGE, oldestStamp(this.summary(), nowMs)); rank < end; rank += 1) {
      const names = this.#get(BY_AGE, this.#stampAt(rank))!;
      const name = names.subarray(2, 2 + names.readUInt16BE(0));
      const producer = producers.getOrInsert(name.toString("latin1"), { name, ids: [] });
      const entryId = this.#get(BY_ID, names)!.subarray(STAMP_BYTES);
      producer.ids.push({ id: names.subarray(2 + name.length), entryId });
    }
    return [...producers.values()];
  }

  /** Sets the limits and forgets all IDs. */
  reset(durationSeconds: number, idsPerProducerMax: number): void {
    const summary = this.summary();
    this.#tree.free(this.#root);
    this.#save({ ...summary, durationSeconds, idsPerProducerMax });
  }

  /** The count of added IDs never falls, because it makes the stamps unique. */
  raiseCounters(added: number, duplicates: number): void {
    const summary = this.summary();
    if (added <= summary.added && duplicates <= summary.duplicates) return;
    this.#save({
      ...summary,
      added: Math.max(added, summary.added),
      duplicates: Math.max(duplicates, summary.duplicates),
    });
  }

  /** How many producers and IDs have not expired. */
  tracked(nowMs: number): { readonly producers: number; readonly ids: number } {
    const oldest = oldestStamp(this.summary(), nowMs);
    return {
      producers: this.#rank(SUMMARY) - this.#rank(NEWEST, oldest),
      ids: this.#rank(NEWEST) - this.#rank(BY_AGE, oldest),
    };
  }

  /** If the ID is known, reads the ID of the original entry into `entryId`. */
  find(producerName: Buffer, id: Buffer, nowMs: number, entryId: StreamId): boolean {
    const value = this.#get(BY_ID, withLength(producerName), id);
    if (value === null || value.compare(oldestStamp(this.summary(), nowMs)) < 0) return false;
    entryId.copy(value, STAMP_BYTES);
    return true;
  }

  /** Like `find`, and counts a duplicate. */
  recognize(producerName: Buffer, id: Buffer, nowMs: number, entryId: StreamId): boolean {
    if (!this.find(producerName, id, nowMs, entryId)) return false;
    const summary = this.summary();
    this.#save({ ...summary, duplicates: summary.duplicates + 1 });
    return true;
  }

  /** Adds an ID that was not recognized. */
  remember(producerName: Buffer, id: Buffer, nowMs: number, entryId: StreamId): void {
    const summary = this.summary();
    const producer = withLength(producerName);
    const expired = this.#get(BY_ID, producer, id);
    if (expired !== null) this.#forget(expired.subarray(0, STAMP_BYTES));
    const expiredCount = this.#rank(BY_AGE, oldestStamp(summary, nowMs)) - this.#rank(BY_AGE);
    for (let left = Math.min(expiredCount, EXPIRED_IDS_REMOVED_MAX); left > 0; left -= 1) {
      this.#forget(this.#stampAt(this.#rank(BY_AGE)));
    }
    const first = this.#rank(BY_PRODUCER, producer);
    const end = this.#rank(BY_PRODUCER, producer, LAST_STAMP);
    if (end > first) this.#delete(NEWEST, this.#stampAt(end - 1));
    if (end - first >= summary.idsPerProducerMax) this.#forget(this.#stampAt(first));
    const stamp = numbers(nowMs, summary.added);
    this.#put([BY_ID, producer, id], stamp, entryId.buffer);
    this.#put([BY_PRODUCER, producer, stamp], NO_BYTES);
    this.#put([BY_AGE, stamp], producer, id);
    this.#put([NEWEST, stamp], NO_BYTES);
    this.#save({ ...summary, added: summary.added + 1 });
  }

  /** Copies of all records, for moving the stream to another keyspace. */
  records(): (readonly [key: Buffer, value: Buffer])[] {
    return Array.from({ length: this.#root.count }, (_, rank) => {
      this.#tree.seek(this.#root, rank);
      const { buffer, keyStart, keyEnd } = this.#tree.at;
      const key = Buffer.from(buffer.subarray(keyStart, keyEnd));
      return [key, this.#get(key)!];
    });
  }

  /** Stores what `records` returned. */
  restore(records: readonly (readonly [key: Buffer, value: Buffer])[]): void {
    for (const [key, value] of records) this.#put([key], value);
  }

  /** Throws TREE_BROKEN unless the records agree with each other. */
  check(): void {
    if (this.#root.count === 0) return;
    const count = this.#rank(BY_PRODUCER);
    let isIntact =
      this.#get(SUMMARY)?.length === 4 * NUMBER_BYTES &&
      this.#rank(BY_AGE) === 2 * count &&
      this.#rank(NEWEST) === 3 * count;
    for (let rank = count; isIntact && rank < 2 * count; rank += 1) {
      const name = this.#get(BY_AGE, this.#stampAt(rank));
      isIntact = name !== null && this.#get(BY_ID, name)?.length === STAMP_BYTES + STREAM_ID_BYTES;
    }
    if (!isIntact)
      throw new KeyspaceError("TREE_BROKEN", "the idempotent IDs of a stream are corrupt");
  }

  #forget(stamp: Buffer): void {
    const name = this.#get(BY_AGE, stamp)!;
    this.#delete(BY_ID, name);
    this.#delete(BY_PRODUCER, name.subarray(0, 2 + name.readUInt16BE(0)), stamp);
    this.#delete(BY_AGE, stamp);
    this.#delete(NEWEST, stamp);
  }

  #save({ durationSeconds, idsPerProducerMax, added, duplicates }: IdempotencySummary): void {
    this.#put([SUMMARY], numbers(durationSeconds, idsPerProducerMax, added, duplicates));
  }

  #find(key: readonly Buffer[]): boolean {
    const { buffer, end } = joined(key);
    return this.#tree.find(this.#root, buffer, 0, end);
  }

  /** Returns a copy, because the next change may move the page. */
  #get(...key: Buffer[]): Buffer | null {
    if (!this.#find(key)) return null;
    const { buffer, valueStart, valueEnd } = this.#tree.at;
    return Buffer.from(buffer.subarray(valueStart, valueEnd));
  }

  /** The number of records before this key. */
  #rank(...key: Buffer[]): number {
    this.#find(key);
    return this.#tree.at.rank;
  }

  #stampAt(rank: number): Buffer {
    this.#tree.seek(this.#root, rank);
    const { buffer, keyEnd } = this.#tree.at;
    return Buffer.from(buffer.subarray(keyEnd - STAMP_BYTES, keyEnd));
  }

  #put(key: readonly Buffer[], ...value: Buffer[]): void {
    this.#tree.put(this.#root, joined(key), joined(value));
  }

  #delete(...key: Buffer[]): void {
    if (this.#find(key)) this.#tree.removeFound(this.#root);
  }
}

/** Lower stamps have expired. */
function oldestStamp({ durationSeconds }: IdempotencySummary, nowMs: number): Buffer {
  return numbers(Math.max(nowMs - durationSeconds * 1000, 0), 0);
}

function numbers(...values: number[]): Buffer {
  const bytes = Buffer.allocUnsafe(values.length * NUMBER_BYTES);
  values.forEach((value, index) =>
    bytes.writeUIntBE(Math.floor(value), index * NUMBER_BYTES, NUMBER_BYTES),
  );
  return bytes;
}

function withLength(bytes: Buffer): Buffer {
  return Buffer.concat([Buffer.from([bytes.length >>> 8, bytes.length & 0xff]), bytes]);
}

function joined(parts: readonly Buffer[]): ByteRange {
  return wholeOf(Buffer.concat(parts));
}
