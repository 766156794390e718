/** The number of keys with lost values that a report names. */
export const LOST_KEYS_NAMED_MAX = 20;

/** The state of tiering on one node, for INFO, metrics and `ferrite doctor`. Counters begin when the node starts. */
export type TieringFacts = Readonly<typeof TIERING_OFF>;

/** The facts of a replica that has no storage for cold values. */
export const TIERING_OFF = {
  /** The setting `maxdisk`. */
  maxDiskBytes: 0,
  /** The keys, their resident values and the index. */
  hotBytes: 0,
  /** The total length of the cold values, which `maxdisk` limits, and their number. */
  coldBytes: 0,
  coldKeys: 0,
  /** The size and number of this node's segment files. */
  diskBytes: 0,
  segments: 0,
  /** The part of `diskBytes` that no key refers to. Compaction and the next snapshot free it. */
  reclaimableBytes: 0,
  /** The memory for cached cold values, and for segments that are not on disk yet. */
  cacheBytes: 0,
  /** The cold values that requests have found in memory, and all reads of values from disk. */
  cacheHits: 0,
  cacheMisses: 0,
  /** Reads from disk that have blocked the event loop. */
  blockingReads: 0,
  /** The size of the segments that this node has written, including those from compaction. */
  writtenBytes: 0,
  /** Segments that are corrupt or missing on this node now. */
  missingSegments: 0,
  /** The values that this node has found corrupt and no reachable member has supplied, and the keys of some. */
  lostValues: 0,
  lostKeys: [] as readonly { readonly key: Buffer; readonly database: number }[],
  /** Segments fetched from peers, for a repair or to catch up. */
  fetchedSegments: 0,
  /** No more values can move, because the quota is reached or none is eligible. */
  isExhausted: false,
};

/** A longer name is cut off in a report. */
const NAMED_KEY_BYTES_MAX = 256;

/** Names the first of `count` keys, quoted as redis-cli accepts them. The text is for an operator, and never for a log. */
export function keyList(keys: TieringFacts["lostKeys"], count: number): string {
  const names = keys.slice(0, LOST_KEYS_NAMED_MAX).map(({ key, database }) => {
    const text = key
      .toString("latin1", 0, NAMED_KEY_BYTES_MAX)
      .replaceAll(
        /[^ !#-[\]-~]/g,
        (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`,
      );
    const cut = key.length > NAMED_KEY_BYTES_MAX ? "..." : "";
    return `"${text}"${cut}${database === 0 ? "" : ` in database ${database}`}`;
  });
  return [...names, ...(count > names.length ? [`${count - names.length} more`] : [])].join(", ");
}
