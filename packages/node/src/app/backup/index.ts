/** Entry point for backups and for restoring or recovering the data directory of a stopped node. */
export {
  openBackup,
  writeBackup,
  isEncryptedWith,
  type BackupFacts,
  type OpenBackup,
} from "./backup-file.ts";
export type { BackupHeader } from "./backup-header.ts";
export {
  openState,
  SegmentFiles,
  segmentIdOfName,
  type BackupState,
  type StoredSegment,
} from "./backup-segments.ts";
export { OfflineSegments, salvageSegments } from "./offline-segments.ts";
export {
  gather,
  holdsValue,
  oncePerKey,
  isIntact,
  readSegments,
  totalSegmentBytes,
  type LostKey,
  type OnLost,
  type ReadSegment,
} from "../export/segment-reading.ts";
export { BackupError } from "../export/errors.ts";
export {
  logPartFacts,
  replayPart,
  checkEmpty,
  createCluster,
  loadBackup,
  type RestorePoint,
} from "./restore-backup.ts";
export type { CommandPosition, LogRest } from "./survivor.ts";
export { Recovery } from "./recover-survivor.ts";
export { ScratchState } from "./loaded-state.ts";
export {
  keyCountProblem,
  SnapshotCheck,
  verificationBytesMax,
  SnapshotStubs,
  type KeyStub,
} from "./snapshot-check.ts";
export { shardSetProblem } from "./shard-set.ts";
export {
  readColdFacts,
  readShardFacts,
  readStateFacts,
  type ColdFacts,
  type ShardFacts,
  type StateFacts,
} from "../export/state-head.ts";
export type { UserTableRecord } from "@ferrite/acl";
export { exportUsers } from "../export/exported-users.ts";
export {
  OmissionCounts,
  snapshotRdbPieces,
  type Omission,
  type SnapshotSource,
} from "../export/snapshot-rdb.ts";
export type { Survivor } from "./survivor.ts";
