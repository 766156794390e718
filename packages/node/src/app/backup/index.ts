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
export { Spool } from "../export/spool.ts";
export { OfflineSegments } from "./offline-segments.ts";
export { salvageSegments } from "./salvage.ts";
export type { LostKey, OnLost } from "../export/lost-values.ts";
export {
  gather,
  holdsValue,
  isIntact,
  readSegments,
  totalSegmentBytes,
  type ReadSegment,
} from "../export/segment-reading.ts";
export { BackupError } from "../export/errors.ts";
export { checkEmpty, createCluster, loadBackup, loadSnapshot } from "./restore-backup.ts";
export { entriesOf, logPartFacts, readPart, replayEntry, timeOf } from "./archived-log.ts";
export type { Entry } from "@ferrite/raft";
export type { StateMachine } from "../../engine/state-machine/state-machine.ts";
export {
  CHANGED_KEYS_MAX,
  RecordedState,
  tooManyKeys,
  type HistoryListener,
  type PastRequest,
  type PastValue,
} from "./history.ts";
export { byteString } from "../../engine/resp/byte-strings.ts";
export { collectGarbage } from "../../platform/os/full-gc.ts";
export type { CommandPosition, LogRest } from "./survivor.ts";
export { Recovery } from "./recover-survivor.ts";
export { foundedState, replayListener, ScratchState, snapshotOf } from "./loaded-state.ts";
export { keyCountProblem, SnapshotCheck, SnapshotStubs, type KeyStub } from "./snapshot-check.ts";
export { consistentEnds, LoggedMoves, shardSetProblem } from "./shard-set.ts";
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
export type { RdbTotals } from "../export/rdb-conversion.ts";
export { snapshotRdbPieces, type SnapshotSource } from "../export/snapshot-rdb.ts";
export { spareMemoryBytes } from "../../platform/os/memory-limit.ts";
export type { Survivor } from "./survivor.ts";
