/**
 * Reads metadata from the first bytes of a snapshot. The formats are in engine/state-machine/snapshot-format.ts and in
 * the storage package's keyspace/entries/snapshot-format.ts.
 */
import { decodeMessagePack, segmentsOf, type ColdSegment } from "@ferrite/storage";
import {
  SNAPSHOT_HEADER_BYTES_MAX,
  SnapshotReader,
  type RecordSink,
  type StateHeader,
} from "../../engine/state-machine/snapshot-format.ts";
import type { ShardRecord } from "../../engine/shards/shard-state.ts";
import { BackupError } from "./errors.ts";

export interface StateFacts {
  readonly timeMs: number;
  readonly keys: number;
  readonly users: number;
  readonly featureLevel: number;
}

export interface ShardFacts {
  readonly record: ShardRecord;
  readonly aclRevision: number;
}

export interface ColdFacts {
  readonly segments: readonly ColdSegment[];
  /** A lower ID that is not among `segments` is not needed by this or any later snapshot. */
  readonly openId: number;
}

/** "FKS", a version byte and the number of entries. */
const KEYSPACE_START_BYTES = 12;

/** The offset of the keyspace, or null if more bytes are needed. @throws BackupError FOREIGN if this is not a snapshot */
export function keyspaceStart(bytes: Buffer): number | null {
  if (bytes.length < 4) return null;
  const length = bytes.readUInt32LE(0);
  if (length <= SNAPSHOT_HEADER_BYTES_MAX) return 4 + length;
  throw new BackupError("FOREIGN", "the node did not send a snapshot of its state");
}

export function stateHeader(bytes: Buffer, keyspaceAt: number): StateHeader {
  return decodeMessagePack(bytes.subarray(4, keyspaceAt)) as StateHeader;
}

/** Passes a snapshot's header to `onHeader`, and then its keyspace to `records`. @throws ReplicaError, KeyspaceError */
export async function readRecords(
  snapshot: AsyncIterable<Buffer>,
  records: RecordSink,
  onHeader: (header: StateHeader) => void,
): Promise<void> {
  const reader = new SnapshotReader(records, onHeader);
  for await (const piece of snapshot) reader.write(piece);
  reader.end();
}

/** Returns null if more bytes are needed. @throws BackupError FOREIGN if this is not a snapshot */
export function readStateFacts(bytes: Buffer): StateFacts | null {
  const keyspaceAt = keyspaceStart(bytes);
  if (keyspaceAt === null || bytes.length < keyspaceAt + KEYSPACE_START_BYTES) return null;
  const header = stateHeader(bytes, keyspaceAt);
  return {
    timeMs: header.timeMs,
    keys: Number(bytes.readBigUInt64LE(keyspaceAt + 4)),
    users: header.users.users.length,
    featureLevel: header.members?.level ?? 0,
  };
}

/** Null if tiering was never used. The bytes must be enough for `readStateFacts`. */
export function readColdFacts(bytes: Buffer): ColdFacts | null {
  const { cold } = stateHeader(bytes, keyspaceStart(bytes)!);
  return cold === undefined ? null : { segments: segmentsOf(cold), openId: cold.openId };
}

/** Null for an unsharded cluster. The bytes must be enough for `readStateFacts`. */
export function readShardFacts(bytes: Buffer): ShardFacts | null {
  const { shard, users } = stateHeader(bytes, keyspaceStart(bytes)!);
  return shard === undefined ? null : { record: shard, aclRevision: users.revision };
}
