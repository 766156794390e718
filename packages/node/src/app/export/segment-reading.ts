/**
 * Reads the segments that a snapshot names, one at a time. A node and a single-file backup both deliver them after the
 * snapshot, in the order of their IDs. The checksum in a stub decides whether a value is intact; that of the segment only
 * saves checking each value.
 */
import { crc32 } from "node:zlib";
import type { ColdPlace, ColdSegment } from "@ferrite/storage";
import { BackupError } from "./errors.ts";

/** `startBytes` is the total size of the snapshot's earlier segments. The caller verifies the result. */
export type ReadSegment = (segment: ColdSegment, startBytes: number) => Promise<Buffer>;

export interface SegmentContents {
  readonly segment: ColdSegment;
  readonly bytes: Buffer;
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
