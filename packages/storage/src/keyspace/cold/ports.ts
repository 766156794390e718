/** The types through which the keyspace, which does no I/O, reaches the values that are on disk. */
import type { Stub } from "../entries/cold-stub.ts";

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
