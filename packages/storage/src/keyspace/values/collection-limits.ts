/**
 * The limits of packed encodings, which correspond to Redis' listpacks, and of stream rows, which correspond to its
 * stream nodes. They are cluster-wide, because apply must give the same result on every node. The names in parentheses
 * are the settings, and the values are the defaults of Redis 7.0.
 */
const DEFAULTS = {
  /** Fields of a packed hash (hash-max-listpack-entries). */
  hashPackedEntriesMax: 512,
  /** Bytes of a packed hash's longest field or value (hash-max-listpack-value). */
  hashPackedValueBytesMax: 64,
  /** Members of a set of integers (set-max-intset-entries). */
  setIntegersMax: 512,
  /** Members of a packed set (set-max-listpack-entries). */
  setPackedEntriesMax: 128,
  /** Bytes of a packed set's longest member (set-max-listpack-value). */
  setPackedValueBytesMax: 64,
  /** Members of a packed sorted set (zset-max-listpack-entries). */
  sortedSetPackedEntriesMax: 128,
  /** Bytes of a packed sorted set's longest member (zset-max-listpack-value). */
  sortedSetPackedValueBytesMax: 64,
  /** -1 to -5 select leaves of 1 to 16 KiB in a list's tree, and other values act like -2 (list-max-listpack-size). */
  listPackedSize: -2,
  /** Bytes of a stream row, or 0 for no limit (stream-node-max-bytes). */
  streamNodeBytesMax: 4096,
  /** Entries of a stream row, or 0 for no limit (stream-node-max-entries). */
  streamNodeEntriesMax: 100,
  /** How long a new stream remembers idempotent IDs, and how many of each producer (stream-idmp-duration, stream-idmp-maxsize). */
  idempotencySeconds: 100,
  idempotentIdsMax: 100,
  /** Bytes of a sparse HyperLogLog (hll-sparse-max-bytes). */
  hllSparseBytesMax: 3000,
};

export type CollectionLimits = typeof DEFAULTS;

export function defaultCollectionLimits(): CollectionLimits {
  return { ...DEFAULTS };
}

/** The configuration needs it too, and must not load the keyspace. */
export { DATABASES } from "../entries/entry-layout.ts";
