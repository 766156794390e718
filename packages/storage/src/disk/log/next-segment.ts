/** Prepares the next segment of a log: preallocates its space and builds its header, without writing the header yet. */
import type { HardState } from "@ferrite/raft";
import { ActiveSegment, type SegmentEnd } from "./active-segment.ts";
import type { AtRestKeys } from "../encryption/at-rest-keys.ts";
import { makeEnvelope, type FileEnvelope } from "../encryption/file-envelope.ts";
import type { LogOptions, LogRandom } from "./log-options.ts";
import type { RandomBytes } from "../encryption/random-bytes.ts";
import { segmentIdentity, type SegmentHeader } from "../formats/segment-format.ts";
import type { SegmentReserve } from "./segment-reserve.ts";

export interface NextSegment {
  readonly sizeBytes: number;
  /** The end of the previous segment, or null for the first one. */
  readonly end: SegmentEnd | null;
  readonly base: Pick<SegmentHeader, "baseIndex" | "baseTerm" | "resetsLog">;
  readonly hardState: HardState | null;
  readonly keys: AtRestKeys | null;
  readonly random: LogRandom;
}

/**
 * Throws system errors. After running out of disk space or file descriptors, the log is unchanged and the call may be
 * retried.
 */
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
    // The skipped sequence number belongs to the seal, the empty record that will end the previous segment.
    firstSequence: end === null ? 1 : end.sequence + 2,
    salt: random.salt(),
    hardState,
  };
  const envelope = segmentEnvelope(options, number, { keys, randomBytes });
  const previousChecksum = end?.previousChecksum ?? 0;
  return ActiveSegment.prepare(reserve.take(), header, { previousChecksum, envelope, randomBytes });
}

/** Creates the data key of a new segment. Returns null without encryption. */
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
