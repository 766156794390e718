export * from "./disk/files/file-system.ts";
export {
  atRestKeyBytes,
  type AtRestKey,
  type AtRestKeys,
  type RandomBytes,
} from "./disk/encryption/file-envelope.ts";
export * from "./disk/ports.ts";
export { ColdFiles, coldOpenFilesMax, type ColdFilesOptions } from "./disk/cold/cold-files.ts";
export { coldBlockBytes } from "./disk/formats/cold-file-format.ts";
export {
  atRestInventory,
  coldFileNames,
  isEncryptedColdFile,
  type ColdFile,
  type AtRestFile,
  type AtRestPaths,
} from "./disk/at-rest-files.ts";
export { rewrapFile } from "./disk/at-rest-files.ts";
export {
  isSealed,
  openSealedBytes,
  sealBytes,
  type SealedFile,
} from "./disk/formats/sealed-bytes.ts";
export { decodeEntries, encodeEntries } from "./disk/formats/record-contents.ts";
export { decodeMessagePack, encodeMessagePack } from "./disk/formats/message-pack.ts";
export { ScheduledFileSystem } from "./disk/files/callback-file-system.ts";
export { FileLogCursor } from "./disk/log/log-cursor.ts";
export { SegmentedLog } from "./disk/log/segmented-log.ts";
export type { Schedule } from "./disk/writer/inline-log-writer.ts";
export {
  FileSnapshotStore,
  FileSystemSnapshotStore,
  type SnapshotFiles,
} from "./disk/snapshots/file-snapshot-store.ts";
export type { SnapshotStoreOptions } from "./disk/snapshots/snapshot-loading.ts";
export {
  carryOutRepair,
  endRepair,
  isDamage,
  openRepair,
  quarantineAll,
  renewNote,
} from "./disk/repair/disk-repair.ts";
export {
  planEmptyLog,
  planRepair,
  type RepairPaths,
  type RepairPlan,
} from "./disk/repair/repair-plan.ts";
export { StorageError, shortageOf, type Damage, type Shortage } from "./disk/errors.ts";
export { lockDataDirectory, type DataDirectoryLock } from "./disk/files/data-directory.ts";
export { writeFileDurably, reserveSpareSpace } from "./disk/files/durable-file.ts";
export type { LogOptions } from "./disk/log/log-options.ts";
export { NodeFileSystem } from "./disk/files/node-file-system.ts";
export { WorkerLogWriter, openLog } from "./disk/writer/worker-log-writer.ts";
export type {
  ByteRange,
  EntryRef,
  KeyspaceSnapshot,
  SnapshotBytes,
  KeyObserver,
  TouchMemory,
} from "./keyspace/entries/ports.ts";
export {
  segmentsOf,
  type ColdPlace,
  type ColdRecord,
  type ColdSegment,
  type ColdValues,
} from "./keyspace/cold/cold-segments.ts";
export type { UseCounting } from "./keyspace/entries/access-clock.ts";
export type { KeyPrefetcher } from "./keyspace/entries/key-prefetcher.ts";
export { TYPE_MASK, ValueType } from "./keyspace/values/value-type.ts";
export type { SketchType } from "./keyspace/values/strings.ts";
export type { ListSide } from "./keyspace/values/list/lists.ts";
export type { MemberList } from "./keyspace/values/member-list.ts";
export type { ScoresReader, SortedSetWalk } from "./keyspace/values/sorted-set/sorted-set-walk.ts";
export { WALKED_RATIO } from "./keyspace/pages/tree-walk.ts";
export type { SetReader } from "./keyspace/values/set/set-reader.ts";
export { defaultCollectionLimits } from "./keyspace/values/collection-limits.ts";
export type { LexBound, RankRange } from "./keyspace/values/sorted-set/scored-member.ts";
export { COLD_VALUE_BYTES_MIN } from "./keyspace/cold/cold-entries.ts";
export type { PageRange, PageRun, RunLimits } from "./keyspace/cold/cold-pages.ts";
export type { LeafRun } from "./keyspace/cold/lost-leaves.ts";
export type { ColdName, ColdReadCounter } from "./keyspace/cold/cold-returns.ts";
export { readStub, DATABASES, PARTITIONS } from "./keyspace/entries/entry-layout.ts";
export {
  copyBytes,
  copyWords,
  WORD_COPY_BYTES_MAX,
  wordsOf,
} from "./keyspace/entries/copy-bytes.ts";
export { pooledArray, sortByWords, type WordOrder } from "./keyspace/values/word-sort.ts";
export { compareBytes, wordAt } from "./keyspace/pages/byte-order.ts";
export { StreamId } from "./keyspace/values/stream/stream-id.ts";
export { STREAM_ENTRY_BYTES_MAX, type StreamTrim } from "./keyspace/values/stream/stream-rows.ts";
export type { EntryPlace, Streams } from "./keyspace/values/stream/streams.ts";
export type { RowReader } from "./keyspace/values/stream/stream-row.ts";
export {
  addCounters,
  subtractCounters,
  type StreamHead,
  type Counter,
} from "./keyspace/values/stream/stream-head.ts";
export { UNKNOWN_READ, type GroupRecord } from "./keyspace/values/stream/group-record.ts";
export { ENCODING_EXPIRING } from "./keyspace/values/collection-entries.ts";
export { SWEPT_ELEMENTS_MAX } from "./keyspace/values/expiry/expiring-elements.ts";
export { Keyspace, type KeyspaceApi, type KeyspaceOptions } from "./keyspace/keyspace.ts";
export {
  SnapshotReader as KeyspaceSnapshotReader,
  type SnapshotRecord,
} from "./keyspace/snapshot-reader.ts";
export type { Journal, Restorable } from "./keyspace/journal.ts";
export type { InvalidKey, RestoreOptions } from "./keyspace/restore-session.ts";
export { beginStateHash, type KeyspaceHashWalk } from "./keyspace/state-hash.ts";
export {
  CHUNK_BYTES,
  ChunkSupply,
  REGION_CHUNKS,
  untouchedBytes,
} from "./keyspace/entries/chunk-supply.ts";
export { KeyspaceError } from "./keyspace/entries/errors.ts";
export {
  Quantization,
  vectorBytes,
  type VectorForm,
  type StoredVector,
} from "./keyspace/values/vector-set/vector-set-format.ts";
export type { VectorSets } from "./keyspace/values/vector-set/vector-sets.ts";
export type { Chunk, ExportOptions, ValueExport } from "./keyspace/transfer/steps.ts";
export { HASH_END } from "./keyspace/entries/hash.ts";
export { NO_PREFIX, UsageFigure } from "./keyspace/key-usage.ts";
export type { KeyGroups } from "./keyspace/key-groups.ts";
export { OrderedMaps, type MapEntry, type OrderedMap } from "./keyspace/ordered-maps.ts";
export {
  readScore,
  SCORE_BYTES,
  SCORE_WORDS,
  scoreWord,
  writeScore,
} from "./keyspace/values/score-bytes.ts";

export * from "./disk/encryption/aead.ts";
