/** The options for opening a log, and their limits. */
import type { Index, Term } from "@ferrite/raft";
import {
  randomBytesOfThisMachine,
  type AtRestKeys,
  type RandomBytes,
} from "../encryption/file-envelope.ts";
import { StorageError } from "../errors.ts";
import type { VoteFileOptions } from "./vote-file.ts";

export const segmentBytesDefault = 64 * 1024 * 1024;
/** The maximum size of a new log's first segment. It is small because the first start waits for it and later starts read it. */
export const firstSegmentBytes = 4 * 1024 * 1024;
/** Legal range of `segmentBytes`: one page to 1 GiB. */
export const segmentBytesMin = 4096;
export const segmentBytesMax = 1024 * 1024 * 1024;

export interface LogOptions {
  /** The directory of the segments, created if missing. It should contain nothing else. */
  readonly directory: string;
  readonly clusterId: string;
  /** 32 bits. */
  readonly groupId: number;
  /** Size of a segment; default 64 MiB. A single write that is larger gets a segment of its own size. */
  readonly segmentBytes?: number;
  /** The newest snapshot: entries up to it are skipped. Default: none. */
  readonly after?: { readonly index: Index; readonly term: Term };
  /** How many bytes of the newest entries recovery keeps in memory, besides all that may be uncommitted. Default: all. */
  readonly heldBytes?: number;
  /** The path of the second copy of term and vote (vote-file.ts), outside `directory`. Default: no second copy. */
  readonly voteFile?: string;
  /** The keys for encrypting new segments and reading encrypted ones. Default: null, no encryption. */
  readonly encryption?: AtRestKeys | null;
  /** The source of data keys and nonces. Defaults to the system's; the simulator passes its own. */
  readonly randomBytes?: RandomBytes;
  /** Returns a random 32-bit salt for each new segment. Defaults to the system's source; the simulator passes its own. */
  readonly randomSalt?: () => number;
}

/** Throws `limitExceeded` when `segmentBytes` is out of range. */
export function segmentBytesOf(options: LogOptions): number {
  const segmentBytes = options.segmentBytes ?? segmentBytesDefault;
  if (
    !Number.isInteger(segmentBytes) ||
    segmentBytes < segmentBytesMin ||
    segmentBytes > segmentBytesMax
  ) {
    throw new StorageError(
      "limitExceeded",
      `log-segment-bytes is ${segmentBytes}; it must be between ${segmentBytesMin} and ${segmentBytesMax}`,
    );
  }
  return segmentBytes;
}

/** Returns null if the log has no vote file. */
export function voteFileOptions(options: LogOptions): VoteFileOptions | null {
  const { voteFile, clusterId, groupId } = options;
  if (voteFile === undefined) {
    return null;
  }
  const { encryption = null, randomBytes = randomBytesOfThisMachine } = options;
  return { path: voteFile, clusterId, groupId, encryption, randomBytes };
}
