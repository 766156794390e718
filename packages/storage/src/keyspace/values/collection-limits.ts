/**
 * Up to where a collection stays packed in the entry of its key, and when a part of a stream is full. Agreed in the cluster,
 * because apply has to come out the same on every node. The names in brackets are those of the settings.
 */
export interface CollectionLimits {
  /** Fields of a packed hash (hash-max-listpack-entries). */
  hashPackedEntriesMax: number;
  /** Bytes of its longest field or value (hash-max-listpack-value). */
  hashPackedValueBytesMax: number;
  /** Members of a set of integers (set-max-intset-entries). */
  setIntegersMax: number;
  /** Members of a packed set (set-max-listpack-entries). */
  setPackedEntriesMax: number;
  /** Bytes of its longest member (set-max-listpack-value). */
  setPackedValueBytesMax: number;
  /** Members of a packed sorted set (zset-max-listpack-entries). */
  sortedSetPackedEntriesMax: number;
  /** Bytes of its longest member (zset-max-listpack-value). */
  sortedSetPackedValueBytesMax: number;
  /** -1 to -5: pages of a list of 1 to 16 KiB; else as -2 (list-max-listpack-size). */
  listPackedSize: number;
  /** Bytes of a part of a stream, 0 = no limit (stream-node-max-bytes). */
  streamNodeBytesMax: number;
  /** Entries of a part of a stream, 0 = no limit (stream-node-max-entries). */
  streamNodeEntriesMax: number;
  /** Bytes of a sparse HyperLogLog (hll-sparse-max-bytes). */
  hllSparseBytesMax: number;
}

/** Those of Redis 7.0. */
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
