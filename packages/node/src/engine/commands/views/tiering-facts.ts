/** The state of tiering on one node, for INFO, metrics and `ferrite doctor`. Counters begin when the node starts. */
export interface TieringFacts {
  /** The setting `maxdisk`. */
  readonly maxDiskBytes: number;
  /** The keys, their resident values and the index. */
  readonly hotBytes: number;
  /** The total length of the cold values, which `maxdisk` limits, and their number. */
  readonly coldBytes: number;
  readonly coldKeys: number;
  /** The size and number of this node's segment files. */
  readonly diskBytes: number;
  readonly segments: number;
  /** The part of `diskBytes` that no key refers to. Compaction and the next snapshot free it. */
  readonly reclaimableBytes: number;
  /** The memory for cached cold values, and for segments that are not on disk yet. */
  readonly cacheBytes: number;
  /** The cold values that clients' requests have needed: those found in memory, and those read from disk. */
  readonly cacheHits: number;
  readonly cacheMisses: number;
  /** Reads from disk that have blocked the event loop. */
  readonly blockingReads: number;
  /** The size of the segments that this node has written, including those from compaction. */
  readonly writtenBytes: number;
  /** Segments that are corrupt or missing on this node now. */
  readonly missingSegments: number;
  /** Segments fetched from peers, for a repair or to catch up. */
  readonly fetchedSegments: number;
  /** No more values can move, because the quota is reached or none is eligible. */
  readonly isExhausted: boolean;
}

/** The facts of a replica that has no storage for cold values. */
export const TIERING_OFF: TieringFacts = {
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
