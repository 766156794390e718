import type { TieringFacts } from "../../../../src/engine/commands/views/tiering-facts.ts";

/** The facts of an empty node without `maxdisk`. */
export const NO_TIERING: TieringFacts = {
  maxDiskBytes: 0,
  hotBytes: 0,
  coldBytes: 0,
  coldKeys: 0,
  diskBytes: 0,
  segments: 0,
  reclaimableBytes: 0,
  cacheBytes: 0,
  cacheHits: 0,
  cacheMisses: 0,
  blockingReads: 0,
  writtenBytes: 0,
  missingSegments: 0,
  fetchedSegments: 0,
  isExhausted: false,
};
