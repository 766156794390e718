/**
 * Reads the segments that a snapshot names, one at a time. A node and a single-file backup both deliver them after the
 * snapshot, in the order of their IDs. The checksum in a stub decides whether a value is intact; that of the segment only
 * saves checking each value.
 */
import { hash } from "node:crypto";
import { crc32 } from "node:zlib";
import type { ColdPlace, ColdSegment, EntryRef, Keyspace } from "@ferrite/storage";
import { BackupError } from "./errors.ts";

/** `startBytes` is the total size of the snapshot's earlier segments. The caller verifies the result. */
export type ReadSegment = (segment: ColdSegment, startBytes: number) => Promise<Buffer>;

export interface SegmentContents {
  readonly segment: ColdSegment;
  readonly bytes: Buffer;
}

/** A key whose cold value does not match its checksum. */
export interface LostKey {
  readonly database: number;
  readonly name: Buffer;
}

export type OnLost = (key: LostKey) => void;

/** For a caller that cannot report a lost key. @throws BackupError DAMAGED */
export function refuseLost(): never {
  throw new BackupError("DAMAGED", "a cold value is lost: its checksum is not the one in its stub");
}

/** `segments` are all those of the snapshot. The caller verifies the bytes. @throws the errors of `read` */
export async function* readSegments(
  segments: readonly ColdSegment[],
  read: ReadSegment,
): AsyncGenerator<SegmentContents> {
  let startBytes = 0;
  for (const segment of segments) {
    yield { segment, bytes: await read(segment, startBytes) };
    startBytes += segment.sizeBytes;
  }
}

export type ValuePlace = Pick<ColdPlace, "offsetBytes" | "lengthBytes" | "checksum">;

/** `bytes` are those of the value's segment. */
export function holdsValue(bytes: Buffer, place: ValuePlace): boolean {
  const { offsetBytes, lengthBytes, checksum } = place;
  return crc32(bytes.subarray(offsetBytes, offsetBytes + lengthBytes)) === checksum;
}

export function keyAt(keyspace: Keyspace, ref: EntryRef): LostKey {
  const start = keyspace.keyStart(ref);
  const name = keyspace.keyBuffer(ref).subarray(start, start + keyspace.keyLength(ref));
  return { database: keyspace.databaseOf(ref), name: Buffer.from(name) };
}

/** A cold value, whose `pageId` is 0, or a cold page of a collection. */
export interface ColdPart {
  readonly ref: EntryRef;
  readonly place: ColdPlace;
  readonly pageId: number;
}

/** What the keys have in these segments, by segment ID. Flushed keys and deleted collections are omitted. */
export function partsBySegment(
  keyspace: Keyspace,
  segmentIds: Iterable<number>,
): ReadonlyMap<number, readonly ColdPart[]> {
  const parts = new Map(Array.from(segmentIds, (id) => [id, [] as ColdPart[]]));
  keyspace.scanAll(0n, Infinity, 0, (ref) => {
    keyspace.cold.forEachPlace(ref, (place, pageId) => {
      parts.get(place.segmentId)?.push({ ref, place, pageId });
    });
  });
  return parts;
}

/** Reports each key once, because a collection may lose several pages. */
export function oncePerKey(onLost: OnLost): OnLost {
  const reported = new Set<string>();
  return (key) => {
    const name = `${key.database} ${hash("sha256", key.name, "base64")}`;
    if (reported.size < reported.add(name).size) onLost(key);
  };
}

export function isIntact({ sizeBytes, checksum }: ColdSegment, bytes: Buffer): boolean {
  return bytes.length === sizeBytes && crc32(bytes) === checksum;
}

/** Copies exactly `sizeBytes` of pieces into one buffer. */
export async function gather(pieces: AsyncIterable<Buffer>, sizeBytes: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafeSlow(sizeBytes);
  let length = 0;
  for await (const piece of pieces) length += piece.copy(bytes, length);
  return bytes.subarray(0, length);
}

export function totalSegmentBytes(segments: readonly ColdSegment[]): number {
  return segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

/** For a caller that has only a snapshot. */
export const withoutSegments: ReadSegment = () =>
  Promise.reject(
    new BackupError("FOREIGN", "the snapshot has cold values, but not their segments"),
  );
