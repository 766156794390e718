/** Entry point for backups and for restoring or recovering the data directory of a stopped node. */
export { openBackup, writeBackup, type BackupFacts, type OpenBackup } from "./backup-file.ts";
export type { BackupHeader } from "./backup-header.ts";
export { isEncryptedWith } from "./backup-key.ts";
export {
  openState,
  SegmentFiles,
  segmentIdOfName,
  type BackupState,
  type StoredSegment,
} from "./backup-segments.ts";
export { OfflineSegments } from "./offline-segments.ts";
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
export { BackupError, type BackupErrorCode } from "../export/errors.ts";
export { logPartFacts, replayPart, type LogPartFacts, type RestorePoint } from "./restore-point.ts";
export type { CommandPosition, LogRest } from "./log-rest.ts";
export { Recovery, type Recovered } from "./recover-survivor.ts";
export { checkEmpty, createCluster, loadBackup } from "./restore-backup.ts";
export { ScratchState } from "./scratch-state.ts";
export { salvageSegments } from "./salvage.ts";
export { keyCountProblem, SnapshotCheck, verificationBytesMax } from "./snapshot-check.ts";
export { SnapshotStubs, type KeyStub } from "./snapshot-stubs.ts";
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
export { OmissionCounts, type Omission } from "../export/omissions.ts";
export { snapshotRdbPieces, type SnapshotSource } from "../export/snapshot-rdb.ts";
export type { Survivor } from "./survivor.ts";
