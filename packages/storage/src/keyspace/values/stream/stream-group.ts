/**
 * Operates on the most recently opened consumer group: its consumers and pending entries. Changes go to its trees immediately, and `close`
 * writes their new roots back.
 */
import type { ByteRange } from "../../entries/ports.ts";
import { PAGE_ID_BYTES, readPageId, writePageId } from "../../pages/tree-root.ts";
import { ConsumerRecord, GroupRecord, NO_CONSUMER, PendingRecord } from "./group-record.ts";
import type { Counter, StreamHead } from "./stream-head.ts";
import { STREAM_ID_BYTES, StreamId } from "./stream-id.ts";
import type { StreamTrees } from "./stream-trees.ts";

const OWNED_BYTES: number = PAGE_ID_BYTES + STREAM_ID_BYTES;
const BYTE_MAX = 0xff;

export class StreamGroup {
  readonly record: GroupRecord = new GroupRecord();
  /** The consumer that was last found or created. */
  readonly consumer: ConsumerRecord = new ConsumerRecord();
  /** The current pending entry, as set by `findPending` and the iteration methods. */
  readonly pending: PendingRecord = new PendingRecord();
  readonly pendingId: StreamId = new StreamId();
  readonly #trees: StreamTrees;
  readonly #head: StreamHead;
  readonly #owned: Buffer = Buffer.alloc(OWNED_BYTES);
  readonly #ownedRange: ByteRange = { buffer: this.#owned, start: 0, end: OWNED_BYTES };

  constructor(trees: StreamTrees, head: StreamHead) {
    this.#trees = trees;
    this.#head = head;
  }

  /** Opens a group of the open stream. Returns false if it does not exist. */
  open(name: ByteRange): boolean {
    const { groups } = this.#trees;
    if (!groups.find(this.#head.groups, name.buffer, name.start, name.end)) return false;
    this.record.read(groups.at.buffer, groups.at.valueStart);
    return true;
  }

  /** Opens the group at this rank in name order. The returned name is valid until the next change. */
  openAt(rank: number): ByteRange {
    const { groups } = this.#trees;
    groups.seek(this.#head.groups, rank);
    const { buffer, keyStart, keyEnd, valueStart } = groups.at;
    this.record.read(buffer, valueStart);
    return { buffer, start: keyStart, end: keyEnd };
  }

  /** Stores the group's record, which creates the group if it is new. */
  close(name: ByteRange): void {
    this.#trees.groups.put(this.#head.groups, name, this.record.write());
  }

  /** Like `close`, for a group that `openAt` has opened. */
  closeAt(rank: number): void {
    const { groups } = this.#trees;
    groups.seek(this.#head.groups, rank);
    groups.replace(this.#head.groups, this.record.write());
  }

  /** Removes the group that is open. */
  destroy(name: ByteRange): void {
    this.#trees.releaseGroup(this.record);
    this.#trees.groups.delete(this.#head.groups, name.buffer, name.start, name.end);
  }

  findConsumer(name: ByteRange): boolean {
    const { consumers } = this.#trees;
    if (!consumers.find(this.record.consumers, name.buffer, name.start, name.end)) return false;
    this.consumer.copy(consumers.at.buffer, consumers.at.valueStart, consumers.at.valueEnd);
    return true;
  }

  /** Reads the consumer at this rank in name order. The returned name is valid until the next change. */
  consumerAt(rank: number): ByteRange {
    const { consumers } = this.#trees;
    consumers.seek(this.record.consumers, rank);
    const { buffer, keyStart, keyEnd, valueStart, valueEnd } = consumers.at;
    this.consumer.copy(buffer, valueStart, valueEnd);
    return { buffer, start: keyStart, end: keyEnd };
  }

  /** Finds or creates a consumer and updates its seen time. Returns true if it is new. */
  see(name: ByteRange, nowMs: number, isActive = true): boolean {
    const { record, consumer } = this;
    const { consumers, names } = this.#trees;
    if (this.findConsumer(name)) {
      const activeAtMs = isActive ? nowMs : consumer.activeAtMs;
      consumers.replace(record.consumers, consumer.set(consumer.number, nowMs, activeAtMs));
      return false;
    }
    consumer.set(record.nextConsumer, nowMs, isActive ? nowMs : -1);
    consumers.put(record.consumers, name, consumer);
    names.put(record.names, this.#numberKey(consumer.number), name);
    record.nextConsumer += 1;
    return true;
  }

  /** Removes the consumer last found, together with its pending entries. */
  deleteConsumer(name: ByteRange): void {
    const { record, consumer } = this;
    const { consumers, names, owned, pending } = this.#trees;
    const rank = this.#ownedRank(consumer.number, 0);
    const count = this.ownedCount(consumer.number);
    // If this consumer owns all pending entries, which may be many, the whole tree is freed at once.
    const oneByOne = count === record.pending.count ? 0 : count;
    if (oneByOne === 0 && count > 0) pending.free(record.pending);
    for (let place = 0; place < oneByOne; place += 1) {
      owned.seek(record.owned, rank + place);
      this.pendingId.copy(owned.at.buffer, owned.at.keyStart + PAGE_ID_BYTES);
      pending.delete(record.pending, this.pendingId.buffer, 0, STREAM_ID_BYTES);
    }
    owned.remove(record.owned, rank, count);
    const key = this.#numberKey(consumer.number);
    names.delete(record.names, key.buffer, key.start, key.end);
    consumers.delete(record.consumers, name.buffer, name.start, name.end);
  }

  /** Valid until the next change. The owner of released entries has an empty name. */
  nameOf(consumer: number): ByteRange {
    if (consumer === NO_CONSUMER) return { buffer: this.#owned, start: 0, end: 0 };
    const { names } = this.#trees;
    const key = this.#numberKey(consumer);
    names.find(this.record.names, key.buffer, key.start, key.end);
    return { buffer: names.at.buffer, start: names.at.valueStart, end: names.at.valueEnd };
  }

  /** The number of a consumer's pending entries. */
  ownedCount(consumer: number): number {
    return this.#ownedRank(consumer, BYTE_MAX) - this.#ownedRank(consumer, 0);
  }

  findPending(id: StreamId): boolean {
    const { pending } = this.#trees;
    if (!pending.find(this.record.pending, id.buffer, id.start, id.end)) return false;
    this.#readPending();
    return true;
  }

  /** Moves to the first pending entry at or after this ID. Returns false if there is none. */
  seekPending(id: StreamId): boolean {
    const { pending } = this.#trees;
    if (!pending.seekKey(this.record.pending, id)) return false;
    this.#readPending();
    return true;
  }

  /** Advances to the next pending entry, or returns false at the end. The tree must not have changed since the last move. */
  nextPending(): boolean {
    if (!this.#trees.pending.next(this.record.pending)) return false;
    this.#readPending();
    return true;
  }

  /** Moves to the highest pending ID, which must exist. */
  seekLastPending(): void {
    const { record } = this;
    this.#trees.pending.seek(record.pending, record.pending.count - 1);
    this.#readPending();
  }

  /** `seekPending` among the entries of one consumer. */
  seekOwned(consumer: number, id: StreamId): boolean {
    this.#setOwned(consumer, id);
    return (
      this.#trees.owned.seekKey(this.record.owned, this.#ownedRange) && this.#readOwned(consumer)
    );
  }

  /** Like `nextPending`, after `seekOwned`. */
  nextOwned(consumer: number): boolean {
    return this.#trees.owned.next(this.record.owned) && this.#readOwned(consumer);
  }

  /** Visits a consumer's pending IDs without looking up their records. `visit` must not change the keyspace. */
  forEachOwnedId(consumer: number, visit: (id: StreamId) => void): void {
    const { owned } = this.#trees;
    this.#setOwned(consumer, this.pendingId.toFirst());
    let isThere = owned.seekKey(this.record.owned, this.#ownedRange);
    for (; isThere && this.#readOwnedId(consumer); isThere = owned.next(this.record.owned)) {
      visit(this.pendingId);
    }
  }

  #readOwned(consumer: number): boolean {
    return this.#readOwnedId(consumer) && this.findPending(this.pendingId);
  }

  /** Returns false if the current entry belongs to another consumer. */
  #readOwnedId(consumer: number): boolean {
    const { buffer, keyStart } = this.#trees.owned.at;
    if (readPageId(buffer, keyStart) !== consumer) return false;
    this.pendingId.copy(buffer, keyStart + PAGE_ID_BYTES);
    return true;
  }

  /** Records a delivery, and transfers the entry from its previous owner if it has one. */
  deliver(id: StreamId, consumer: number, deliveredAtMs: number, deliveries: Counter): void {
    const { record, pending } = this;
    const { pending: tree, owned } = this.#trees;
    const isPending = tree.findNearEnd(record.pending, id);
    if (isPending) this.#readPending();
    const owner = isPending ? pending.consumer : -1;
    pending.consumer = consumer;
    pending.deliveredAtMs = deliveredAtMs;
    pending.deliveries = deliveries;
    if (isPending) tree.replace(record.pending, pending.write());
    else tree.addKey(record.pending, id, pending.write());
    if (owner === consumer) return;
    if (isPending) this.#disown(id, owner);
    this.#setOwned(consumer, id);
    const key = this.#ownedRange;
    if (!owned.findNearEnd(record.owned, key)) owned.addKey(record.owned, key, null);
  }

  /** Makes an entry pending without an owner. It is ordered after the entries that were released earlier. */
  release(id: StreamId, deliveries: Counter): void {
    // The counter of consumer numbers only rises, so it also serves as the sequence of releases.
    this.deliver(id, NO_CONSUMER, this.record.nextConsumer++, deliveries);
  }

  get releasedCount(): number {
    return this.ownedCount(NO_CONSUMER);
  }

  /** `seekOwned` for the released entries. */
  seekReleased(id: StreamId): boolean {
    return this.seekOwned(NO_CONSUMER, id);
  }

  /** Removes a pending entry from both trees. Returns whether it was pending. */
  acknowledge(id: StreamId): boolean {
    const { record } = this;
    if (!this.findPending(id)) return false;
    this.#trees.pending.removeFound(record.pending);
    this.#disown(id, this.pending.consumer);
    return true;
  }

  #readPending(): void {
    const { buffer, keyStart, valueStart, valueEnd } = this.#trees.pending.at;
    this.pendingId.copy(buffer, keyStart);
    this.pending.read(buffer, valueStart, valueEnd);
  }

  #disown(id: StreamId, consumer: number): void {
    this.#setOwned(consumer, id);
    this.#trees.owned.delete(this.record.owned, this.#owned, 0, OWNED_BYTES);
  }

  #setOwned(consumer: number, id: StreamId): void {
    writePageId(this.#owned, 0, consumer);
    id.writeTo(this.#owned, PAGE_ID_BYTES);
  }

  /** The rank in `owned` of the start (`idBytes` 0) or exclusive end (`idBytes` 0xff) of a consumer's entries. */
  #ownedRank(consumer: number, idBytes: number): number {
    const { owned } = this.#trees;
    writePageId(this.#owned, 0, consumer);
    this.#owned.fill(idBytes, PAGE_ID_BYTES);
    const isThere = owned.find(this.record.owned, this.#owned, 0, OWNED_BYTES);
    return owned.at.rank + (isThere && idBytes !== 0 ? 1 : 0);
  }

  #numberKey(consumer: number): ByteRange {
    writePageId(this.#owned, 0, consumer);
    return { buffer: this.#owned, start: 0, end: PAGE_ID_BYTES };
  }
}
