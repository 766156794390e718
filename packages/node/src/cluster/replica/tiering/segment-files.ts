/** Writes sealed segments to this node's disk, reads them, and deletes those that nothing needs any more. */
import { crc32 } from "node:zlib";
import {
  shortageOf,
  type ColdPlace,
  type ColdSegment,
  type ColdStore,
  type SegmentRange,
  type Shortage,
} from "@ferrite/storage";

const SPACE_RETRY_MS = 200;
/** A queued segment counts at least this much, so that the limit on their bytes bounds their number too. */
const SEGMENT_OVERHEAD_BYTES = 4096;

/** The segments of the replicated state. */
export interface SegmentTable {
  readonly openId: number;
  readonly sealed: ReadonlyMap<number, { readonly segment: ColdSegment }>;
}

export interface SegmentFilesEvents {
  /** A segment has become durable. */
  written(): void;
  /** Reports the resource that a write lacks, or null once the shortage is over. */
  space(lacks: Shortage | null): void;
  /** A write has failed for another reason, so the node must stop. */
  failed(error: Error): void;
  removalFailed(segment: ColdSegment, error: Error): void;
}

interface Unwritten {
  readonly segment: ColdSegment;
  /** A repair may replace them, even during the write. */
  bytes: Buffer;
  /** The bytes do not match the segment's checksum, so each value must be verified. */
  isImperfect: boolean;
  /** Called when this segment and all that were queued before it are durable. */
  waiting: ((error: Error | null) => void)[];
}

export function isIntact(bytes: Buffer, sizeBytes: number, checksum: number): boolean {
  return bytes.length === sizeBytes && crc32(bytes) === checksum;
}

export class SegmentFiles {
  /** The memory of the segments that wait to be written. */
  unwrittenBytes = 0;
  writtenBytes = 0;
  /** The size of the files that only the newest snapshot needs, as of the last `sweep`. */
  supersededBytes = 0;
  /** The segments that the newest durable snapshot names. */
  ofSnapshot: readonly ColdSegment[] = [];
  /** The files that may lack a live value. They stay, because their other values may be intact and no peer may have a copy. */
  readonly corruptIds: Set<number> = new Set();
  readonly #store: ColdStore;
  readonly #events: SegmentFilesEvents;
  /** By ID, in the order in which they are written. */
  readonly #unwritten = new Map<number, Unwritten>();
  readonly #holds = new Set<{ readonly segments: readonly ColdSegment[] }>();
  /** The IDs of the files that the last sweep found unneeded. */
  #unneeded = new Set<number>();
  /** The files that are written again if the replay of the log seals their segments. */
  readonly #doubtedIds = new Set<number>();
  #writing: Unwritten | null = null;
  #shortage: Error | null = null;
  /** The segments that were queued when a write last lacked space, and are not written yet. */
  #overdueCount = 0;
  #retryAtMs = 0;
  #isClosed = false;

  constructor(store: ColdStore, events: SegmentFilesEvents) {
    this.#store = store;
    this.#events = events;
  }

  /** Whether the segment is in memory or has a file, and is not known to lack a live value. */
  has(segment: ColdSegment): boolean {
    if (this.#queued(segment)?.isImperfect === false) return true;
    return this.hasCopy(segment) && !this.corruptIds.has(segment.id);
  }

  /** Whether the segment is in memory or has a file, intact or not. */
  hasCopy(segment: ColdSegment): boolean {
    return this.#queued(segment) !== undefined || this.#store.has(segment);
  }

  /** One file has stopped the previous process. Those from `firstReplayedId` on may be corrupt too, and can be recreated. */
  distrust(corruptId: number, firstReplayedId: number): void {
    this.corruptIds.add(corruptId);
    for (const { id } of this.#store.list()) if (id >= firstReplayedId) this.#doubtedIds.add(id);
  }

  /** Queues the segment's file, unless it exists. The replay of the log seals many segments that have one. */
  add(segment: ColdSegment, bytes: Buffer): void {
    const isTrusted = !this.#doubtedIds.delete(segment.id) && this.has(segment);
    if (!isTrusted) this.#enqueue(segment, bytes, false);
  }

  /** Queues a file that does not match the segment's checksum. It replaces any other, and `corruptIds` does not change. */
  addImperfect(segment: ColdSegment, bytes: Buffer): void {
    this.#enqueue(segment, bytes, true);
  }

  /** Calls `done` when every segment that is queued now is durable, or with an error if the disk is full. */
  whenWritten(done: (error: Error | null) => void): void {
    const last = [...this.#unwritten.values()].at(-1);
    if (last === undefined) done(null);
    else if (this.#shortage === null) last.waiting.push(done);
    else done(this.#shortage);
  }

  /** The value, if it is intact in a segment that is still in memory. */
  valueInMemory(place: ColdPlace): Buffer | undefined {
    const bytes = this.inMemory(place);
    if (bytes === undefined || !this.#queued(place.segment)!.isImperfect) return bytes;
    return isIntact(bytes, place.lengthBytes, place.checksum) ? bytes : undefined;
  }

  /** The range, unverified, if its segment is still in memory. */
  inMemory({ segment, offsetBytes, lengthBytes }: SegmentRange): Buffer | undefined {
    return this.#queued(segment)?.bytes.subarray(offsetBytes, offsetBytes + lengthBytes);
  }

  /** Keeps the files of these segments until the returned function is called. */
  hold(segments: readonly ColdSegment[]): () => void {
    const hold = { segments };
    this.#holds.add(hold);
    return () => void this.#holds.delete(hold);
  }

  /** A snapshot that names these segments is now the newest on disk. */
  snapshotSaved(segments: readonly ColdSegment[]): void {
    this.ofSnapshot = segments;
    this.supersededBytes = 0;
  }

  isHeld({ id }: ColdSegment): boolean {
    return [...this.#holds].some(({ segments }) => segments.some((held) => held.id === id));
  }

  tick(nowMs: number): void {
    if (this.#shortage === null || nowMs < this.#retryAtMs) return;
    this.#retryAtMs = nowMs + SPACE_RETRY_MS;
    this.#writeNext();
  }

  /**
   * Deletes the files that two consecutive sweeps have found unneeded. The delay lets a peer that is slightly behind
   * repair its copy. A segment that is newer than `table` stays, because replay or a transfer will name it.
   */
  sweep(table: SegmentTable): void {
    const held = new Set<number>();
    for (const { segments } of this.#holds) for (const { id } of segments) held.add(id);
    const saved = new Set(this.ofSnapshot.map(({ id }) => id));
    const unneeded = new Set<number>();
    this.supersededBytes = 0;
    const isUnneeded = ({ id, sizeBytes, checksum }: ColdSegment): boolean => {
      const current = table.sealed.get(id)?.segment;
      // Another checksum comes from a state that had diverged.
      if (current !== undefined)
        return current.checksum !== checksum || current.sizeBytes !== sizeBytes;
      if (saved.has(id)) this.supersededBytes += sizeBytes;
      return id < table.openId && !saved.has(id) && !held.has(id);
    };
    for (const segment of this.#store.list()) {
      if (!isUnneeded(segment)) continue;
      if (!this.#unneeded.has(segment.id)) unneeded.add(segment.id);
      else {
        this.corruptIds.delete(segment.id);
        this.#store.remove(segment, (error) => {
          if (error !== null) this.#events.removalFailed(segment, error);
        });
      }
    }
    this.#unneeded = unneeded;
    for (const queued of this.#unwritten.values()) {
      const isIdle = queued !== this.#writing && queued.waiting.length === 0;
      if (isIdle && isUnneeded(queued.segment)) this.#dequeue(queued);
    }
  }

  /** Writes no further segments. Replay recreates those that are lost. */
  close(): void {
    this.#isClosed = true;
    this.#store.close();
  }

  #queued({ id, checksum }: ColdSegment): Unwritten | undefined {
    const queued = this.#unwritten.get(id);
    return queued?.segment.checksum === checksum ? queued : undefined;
  }

  #enqueue(segment: ColdSegment, bytes: Buffer, isImperfect: boolean): void {
    const queued = this.#queued(segment);
    if (queued?.isImperfect === true) Object.assign(queued, { bytes, isImperfect });
    if (this.#unwritten.has(segment.id)) return;
    this.#unwritten.set(segment.id, { segment, bytes, isImperfect, waiting: [] });
    this.unwrittenBytes += bytes.length + SEGMENT_OVERHEAD_BYTES;
    if (this.#shortage === null) this.#writeNext();
  }

  #writeNext(): void {
    if (this.#writing !== null || this.#isClosed) return;
    const [next] = this.#unwritten.values();
    if (next === undefined) return this.#setShortage(null);
    this.#writing = next;
    const { bytes } = next;
    this.#store.write(next.segment, bytes, (error) => {
      this.#writing = null;
      if (this.#isClosed) return;
      if (error !== null) return this.#writeFailed(error);
      if (next.bytes !== bytes) return this.#writeNext();
      this.#dequeue(next);
      if (!next.isImperfect) this.corruptIds.delete(next.segment.id);
      this.writtenBytes += next.bytes.length;
      // One write may fit while space is still lacking. The queue of a node that is catching up may never be empty, though.
      if (--this.#overdueCount === 0) this.#setShortage(null);
      this.#writeNext();
      for (const done of next.waiting) done(null);
      this.#events.written();
    });
  }

  #writeFailed(error: Error): void {
    if (shortageOf(error) === null) return this.#events.failed(error);
    this.#overdueCount = this.#unwritten.size;
    this.#setShortage(error);
    for (const { waiting } of this.#unwritten.values()) {
      for (const done of waiting.splice(0)) done(error);
    }
  }

  #setShortage(error: Error | null): void {
    const hasChanged = (error === null) !== (this.#shortage === null);
    this.#shortage = error;
    if (hasChanged) this.#events.space(error === null ? null : shortageOf(error));
  }

  #dequeue({ segment, bytes }: Unwritten): void {
    this.#unwritten.delete(segment.id);
    this.unwrittenBytes -= bytes.length + SEGMENT_OVERHEAD_BYTES;
  }
}
