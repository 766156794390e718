/**
 * Reads the segments that a snapshot names, one at a time. A node and a single-file backup both deliver them after the
 * snapshot, in the order of their IDs.
 */
import { crc32 } from "node:zlib";
import type { ColdSegment } from "@ferrite/storage";
import { BackupError } from "./errors.ts";

/** `startBytes` is the total size of the snapshot's earlier segments. The caller verifies the result. */
export type ReadSegment = (segment: ColdSegment, startBytes: number) => Promise<Buffer>;

export interface SegmentContents {
  readonly segment: ColdSegment;
  readonly bytes: Buffer;
}

/** `segments` are all those of the snapshot. @throws BackupError DAMAGED, and the errors of `read` */
export async function* readSegments(
  segments: readonly ColdSegment[],
  read: ReadSegment,
  isWanted: (segment: ColdSegment) => boolean = () => true,
): AsyncGenerator<SegmentContents> {
  let startBytes = 0;
  for (const segment of segments) {
    if (isWanted(segment)) {
      const bytes = await read(segment, startBytes);
      if (!isIntact(segment, bytes)) {
        const text = `segment ${segment.id} is corrupt: its checksum is not the one in the snapshot`;
        throw new BackupError("DAMAGED", text);
      }
      yield { segment, bytes };
    }
    startBytes += segment.sizeBytes;
  }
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
