/**
 * The replicated table of segments, and the open segment to which cold values are appended. A sealed segment leaves the
 * table with its last value. Its file is then the node's to delete.
 */
import type { Stub, StubOwner } from "../entries/entry-layout.ts";
import { crc32 } from "node:zlib";
import { assertInvariant } from "../entries/errors.ts";

/* The types through which the keyspace, which does no I/O, reaches the values that are on disk. */

/** A sealed segment: cold values, one after the other. Its bytes are equal on all members and never change. */
export interface ColdSegment {
  /** IDs rise from 1 and are never reused in a Raft group. */
  readonly id: number;
  readonly sizeBytes: number;
  /** The CRC-32 of all its bytes. */
  readonly checksum: number;
}

/** Where a value is in a sealed segment. */
export interface ColdPlace extends Stub {
  readonly segment: ColdSegment;
}

/** A node's storage for sealed segments. No reply or replicated state depends on its caches. */
export interface ColdValues {
  /** Takes over a segment that was just sealed. Its values must be readable from now on. */
  sealed(segment: ColdSegment, bytes: Buffer): void;
  /**
   * Returns a value that matches its checksum. The caller must not modify it. Throws `KeyspaceError` COLD_UNREADABLE if the
   * value is lost, or if it is not in memory and the running request can wait for it. Otherwise it blocks.
   */
  read(place: ColdPlace): Buffer;
  /**
   * Announces a read of the running request, so that one wait covers many values. Returns whether that read would throw now.
   * That differs between nodes, so it may only decide about work that is discarded.
   */
  expect?(place: ColdPlace): boolean;
  /** Starts to read values that later requests will probably need. */
  prefetch?(places: readonly ColdPlace[]): void;
  /** The running request goes on after a read that has thrown. This announces the pages that follow that read. */
  readOnward?(): void;
  /** The running request has done this much work before its next command, which a wait would make it repeat. */
  worked?(workNs: number): void;
}

/** The segments as a snapshot's header holds them. */
export interface ColdRecord {
  /** The ID, size and checksum of each sealed segment, in the order of the IDs. */
  readonly sealed: readonly (readonly [id: number, sizeBytes: number, checksum: number])[];
  /** The segment that is being filled. It has no file yet, so the snapshot holds its bytes. */
  readonly openId: number;
  readonly open: Uint8Array;
  /** See `ColdSegments.isExhausted`. */
  readonly isExhausted: boolean;
}

/** The sealed segments that a snapshot needs. @throws RangeError if the record is invalid */
export function segmentsOf(record: ColdRecord | null | undefined): readonly ColdSegment[] {
  if (record === null || record === undefined) return [];
  let lastId = 0;
  const segments = record.sealed.map(([id, sizeBytes, checksum]) => {
    if (![id, sizeBytes, checksum].every(isUint32) || id <= lastId || sizeBytes === 0) {
      throw new RangeError("a segment is invalid");
    }
    lastId = id;
    return { id, sizeBytes, checksum };
  });
  if (!isUint32(record.openId) || record.openId <= lastId || !(record.open instanceof Uint8Array)) {
    throw new RangeError("the open segment is invalid");
  }
  return segments;
}

function isUint32(value: number): boolean {
  return value >>> 0 === value;
}

const NO_BYTES = Buffer.alloc(0);

export interface SegmentUse {
  readonly segment: ColdSegment;
  /** The bytes that stubs still refer to. */
  readonly liveBytes: number;
}

export class ColdSegments implements StubOwner {
  /** The number of cold values, and their total length. `maxdisk` limits the length. */
  count = 0;
  liveBytes = 0;
  /** The size of all segments, including their unused bytes. */
  storedBytes = 0;
  /**
   * The leader has found that moving values cannot free enough memory, because the quota is reached or nothing is
   * eligible, and that no key can be evicted. Nodes then reply OOM as without `maxdisk`.
   */
  isExhausted = false;
  /** After COLD_UNREADABLE, this is the value that could not be read. */
  lastRead: ColdPlace | null = null;
  /** Called after each read from a sealed segment, with the arguments of `read`. */
  onRead: ((place: ColdPlace, ref: number, store: object) => void) | null = null;
  readonly #values: ColdValues;
  #sealed = new Map<number, { readonly segment: ColdSegment; liveBytes: number }>();
  /** All sealed segments have lower IDs. */
  openId = 1;
  /** Bytes are only appended, so views of it stay valid. */
  #open: Buffer = NO_BYTES;
  openBytes = 0;
  #openLiveBytes = 0;

  /** While this is open, a segment outlives its last value, because a rollback may restore that. */
  journal: { readonly isOpen: boolean; afterEnd(cleanUp: () => void): void } | null = null;

  constructor(values: ColdValues) {
    this.#values = values;
  }

  /** The sealed segments by their IDs, in ascending order. */
  get sealed(): ReadonlyMap<number, SegmentUse> {
    return this.#sealed;
  }

  /** Copies a value into the open segment, which is sealed first if the value would take it beyond `segmentBytes`. */
  append(value: Buffer, segmentBytes: number): Stub {
    if (this.openBytes + value.length > segmentBytes) this.seal();
    const offsetBytes = this.openBytes;
    if (offsetBytes + value.length > this.#open.length) {
      const grown = Buffer.allocUnsafeSlow(Math.max(segmentBytes, value.length));
      this.#open.copy(grown, 0, 0, offsetBytes);
      this.#open = grown;
    }
    this.openBytes += value.copy(this.#open, offsetBytes);
    this.storedBytes += value.length;
    const checksum = crc32(value);
    return { lengthBytes: value.length, segmentId: this.openId, offsetBytes, checksum };
  }

  /** Ends the open segment and hands it to the node, unless none of its values is still in use. */
  seal(): void {
    if (this.openBytes === 0) return;
    const bytes = this.#open.subarray(0, this.openBytes);
    const liveBytes = this.#openLiveBytes;
    const id = this.openId;
    this.#beginNext();
    if (liveBytes === 0) {
      this.storedBytes -= bytes.length;
      return;
    }
    const segment = { id, sizeBytes: bytes.length, checksum: crc32(bytes) };
    this.#sealed.set(id, { segment, liveBytes });
    this.#values.sealed(segment, bytes);
  }

  /** Null for a value in the open segment, which is in memory. */
  placeOf(stub: Stub): ColdPlace | null {
    if (stub.segmentId === this.openId) return null;
    const { lengthBytes, segmentId, offsetBytes, checksum } = stub;
    return { lengthBytes, segmentId, offsetBytes, checksum, segment: this.#use(stub).segment };
  }

  read(stub: Stub, ref: number, store: object): Buffer {
    const place = this.placeOf(stub);
    if (place === null)
      return this.#open.subarray(stub.offsetBytes, stub.offsetBytes + stub.lengthBytes);
    const bytes = this.readAt(place);
    this.onRead?.(place, ref, store);
    return bytes;
  }

  /** Like `read`, but it does not count as a use of the value. */
  readAt(place: ColdPlace): Buffer {
    this.lastRead = place;
    return this.#values.read(place);
  }

  /** See `ColdValues.expect`. */
  expect(place: ColdPlace): boolean {
    return this.#values.expect?.(place) === true;
  }

  /** See `ColdValues.prefetch`. */
  prefetch(places: readonly ColdPlace[]): void {
    this.#values.prefetch?.(places);
  }

  /** See `ColdValues.readOnward`. */
  readOnward(): void {
    this.#values.readOnward?.();
  }

  /** See `ColdValues.worked`. */
  worked(workNs: number): void {
    if (this.count > 0) this.#values.worked?.(workNs);
  }

  /** Whether a stub from a snapshot lies within a segment. */
  covers({ segmentId, offsetBytes, lengthBytes }: Stub): boolean {
    const isOpen = segmentId === this.openId;
    const sizeBytes = isOpen ? this.openBytes : this.#sealed.get(segmentId)?.segment.sizeBytes;
    return lengthBytes > 0 && offsetBytes + lengthBytes <= (sizeBytes ?? 0);
  }

  /** Drops the segments that no restored stub uses. Returns false if the stubs use more bytes than a segment has. */
  settleRestored(): boolean {
    for (const { segment, liveBytes } of this.#sealed.values()) {
      if (liveBytes > segment.sizeBytes) return false;
      this.#dropIfUnused(segment.id);
    }
    return this.#openLiveBytes <= this.openBytes;
  }

  retain(stub: Stub): void {
    this.count++;
    this.liveBytes += stub.lengthBytes;
    if (stub.segmentId === this.openId) this.#openLiveBytes += stub.lengthBytes;
    else this.#use(stub).liveBytes += stub.lengthBytes;
  }

  release(stub: Stub): void {
    this.count--;
    this.liveBytes -= stub.lengthBytes;
    if (stub.segmentId === this.openId) {
      this.#openLiveBytes -= stub.lengthBytes;
      return;
    }
    const use = this.#use(stub);
    use.liveBytes -= stub.lengthBytes;
    if (use.liveBytes > 0) return;
    if (this.journal?.isOpen === true)
      this.journal.afterEnd(() => this.#dropIfUnused(stub.segmentId));
    else this.#dropIfUnused(stub.segmentId);
  }

  /** Returns a function that undoes the `clear` that follows. */
  capture(): () => void {
    const { count, liveBytes, storedBytes, isExhausted, openId, openBytes } = this;
    const [sealed, open, openLiveBytes] = [this.#sealed, this.#open, this.#openLiveBytes];
    return () => {
      Object.assign(this, { count, liveBytes, storedBytes, isExhausted, openId, openBytes });
      [this.#sealed, this.#open, this.#openLiveBytes] = [sealed, open, openLiveBytes];
    };
  }

  /** All keys were removed. */
  clear(): void {
    if (this.openBytes > 0) this.#beginNext();
    this.#sealed = new Map();
    this.count = this.liveBytes = this.storedBytes = 0;
    this.isExhausted = false;
  }

  /** Null until tiering is used, so that the state equals that of versions without it. */
  record(): ColdRecord | null {
    const { isExhausted } = this;
    if (this.openId === 1 && this.openBytes === 0 && !isExhausted) return null;
    const sealed = Array.from(
      this.#sealed.values(),
      ({ segment }) => [segment.id, segment.sizeBytes, segment.checksum] as const,
    );
    const open = this.#open.subarray(0, this.openBytes);
    return { sealed, openId: this.openId, open, isExhausted };
  }

  /** A short form of `record`, for the state hash. */
  digest(): string | null {
    const record = this.record();
    if (record === null) return null;
    const table = crc32(record.sealed.join());
    return [record.openId, table, crc32(record.open), record.isExhausted].join();
  }

  /** Call this before the entries are restored. Their stubs add up the live bytes. @throws RangeError */
  restore(record: ColdRecord | null): void {
    this.clear();
    for (const segment of segmentsOf(record)) {
      this.#sealed.set(segment.id, { segment, liveBytes: 0 });
      this.storedBytes += segment.sizeBytes;
    }
    this.openId = record?.openId ?? 1;
    this.#open = record === null ? NO_BYTES : Buffer.from(record.open);
    this.openBytes = this.#open.length;
    this.storedBytes += this.openBytes;
    this.isExhausted = record?.isExhausted === true;
  }

  /** Throws unless the accounting matches `stubs`, which are those of all entries. */
  checkInvariants(stubs: readonly Stub[]): void {
    const live = new Map<number, number>();
    for (const stub of stubs) {
      assertInvariant(this.covers(stub), "a stub lies outside its segment");
      live.set(stub.segmentId, (live.get(stub.segmentId) ?? 0) + stub.lengthBytes);
    }
    let liveBytes = live.get(this.openId) ?? 0;
    let storedBytes = this.openBytes;
    assertInvariant(liveBytes === this.#openLiveBytes, "the open segment is miscounted");
    for (const [id, use] of this.#sealed) {
      assertInvariant(use.liveBytes === live.get(id), "a segment is miscounted");
      liveBytes += use.liveBytes;
      storedBytes += use.segment.sizeBytes;
    }
    const isRight = liveBytes === this.liveBytes && storedBytes === this.storedBytes;
    assertInvariant(isRight && stubs.length === this.count, "the cold values are miscounted");
  }

  #dropIfUnused(id: number): void {
    const use = this.#sealed.get(id);
    if (use?.liveBytes !== 0) return;
    this.#sealed.delete(id);
    this.storedBytes -= use.segment.sizeBytes;
  }

  #beginNext(): void {
    this.openId++;
    this.#open = NO_BYTES;
    this.openBytes = this.#openLiveBytes = 0;
  }

  #use({ segmentId }: Stub): { readonly segment: ColdSegment; liveBytes: number } {
    const use = this.#sealed.get(segmentId);
    assertInvariant(use !== undefined, "a stub names a segment that does not exist");
    return use;
  }
}

/** Keeps sealed segments in memory, for a keyspace that has no disk. */
export class SegmentsInMemory implements ColdValues {
  readonly #bytes = new WeakMap<ColdSegment, Buffer>();

  sealed(segment: ColdSegment, bytes: Buffer): void {
    this.#bytes.set(segment, bytes);
  }

  read({ segment, offsetBytes, lengthBytes }: ColdPlace): Buffer {
    const bytes = this.#bytes.get(segment);
    assertInvariant(bytes !== undefined, "a keyspace without a disk has restored cold values");
    return bytes.subarray(offsetBytes, offsetBytes + lengthBytes);
  }
}
