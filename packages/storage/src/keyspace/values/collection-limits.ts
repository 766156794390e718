/**
 * The limits of packed encodings, which correspond to Redis' listpacks, and of stream rows, which correspond to its
 * stream nodes. They are cluster-wide, because apply must give the same result on every node. The names in parentheses
 * are the settings.
 */
export interface CollectionLimits {
  /** Fields of a packed hash (hash-max-listpack-entries). */
  hashPackedEntriesMax: number;
  /** Bytes of a packed hash's longest field or value (hash-max-listpack-value). */
  hashPackedValueBytesMax: number;
  /** Members of a set of integers (set-max-intset-entries). */
  setIntegersMax: number;
  /** Members of a packed set (set-max-listpack-entries). */
  setPackedEntriesMax: number;
  /** Bytes of a packed set's longest member (set-max-listpack-value). */
  setPackedValueBytesMax: number;
  /** Members of a packed sorted set (zset-max-listpack-entries). */
  sortedSetPackedEntriesMax: number;
  /** Bytes of a packed sorted set's longest member (zset-max-listpack-value). */
  sortedSetPackedValueBytesMax: number;
  /** -1 to -5 select leaves of 1 to 16 KiB in a list's tree, and other values act like -2 (list-max-listpack-size). */
  listPackedSize: number;
  /** Bytes of a stream row, or 0 for no limit (stream-node-max-bytes). */
  streamNodeBytesMax: number;
  /** Entries of a stream row, or 0 for no limit (stream-node-max-entries). */
  streamNodeEntriesMax: number;
  /** Bytes of a sparse HyperLogLog (hll-sparse-max-bytes). */
  hllSparseBytesMax: number;
}

/** The defaults of Redis 7.0. */
export function defaultCollectionLimits(): CollectionLimits {
  return {
    hashPackedEntriesMax: 512,
    hashPackedValueBytesMax: 64,
    setIntegersMax: 512,
    setPackedEntriesMax: 128,
    setPackedValueBytesMax: 64,
    sortedSetPackedEntriesMax: 128,
    sortedSetPackedValueBytesMax: 64,
    listPackedSize: -2,
    streamNodeBytesMax: 4096,
    streamNodeEntriesMax: 100,
    hllSparseBytesMax: 3000,
  };
}
