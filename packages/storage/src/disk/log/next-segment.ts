/** The next segment of a log, ready to be begun: its space is reserved, its header made and not written yet. */
import type { HardState } from "@ferrite/raft";
import { ActiveSegment } from "./active-segment.ts";
import type { SegmentEnd } from "./active-segment.ts";
import type { AtRestKeys } from "../encryption/at-rest-keys.ts";
import { makeEnvelope } from "../encryption/file-envelope.ts";
import type { FileEnvelope } from "../encryption/file-envelope.ts";
import type { LogOptions, LogRandom } from "./log-options.ts";
import type { RandomBytes } from "../encryption/random-bytes.ts";
import { segmentIdentity } from "../formats/segment-format.ts";
import type { SegmentHeader } from "../formats/segment-format.ts";
import type { SegmentReserve } from "./segment-reserve.ts";

export interface NextSegment {
  readonly sizeBytes: number;
  /** Where the segment before it ends; null for the first one. */
  readonly end: SegmentEnd | null;
  readonly base: Pick<SegmentHeader, "baseIndex" | "baseTerm" | "beginsAnew">;
  readonly hardState: HardState | null;
  readonly keys: AtRestKeys | null;
  readonly random: LogRandom;
}

/** Throws the system's errors; after a shortage it may be called again, and nothing has changed. */
export function prepareSegment(
  options: LogOptions,
  reserve: SegmentReserve,
  { sizeBytes, end, base, hardState, keys, random }: NextSegment,
): ActiveSegment {
  let reserved = false;
  while (!reserved) {
    reserved = reserve.step(sizeBytes, Infinity);
  }
  const number = (end?.number ?? 0) + 1;
  const randomBytes = random.bytes;
  const header: SegmentHeader = {
    ...base,
    number,
    sizeBytes: reserve.reservedBytes,
    clusterId: options.clusterId,
    groupId: options.groupId,
    // The sequence between belongs to the seal of the segment before.
    firstSequence: end === null ? 1 : end.sequence + 2,
    salt: random.salt(),
    hardState,
  };
  const envelope = segmentEnvelope(options, number, { keys, randomBytes });
  const previousChecksum = end?.previousChecksum ?? 0;
  return ActiveSegment.prepare(reserve.take(), header, { previousChecksum, envelope, randomBytes });
}

/** The key of a segment that is about to begin; null when nothing is encrypted. */
export function segmentEnvelope(
  options: LogOptions,
  number: number,
  encryption: { readonly keys: AtRestKeys | null; readonly randomBytes: RandomBytes },
): FileEnvelope | null {
  const { keys, randomBytes } = encryption;
  return keys === null
    ? null
    : makeEnvelope(segmentIdentity({ ...options, number }), keys, randomBytes);
}
